/**
 * What the threads of the `sqlite3` package do: the work of one connection, one piece after the other, each a little later in
 * simulated time. Work that finds the database locked waits for the busy timeout, while the process goes on.
 */
import { AsyncResource } from 'node:async_hooks';
import type { DatabaseSync } from 'node:sqlite';
import { type Life, outside } from '../../../process/life.ts';
import { failure, firstKeyword, isFailure, Prepared, RESULT_CODES, type SqliteFailure } from './prepared.ts';

const FASTEST_US = 20;
const SLOWEST_US = 500;
/** The pauses of SQLite's busy handler. The last one repeats. */
const PAUSES_MS = [1, 2, 5, 10, 15, 20, 25, 25, 25, 50, 50, 100];
const BUSY = RESULT_CODES.indexOf('BUSY');
const BUSY_TIMEOUT = /^\s*pragma\s+(?:\w+\.)?busy_timeout\b\s*(?:[=(]\s*['"]?(-?\d+)['"]?\s*\)?)?\s*;?/i;

/** An error as the package reports it. */
export function sqlite3Error({ errcode, message }: SqliteFailure): Error {
  const errno = errcode & 255;
  const code = `SQLITE_${RESULT_CODES[errno]}`;
  return Object.assign(new Error(`${code}: ${message}`), { errno, code });
}

interface Work {
  /** Is called again while it finds the database locked. */
  readonly attempt: () => void;
  readonly done: (error: Error | null) => void;
  readonly context: AsyncResource;
}

export class Sqlite3Connection {
  readonly life: Life;
  busyTimeoutMs = 1000;
  /** The number of statements that are prepared and not finalized. */
  statements = 0;
  #database: DatabaseSync | null = null;
  readonly #queue: Work[] = [];
  /** The open transaction has read or written. */
  #holdsLock = false;
  /** False if waiting could deadlock: SQLite then fails at once. */
  #mayWait = true;

  constructor(life: Life) {
    this.life = life;
  }

  get database(): DatabaseSync {
    if (this.#database === null) throw failure('MISUSE', 'Database handle is closed');
    return this.#database;
  }

  open(database: DatabaseSync): void {
    this.#database = database;
  }

  close(): void {
    if (this.statements > 0) {
      this.#mayWait = false;
      throw failure('BUSY', 'unable to close due to unfinalized statements or unfinished backups');
    }
    this.database.close();
    this.#database = null;
  }

  submit(attempt: Work['attempt'], done: Work['done']): void {
    if (this.#queue.push({ attempt, done, context: new AsyncResource('simulated') }) === 1) this.#startNext();
  }

  #startNext(): void {
    const [work] = this.#queue;
    if (work === undefined) return;
    work.context.runInAsyncScope(() => this.life.schedule(this.life.random.between(FASTEST_US, SLOWEST_US), () => this.#try(work, 0, 0)));
  }

  #try(work: Work, retries: number, waitedMs: number): void {
    let error: Error | null = null;
    this.#mayWait = true;
    try {
      work.attempt();
    } catch (thrown) {
      if (!isFailure(thrown)) throw thrown;
      const pauseMs = Math.min(PAUSES_MS[retries] ?? Math.max(...PAUSES_MS), this.busyTimeoutMs - waitedMs);
      if ((thrown.errcode & 255) === BUSY && this.#mayWait && pauseMs > 0) {
        this.life.schedule(pauseMs * 1000, () => this.#try(work, retries + 1, waitedMs + pauseMs));
        return;
      }
      error = sqlite3Error(thrown);
    }
    this.#queue.shift();
    this.#startNext();
    work.done(error);
  }

  /** Prepares the first statement of `sql`, and returns it with the rest of the text. */
  prepare(sql: string): { readonly prepared: Prepared; readonly rest: string } {
    // SQLite itself would wait in real time, and nothing else could run meanwhile.
    const [pragma, timeout] = BUSY_TIMEOUT.exec(sql) ?? [];
    if (timeout !== undefined) this.busyTimeoutMs = Math.max(0, Number(timeout));
    const prepared = new Prepared(this.database, pragma === undefined ? sql : `SELECT ${this.busyTimeoutMs} AS timeout`);
    return { prepared, rest: sql.slice((pragma ?? prepared.sql).length) };
  }

  /** Runs `step`, which executes the statement, and notes whether the transaction holds a lock after it. */
  execute<T>({ sql }: Prepared, step: () => T): T {
    const { database } = this;
    if (!database.isTransaction) this.#holdsLock = false;
    const keyword = firstKeyword(sql);
    this.#mayWait = !this.#holdsLock || ['COMMIT', 'END', 'RELEASE'].includes(keyword);
    const takesLock = database.isTransaction && !this.#holdsLock && keyword !== 'PRAGMA' && this.#usesTables(sql);
    const result = step();
    this.#holdsLock ||= takesLock;
    return result;
  }

  #usesTables(sql: string): boolean {
    return outside(() => {
      try {
        const program = this.database.prepare(`EXPLAIN ${sql}`).all();
        return program.some(({ opcode }) => opcode === 'Transaction');
      } catch {
        // The statement is an EXPLAIN itself, or is about to fail.
        return false;
      }
    });
  }
}
