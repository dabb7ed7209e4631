/** The real server behind the proxy, which is a temporary server or the user's, and Lightcone's own connections to it. */
import type { Connection, ConnectionOptions } from 'mysql2/promise';
import type { Replica } from '../../shared/server.ts';
import type { Account, Address } from './server-login.ts';

export type Row = { readonly [column: string]: unknown };
/** Runs a statement, and returns its rows. */
export type Query = (sql: string, values?: readonly unknown[]) => Promise<Row[]>;

export interface Version {
  readonly label: string;
  readonly isMariadb: boolean;
  /** Such as 80403 for 8.4.3. */
  readonly version: number;
}

export interface Backend extends Version {
  readonly address: Address;
  readonly replica?: (Replica & { readonly address: Address }) | undefined;
  readonly administrator: Account;
  /** Every client of the proxy is logged in with this account. */
  readonly serviceAccount: Account;
  /** On the user's server, the start of the names of Lightcone's databases. Null on a temporary server. */
  readonly prefix: string | null;
  /** Does nothing if the database exists. The services may use it afterwards. */
  createDatabase(query: Query, name: string): Promise<void>;
  /** A client has logged in with this name, which statements such as GRANT may use. */
  noteUser(query: Query, name: string): Promise<void>;
  /** Drops the databases, and puts the users back. The services have no connection. */
  clear(query: Query): Promise<void>;
  /** See `DatabaseServer.save`. Closes all connections, unless it finds beforehand that the server cannot be saved. */
  save?(query: Query, folder: string): Promise<boolean>;
  /** Starts the server again, on the saved data. */
  load?(folder: string): Promise<void>;
  /** Removes all that Lightcone has made on the user's server. */
  leave(): Promise<void>;
}

export const quoteName = (name: string): string => `\`${name.replaceAll('`', '``')}\``;

export async function readVersion(query: Query): Promise<Version> {
  const text = String((await query('SELECT VERSION() AS text'))[0]?.text);
  const numbers = /^(\d+)\.(\d+)\.(\d+)/.exec(text)?.slice(1).map(Number) ?? [];
  const isMariadb = text.includes('MariaDB');
  return {
    label: `${isMariadb ? 'MariaDB' : 'MySQL'} ${numbers.join('.')}`,
    isMariadb,
    version: numbers.reduce((sum, part) => 100 * sum + part, 0),
  };
}

export async function connectAs(address: Address, account: Account, options: ConnectionOptions = {}): Promise<Connection> {
  const { createConnection } = await import('mysql2/promise');
  // A server may ask a client for any of its files unless this is off.
  const connection = await createConnection({ ...address, ...account, flags: ['-LOCAL_FILES'], ...options });
  // The next statement reports it.
  return connection.on('error', () => undefined);
}

export const queryOn =
  (connection: Connection): Query =>
  async (sql, values = []) => {
    const [rows] = await connection.query(sql, [...values]);
    return Array.isArray(rows) ? (rows as Row[]) : [];
  };

/** Runs `work` on a connection of its own. */
export async function withConnection<T>(address: Address, account: Account, work: (query: Query) => Promise<T>): Promise<T> {
  const connection = await connectAs(address, account);
  try {
    return await work(queryOn(connection));
  } finally {
    await connection.end().catch(() => undefined);
  }
}

const NO_SUCH_THREAD = 1094;

/** A statement that waits or sleeps would outlive its client, and keep its locks. */
export async function killSessions(query: Query, user: string): Promise<void> {
  for (const { Id } of (await query('SHOW PROCESSLIST')).filter(({ User }) => User === user))
    await query('KILL ?', [Id]).catch((error: { readonly errno?: number }) => {
      if (error.errno !== NO_SUCH_THREAD) throw error;
    });
}

/** Foreign keys between the databases are no obstacle. A lock that nobody releases ends in an error, and not in a wait of a year. */
export async function dropDatabases(query: Query, isDropped: (name: string) => boolean): Promise<void> {
  await query('SET foreign_key_checks = 0, lock_wait_timeout = 30');
  const names = (await query('SHOW DATABASES')).map(({ Database }) => String(Database));
  for (const name of names.filter(isDropped)) await query(`DROP DATABASE IF EXISTS ${quoteName(name)}`);
}
