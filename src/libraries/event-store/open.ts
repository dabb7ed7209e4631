/** Opens a store by the name of its file, by the address of its database, or in memory. */
import { checkFields, LightconeError, type OptionFields, pickFields } from '../../base/core/index.ts';
import type { Engine } from './engine.ts';
import type { Event } from './event.ts';
import { EventStore, type EventStoreOptions, STORE_FIELDS } from './event-store.ts';
import { MemoryConnection } from './memory.ts';
import { PostgresEngine, type PostgresOptions } from './postgres.ts';
import { nameOf } from './postgres-session.ts';
import { SerialEngine } from './serial-engine.ts';
import { SqliteConnection } from './sqlite.ts';

export interface OpenOptions<E extends Event = Event> extends EventStoreOptions<E> {
  /** The wall clock in milliseconds. */
  readonly now?: () => number;
  /** Refuses to create a store where there is none, and does not upgrade one. For programs that only read. */
  readonly mustExist?: boolean;
  /** In PostgreSQL: the most connections for reading and writing. The default is 10. */
  readonly poolSize?: number;
}

const OPEN_FIELDS: OptionFields<OpenOptions> = {
  ...STORE_FIELDS,
  now: 'refuse',
  mustExist: { otherNames: ['fileMustExist'] },
  poolSize: 'refuse',
};

const isDatabase = (where: string): boolean => /^postgres(ql)?:\/\//.test(where);

/** The store's name for messages, without a password. Throws LC_USAGE if `where` is neither a file nor an address. */
export function describeStore(where: string): string {
  const forms = 'use the name of a file, or postgres://user@host:5432/database';
  if (where === undefined || where === null || String(where).trim() === '')
    throw new LightconeError(
      'LC_USAGE',
      `the place of the event store is ${where == null ? where : 'empty'}, as from an unset variable: ${forms}`,
    );
  if (isDatabase(where)) return nameOf(where);
  // Such a text is not shown, and not made the name of a file, because it may contain a password.
  if (/^(?!file:)[^/\\]{2,}:\/\/|^\s*postgres(ql)?:|\bpassword\s*=/i.test(where))
    throw new LightconeError('LC_USAGE', `the place of the event store is an address of a kind that is not supported: ${forms}`);
  return where;
}

export function createEngine(
  where: string,
  now: () => number,
  options: PostgresOptions = {},
): PostgresEngine | SerialEngine<SqliteConnection> {
  describeStore(where);
  if (isDatabase(where)) return new PostgresEngine(where, now, options);
  return new SerialEngine(new SqliteConnection(where, now, { mustExist: options.mustExist === true }));
}

/** The engine for a file, or for a PostgreSQL database (`postgres://user@host/database`). */
export const openEngine = (where: string, now: () => number = Date.now): Engine => createEngine(where, now);

/**
 * Opens an event store, and creates it where there is none. `where` is the path of a SQLite file (Node.js 22.18 or newer) or a
 * `postgres://` URL.
 *
 * @example
 * ```ts
 * import { openEventStore } from 'lightcone';
 *
 * const store = openEventStore('shop.db');
 * await store.append('order-7', [{ type: 'Paid', data: { cents: 1200 } }]);
 * for await (const event of store.read({ stream: 'order-7' })) console.log(event.type, event.data);
 * await store.close();
 * ```
 */
export const openEventStore = <E extends Event = Event>(where: string, options: OpenOptions<E> = {}): EventStore<E> => {
  checkFields('openEventStore', options, OPEN_FIELDS);
  const { now = Date.now, mustExist, poolSize } = options;
  return new EventStore<E>(createEngine(where, now, { mustExist, poolSize }), pickFields(options, STORE_FIELDS));
};

/** Creates a store in memory. Its events are lost when the process ends. */
export const memoryEventStore = <E extends Event = Event>(options: OpenOptions<E> = {}): EventStore<E> => {
  checkFields('memoryEventStore', options, OPEN_FIELDS, {
    misplaced: { file: 'use openEventStore(file)', path: 'use openEventStore(path)' },
  });
  return new EventStore<E>(new SerialEngine(new MemoryConnection(options.now ?? Date.now)), pickFields(options, STORE_FIELDS));
};
