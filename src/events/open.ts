/** Opens a store by the name of its file, by the address of its database, or in memory. */
import type { Engine } from './engine.ts';
import type { Event } from './event.ts';
import { EventStore, type EventStoreOptions } from './event-store.ts';
import { MemoryConnection } from './memory.ts';
import { PostgresConnection } from './postgres.ts';
import { SerialEngine } from './serial-engine.ts';
import { SqliteConnection } from './sqlite.ts';

export interface OpenOptions<E extends Event = Event> extends EventStoreOptions<E> {
  /** The wall clock in milliseconds. */
  readonly now?: () => number;
}

/** The engine for a file, or for a PostgreSQL database (`postgres://user@host/database`). */
export const openEngine = (where: string, now: () => number = Date.now): Engine =>
  new SerialEngine(/^postgres(ql)?:\/\//.test(where) ? new PostgresConnection(where, now) : new SqliteConnection(where, now));

/** Opens the store in a file or database, and creates it where there is none. */
export const openEventStore = <E extends Event = Event>(where: string, { now, ...options }: OpenOptions<E> = {}): EventStore<E> =>
  new EventStore<E>(openEngine(where, now), options);

/** Creates a store in memory. Its events are lost when the process ends. */
export const memoryEventStore = <E extends Event = Event>({ now = Date.now, ...options }: OpenOptions<E> = {}): EventStore<E> =>
  new EventStore<E>(new SerialEngine(new MemoryConnection(now)), options);
