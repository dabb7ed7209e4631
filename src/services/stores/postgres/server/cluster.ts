/** What differs between a temporary PostgreSQL and the user's own. Databases go by the names that services know, unless said otherwise. */
import type { Duplex } from 'node:stream';
import type { ClientConfig } from 'pg';
import type { Replica } from '../../shared/server.ts';

export const USUAL_DATABASE = 'postgres';

export interface Credentials {
  readonly user: string;
  readonly password?: string;
}

export interface Cluster {
  readonly label: string;
  /** The user of the test's own queries. */
  readonly owner: Credentials;
  /** A superuser, for the contents and the locks. */
  readonly administrator: Credentials;
  /** The real name of a database from which the locks can be watched. */
  readonly watchDatabase: string;
  /** A condition on `pid`, which is true for the sessions of this search. */
  readonly ownSessions: string;
  /** For `pg`. */
  readonly address: Pick<ClientConfig, 'host' | 'port' | 'ssl' | 'connectionTimeoutMillis'>;
  /** A paused connection that awaits its first message. */
  dial(): Promise<Duplex>;
  readonly replica?: (Replica & Pick<Cluster, 'dial'>) | undefined;
  /** Without the templates. */
  listDatabases(): Promise<readonly string[]>;
  hasDatabase(name: string): Promise<boolean>;
  createDatabase(name: string): Promise<void>;
  /** The name that the server knows. */
  realName(name: string): string;
  /** Who logs in for a client that calls itself `user`. */
  credentialsFor(user: string, mayCreateRole: boolean): Promise<Credentials>;
  /** Wraps the stream of a client that has logged in. `resolve` returns the database that an unknown name leads to. */
  adapt?(client: Duplex, database: string, resolve: (name: string) => string): Duplex;
  /** See `DatabaseServer.save`. */
  save?(folder: string): Promise<boolean>;
  /** Removes the databases and users that have been created. With `saved`, restores the databases and users of that folder. */
  reset(saved?: string): Promise<void>;
  close(): Promise<void>;
}
