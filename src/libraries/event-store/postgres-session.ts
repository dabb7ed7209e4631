/**
 * Sessions with PostgreSQL that always say whether a commit happened. One statement is under way at a time, so what was not
 * sent did not happen. Only an ERROR of the server, or a loss before the commit, is certain to have written nothing. No
 * statement leaves state in the session, so a pooler may give each transaction another one.
 */
import type { ClientBase, ClientConfig, Pool, PoolClient, QueryArrayResult } from 'pg';
import { LightconeError } from '../../base/core/index.ts';
import { Mutex } from './mutex.ts';
import type { Statement } from './sql-page.ts';

const CONNECT_MS = 10_000;
const ANSWER_MS = 60_000;
/** Classes of errors after which a commit may have happened although the server reported an error. */
const uncertain = /^(08|57P|58|XX|40003)/;
/** Without statistics, as after a restore, the planner would sort the rest of the history for each page. */
const BY_INDEX = ['enable_sort', 'enable_seqscan', 'enable_bitmapscan', 'enable_hashjoin', 'enable_mergejoin', 'jit']
  .map((setting) => `SET LOCAL ${setting} = off;`)
  .join(' ');
/** Only a warning shows that no standby confirmed a commit, and a role or database may be set to hide warnings. */
export const SHOW_WARNINGS = `CASE current_setting('client_min_messages') WHEN 'error' THEN set_config('client_min_messages', 'warning', true) END`;
const raw = { getTypeParser: () => (text: string) => text };

let loading: Promise<typeof import('pg').default> | undefined;

/** Only a program with a store in PostgreSQL loads the client. */
function loadPg(): Promise<typeof import('pg').default> {
  loading ??= import('pg').then(
    (module) => module.default,
    (error: Error) => {
      const advice = 'install it, and keep it out of a bundle (mark it as external)';
      throw new LightconeError('LC_ENVIRONMENT', `the package pg cannot be loaded (${error.message}): ${advice}`, {}, error);
    },
  );
  return loading;
}

/** Every value is the text that the server sent. */
export type Row = readonly (string | null)[];

interface ServerError extends Error {
  readonly code?: string;
  readonly severity?: string;
}

export interface Queries {
  /** The server and database, without the password. */
  readonly name: string;
  query(text: string, ...values: readonly unknown[]): Promise<readonly Row[]>;
  /** Reads along the indexes, whatever the statistics say. */
  select(statement: Statement): Promise<readonly Row[]>;
}

export const sqlStateOf = (error: unknown): string => (error instanceof LightconeError ? String(error.data.sqlState ?? '') : '');

/** The server and database of an address, without the password. */
export function nameOf(url: string): string {
  // An address may name a Unix socket in its parameters, and no host. After an unescaped # or ? in a password, the rest would show.
  const parsed = [url, url.replace('@/', '@localhost/')].find((form) => URL.canParse(form));
  const { host, pathname, hash, search } = new URL(parsed ?? 'unparsed:@');
  if (/@/.test(pathname + hash) || /^[^=]*@/.test(search)) {
    const advice = 'name one host, and percent-encode special characters in the password';
    throw new LightconeError('LC_USAGE', `the address of a PostgreSQL store looks like postgres://user@host:5432/database: ${advice}`);
  }
  return `PostgreSQL at ${host}${pathname}`;
}

export class PostgresSession implements Queries {
  readonly name: string;
  readonly #client: ClientBase;
  readonly #disconnect: (() => void) | undefined;
  readonly #mutex = new Mutex();
  #isLost = false;

  /** `disconnect` ends a connection whose answer is overdue. A caller's connection has none, and keeps its own time-outs. */
  /** @internal Declarations must not refer to `pg`, whose types users need not install. */
  constructor(client: ClientBase, name: string, disconnect?: () => void) {
    this.#client = client;
    this.name = name;
    this.#disconnect = disconnect;
  }

  /** The connection must not be used again. */
  get isLost(): boolean {
    return this.#isLost;
  }

  markLost(): void {
    this.#isLost = true;
  }

  /** Of several statements, the rows of the last one. */
  async query(text: string, ...values: readonly unknown[]): Promise<readonly Row[]> {
    return (await this.#send(text, values, false, ANSWER_MS)).rows;
  }

  async select({ text, parameters }: Statement): Promise<readonly Row[]> {
    const pg = await loadPg();
    // PostgreSQL stores no text with NUL, so nothing equals it.
    const literals = parameters.map(String).map((value) => (value.includes('\0') ? 'NULL' : pg.escapeLiteral(value)));
    let count = 0;
    // Settings and query travel in one message, which cannot have parameters. A caller's transaction keeps its own settings.
    const settings = this.#disconnect === undefined ? '' : BY_INDEX;
    return this.query(settings + text.replace(/\?/g, () => literals[count++] as string));
  }

  /** For statements that take as long as the store is large. */
  async queryWithoutTimeout(text: string): Promise<readonly Row[]> {
    return (await this.#send(text, [], false, undefined)).rows;
  }

  /** Runs a statement that commits: `COMMIT`, or a write outside of a transaction. */
  async commit(text = 'COMMIT', ...values: readonly unknown[]): Promise<readonly Row[]> {
    let isUnconfirmed = false;
    // The server warns when its wait for a synchronous standby is cancelled.
    const onNotice = ({ code }: { readonly code: string | undefined }): void => {
      isUnconfirmed ||= code === '01000';
    };
    this.#client.on('notice', onNotice);
    try {
      const { command, rows } = await this.#send(text, values, true, ANSWER_MS);
      if (command === 'ROLLBACK') throw new LightconeError('LC_ABORTED', `${this.name} rolled the transaction back`);
      if (isUnconfirmed) throw this.#unknown('the standby did not confirm it');
      return rows;
    } finally {
      this.#client.off('notice', onNotice);
    }
  }

  /** Commits what `work` wrote, or rolls it back. */
  async transact<T>(begin: string, work: () => Promise<T>): Promise<T> {
    try {
      // Unlike SHOW_WARNINGS, this takes no snapshot.
      await this.query(`${begin}; SET LOCAL client_min_messages = warning`);
      const result = await work();
      await this.commit();
      return result;
    } catch (error) {
      await this.rollback();
      throw error;
    }
  }

  async rollback(): Promise<void> {
    await this.query('ROLLBACK').catch(() => this.markLost());
  }

  #send(
    text: string,
    values: readonly unknown[],
    commits: boolean,
    timeoutMs: number | undefined,
  ): Promise<QueryArrayResult<(string | null)[]>> {
    return this.#mutex.runExclusive(async () => {
      if (this.#isLost) throw new LightconeError('LC_ENVIRONMENT', `${this.name} hung up: nothing was written`);
      const timer = timeoutMs === undefined || this.#disconnect === undefined ? undefined : setTimeout(this.#disconnect, timeoutMs);
      try {
        const result = await this.#client.query({ text, values: [...values], rowMode: 'array', types: raw });
        return Array.isArray(result) ? result.at(-1) : result;
      } catch (error) {
        throw this.#explain(error as ServerError, commits);
      } finally {
        clearTimeout(timer);
      }
    });
  }

  #unknown(why: string, cause?: unknown): LightconeError {
    return new LightconeError('LC_UNCERTAIN', `${this.name}: a commit may have happened or not: ${why}`, {}, cause);
  }

  #explain(error: ServerError, commits: boolean): LightconeError {
    const { code = '', severity, message } = error;
    // The severity is translated on servers in other languages, so only the fatal ones are told by it.
    const certain = severity !== undefined && !['FATAL', 'PANIC'].includes(severity) && !uncertain.test(code);
    if (!certain) this.markLost();
    if (commits && !certain) return this.#unknown(message, error);
    if (code === '54000' && /index row/.test(message))
      return new LightconeError('LC_EVENT', `a stream, tag or id is too long for ${this.name}: keep each below 2,000 bytes`, {}, error);
    const kind = code === '53100' ? 'LC_DISK_FULL' : 'LC_ENVIRONMENT';
    return new LightconeError(kind, `${this.name} did not write anything: ${message}`, { sqlState: code }, error);
  }
}

export interface Checkout {
  readonly session: PostgresSession;
  /** @internal */
  readonly client: PoolClient;
  release(): void;
}

/** Connections are opened when they are needed. Idle ones do not keep the process alive. */
export class PostgresPool implements Queries {
  readonly name: string;
  readonly #url: string;
  readonly #size: number;
  #pool: Promise<Pool> | undefined;
  #ended: Promise<void> | undefined;

  constructor(url: string, size: number) {
    this.name = nameOf(url);
    this.#url = url;
    this.#size = size;
  }

  async checkOut(): Promise<Checkout> {
    this.#pool ??= this.#createPool();
    const client = await this.#pool
      .then((pool) => pool.connect())
      .catch(({ message, code }: ServerError) => {
        // No cause: the errors of an address that cannot be parsed contain it, with its password.
        throw new LightconeError('LC_ENVIRONMENT', `${this.name} cannot be reached: ${message || code}`, { reason: code });
      });
    const session = new PostgresSession(client, this.name, () => client.connection.stream.destroy());
    const onError = (): void => session.markLost();
    client.on('error', onError);
    const release = (): void => {
      client.off('error', onError);
      client.release(session.isLost);
    };
    return { session, client, release };
  }

  async withSession<T>(work: (session: PostgresSession) => Promise<T>): Promise<T> {
    const { session, release } = await this.checkOut();
    try {
      return await work(session);
    } finally {
      release();
    }
  }

  query(text: string, ...values: readonly unknown[]): Promise<readonly Row[]> {
    return this.withSession((session) => session.query(text, ...values));
  }

  select(statement: Statement): Promise<readonly Row[]> {
    return this.withSession((session) => session.select(statement));
  }

  /** Waits until all connections are released. */
  close(): Promise<void> {
    this.#ended ??= this.#pool?.then((pool) => pool.end()) ?? Promise.resolve();
    return this.#ended;
  }

  async #createPool(): Promise<Pool> {
    const pg = await loadPg();
    const config: ClientConfig = {
      connectionString: this.#url,
      connectionTimeoutMillis: CONNECT_MS,
      application_name: 'lightcone',
      keepAlive: true,
    };
    // As an option of the pool, the time-out would also end the wait for a free connection.
    class Client extends pg.Client {
      constructor() {
        super(config);
        this.on('error', () => {});
      }
    }
    return new pg.Pool({ Client, max: this.#size, allowExitOnIdle: true }).on('error', () => {});
  }
}
