/** Reports the statements that a simulated process runs on SQLite. */
import type { Life } from '../../process/life.ts';
import { whileSimulated } from '../../process/replace.ts';
import { refuseLockWait } from './lock-waits.ts';

export interface ExecutedStatement {
  readonly sql: string;
  /** After the statement. */
  readonly isInTransaction: boolean;
}

type Listener = (statement: ExecutedStatement) => void;

/** A connection of `node:sqlite`, or the native one of `better-sqlite3`. */
interface Connection {
  readonly isOpen?: boolean;
  readonly isTransaction?: boolean;
  readonly inTransaction?: boolean;
}

const listeners = new WeakMap<Life, readonly Listener[]>();
/** `sql` is null for a tag store, which gets its text with each call. */
const origins = new WeakMap<object, { readonly connection: Connection; readonly sql: string | null }>();
const watchedPrototypes = new WeakSet<object>();

/**
 * Calls `listener` within the process or its children, right after each of their statements, also after one that throws. An `exec` of several statements
 * counts as one, and an `iterate` is reported when its iterator ends.
 */
export function watchSqlite(life: Life, listener: Listener): void {
  listeners.set(life, [...(listeners.get(life) ?? []), listener]);
}

const isInTransaction = (connection: Connection): boolean =>
  connection.inTransaction ?? (connection.isOpen === true && connection.isTransaction === true);

function report(life: Life, connection: Connection, sql: string): void {
  for (const listener of listeners.get(life.root) ?? []) listener({ sql, isInTransaction: isInTransaction(connection) });
}

function reportAtEnd(iterator: object, onEnd: () => void): object {
  let hasEnded = false;
  for (const name of ['next', 'return'])
    whileSimulated(iterator, name, (_life, args, _self, original) => {
      let result: IteratorResult<unknown> | undefined;
      try {
        result = original(...args) as IteratorResult<unknown>;
        return result;
      } finally {
        if (!hasEnded && (result === undefined || result.done === true)) {
          hasEnded = true;
          onEnd();
        }
      }
    });
  return iterator;
}

function watchStatements(prototype: object): void {
  watchedPrototypes.add(prototype);
  for (const name of ['run', 'get', 'all', 'iterate'])
    whileSimulated(prototype, name, (life, args, self, original) => {
      const origin = origins.get(self as object);
      if (origin === undefined) return original(...args);
      const onEnd = (): void => report(life, origin.connection, origin.sql ?? [args[0]].flat().join('?'));
      if (name === 'iterate') return listeners.has(life.root) ? reportAtEnd(original(...args) as object, onEnd) : original(...args);
      try {
        return original(...args);
      } catch (error) {
        refuseLockWait(life, origin.connection, error);
        throw error;
      } finally {
        onEnd();
      }
    });
}

/** `prototype` is that of the connections of either package. */
export function watchConnections(prototype: object): void {
  whileSimulated(prototype, 'exec', (life, args, self, original) => {
    try {
      return original(...args);
    } catch (error) {
      refuseLockWait(life, self as object, error);
      throw error;
    } finally {
      report(life, self as Connection, String(args[0]));
    }
  });
  for (const name of ['prepare', 'createTagStore'].filter((method) => method in prototype))
    whileSimulated(prototype, name, (_life, args, self, original) => {
      const statement = original(...args) as object;
      origins.set(statement, { connection: self as Connection, sql: name === 'prepare' ? String(args[0]) : null });
      const statementPrototype = Object.getPrototypeOf(statement) as object;
      if (!watchedPrototypes.has(statementPrototype)) watchStatements(statementPrototype);
      return statement;
    });
}
