/** A session at a PostgreSQL server. Every value arrives as the server's own text, so nothing is rounded or converted. */
import pg from 'pg';
import type { PostgresAddress } from '../../monitor/index.ts';
import { tlsOptions } from '../../systems/index.ts';
import { refusal } from '../situation.ts';
import { ServerError } from '../step.ts';
import { TEXT_SETTINGS } from './sql-text.ts';

export type Row = readonly (string | null)[];

export const APPLICATION = 'lightcone recover';
/** No line of pg_hba.conf admits the connection. */
export const NOT_ADMITTED = '28000';
const FETCHED_ROWS = 2000;

/** A version that lacks one of these ignores it. The first two let this session work behind the fence. */
const SETTINGS = {
  default_transaction_read_only: 'off',
  synchronous_commit: 'local',
  default_transaction_isolation: 'read committed',
  statement_timeout: '0',
  transaction_timeout: '0',
  idle_session_timeout: '0',
  idle_in_transaction_session_timeout: '0',
  lock_timeout: '10s',
  cursor_tuple_fraction: '1',
  jit: 'off',
  work_mem: '64MB',
  ...TEXT_SETTINGS,
};

const SET_ALL = `SELECT pg_catalog.set_config(name, value, false) FROM pg_catalog.json_each_text($1)
  JOIN pg_catalog.pg_settings ON key OPERATOR(pg_catalog.=) name`;

const asText = { getTypeParser: () => (text: string) => text } as unknown as pg.CustomTypesConfig;

const serverError = (node: string, error: unknown): ServerError => {
  const { code = 'CONNECTION_LOST', message } = error as NodeJS.ErrnoException;
  return new ServerError(node, code, message || code);
};

async function connected({ host, port, login, tls }: PostgresAddress, isEncrypted: boolean, timeoutMs: number): Promise<pg.Client> {
  const client = new pg.Client({
    host,
    port,
    user: login.user,
    database: login.database,
    // A function keeps the driver from looking for another password.
    password: () => login.password ?? '',
    ssl: isEncrypted && tls !== undefined ? tlsOptions(host, tls) : false,
    application_name: APPLICATION,
    connectionTimeoutMillis: timeoutMs,
    keepAlive: true,
    keepAliveInitialDelayMillis: 10_000,
    types: asText,
  });
  client.on('error', () => undefined);
  await client.connect().catch((error: unknown) => {
    client.connection.stream.destroy();
    throw error;
  });
  return client;
}

export class Session {
  readonly node: string;
  readonly #client: pg.Client;
  #cursors = 0;

  private constructor(node: string, client: pg.Client) {
    this.node = node;
    this.#client = client;
  }

  /** With the server's own settings, as an application would get them. Throws ServerError. */
  static async plain(address: PostgresAddress, timeoutMs: number): Promise<Session> {
    const { node, tls } = address;
    const isEncrypted = tls !== undefined && tls.optional !== 'allow';
    try {
      const first = connected(address, isEncrypted, timeoutMs);
      const other = (error: NodeJS.ErrnoException): Promise<pg.Client> =>
        connected(address, !isEncrypted, timeoutMs).catch((later) => Promise.reject(error.code === NOT_ADMITTED ? error : later));
      return new Session(node, await (tls?.optional === undefined ? first : first.catch(other)));
    } catch (error) {
      throw serverError(node, error);
    }
  }

  /** Throws ServerError, and LC_RECOVERY for a pooler, which makes up the process id that it announces. */
  static async open(address: PostgresAddress, timeoutMs: number): Promise<Session> {
    const session = await Session.plain(address, timeoutMs);
    try {
      const announced = (session.#client as unknown as { readonly processID: number }).processID;
      if ((await session.value('SELECT pg_catalog.pg_backend_pid()')) !== String(announced))
        throw refusal(`${address.node} is a connection pooler, through which a server cannot be fenced: name the server's own port`);
      await session.rows(SET_ALL, [JSON.stringify(SETTINGS)]);
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }

  answersWithin(timeoutMs: number): Promise<boolean> {
    const query = { text: 'SELECT', query_timeout: timeoutMs };
    return this.#client.query(query).then(
      () => true,
      () => false,
    );
  }

  /** Throws ServerError with the SQLSTATE as its reason. */
  async rows(text: string, values: readonly unknown[] = []): Promise<readonly Row[]> {
    try {
      return (await this.#client.query({ text, values: [...values], rowMode: 'array' })).rows ?? [];
    } catch (error) {
      throw serverError(this.node, error);
    }
  }

  async value(text: string, values: readonly unknown[] = []): Promise<string | null> {
    return (await this.rows(text, values))[0]?.[0] ?? null;
  }

  async holds(condition: string, values: readonly unknown[] = []): Promise<boolean> {
    return (await this.value(`SELECT ${condition}`, values)) === 't';
  }

  /** The rows of a query as objects, by way of JSON. */
  async objects<T>(query: string, values: readonly unknown[] = []): Promise<readonly T[]> {
    return (await this.rows(`SELECT row_to_json(result) FROM (${query}) result`, values)).map(([json]) => JSON.parse(json as string) as T);
  }

  /** The rows of a query in batches. It needs an open transaction. */
  async *batches(query: string, values: readonly unknown[] = []): AsyncGenerator<readonly Row[]> {
    const cursor = `c${this.#cursors++}`;
    await this.rows(`DECLARE ${cursor} NO SCROLL CURSOR FOR ${query}`, values);
    for (let count = FETCHED_ROWS; count === FETCHED_ROWS; ) {
      const rows = await this.rows(`FETCH ${FETCHED_ROWS} FROM ${cursor}`);
      count = rows.length;
      yield rows;
    }
    await this.rows(`CLOSE ${cursor}`);
  }

  /** It does not wait, because the server may be frozen. */
  close(): void {
    void this.#client.end().catch(() => undefined);
    (this.#client.connection.stream as { unref?(): void }).unref?.();
  }
}

/** Runs `work`, and closes the session. */
export async function withSession<T>(opening: Promise<Session>, work: (session: Session) => Promise<T>): Promise<T> {
  const session = await opening;
  try {
    return await work(session);
  } finally {
    session.close();
  }
}

/** Whether an error is the server's answer to one statement, so that the session goes on. */
export const isRefusal = (error: unknown): error is ServerError =>
  error instanceof ServerError && /^(?!08|57P|EPIPE|EPERM)[0-9A-Z]{5}$/.test(error.reason);
