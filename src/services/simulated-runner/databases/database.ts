/** All that the module knows of one kind of database. Each has a folder here, and a line in the table of `databases.ts`. */

import type { Requirement, StartContext } from '../../../clusters/adapters/index.ts';
import type { ContentsOptions, SqlSession, Store } from '../../database-changes/index.ts';
import type { RequestReader } from '../../wire/index.ts';
import type { Engine } from './engine.ts';
import type { RealServer } from './lockstep/real-server.ts';
import type { ServerKind } from './lockstep/servers.ts';
import type { SqlFile } from '../../definition/sql-files/migrations.ts';
import type { Replication } from './replication.ts';

/** How long a database has to start. */
export const START_MS = 10_000;

export interface RealDatabase {
  readonly requires: readonly Requirement[];
  /** Resolves when it serves on `port`. */
  start(port: number, context: StartContext): Promise<void>;
}

export interface SqlClient {
  /** The package of the client. The caller loads it, because a simulated process needs its own instance. */
  readonly library: string;
  /** The file that creates a database of that name. */
  createDatabase(name: string): SqlFile | null;
  /** The file that creates a user with all privileges. */
  createUser(name: string): SqlFile | null;
  run(files: readonly SqlFile[], url: string, library: unknown): Promise<void>;
  /** For `sql`, within a simulated process. */
  connect(url: string, onEnd: () => void): Promise<SqlSession>;
}

export interface ServerSettings {
  /** The arguments of the server for one setting. */
  args(name: string, value: string): readonly string[];
  /** The names that a user cannot set, with `_` for `-`. */
  readonly reserved: RegExp;
}

export interface Database {
  readonly port: number;
  /** What a client library is given to connect. */
  url(host: string, port: number, database?: string): string;
  /** The environment variable in which services usually find that URL. */
  readonly urlVariable: string;
  /** The label of these bytes in a diagram. */
  describe(data: Uint8Array, fromClient: boolean): string;
  /** Returns what recognises the requests of one connection, so that faults can be aimed at them. */
  createRequestReader(): RequestReader;
  /** Starts to record changes, within a simulated process. Tables outside `defaultDatabase` get qualified names. */
  contents(defaultDatabase: string | undefined, options: ContentsOptions): Promise<readonly Store[]>;
  /** What `contents` needs the server to start with. Other runs go without, so that saved runs repeat. */
  readonly settingsForContents?: { readonly [name: string]: string | boolean };
  /** What keeps an idle server from waking up for housekeeping. Runs that earlier releases saved go without, and so do replicas. */
  readonly quietSettings?: { readonly [name: string]: string | boolean };
  /** For runs in which the server is never killed: its background processes write to the disk as seldom as they can. */
  readonly lazySettings?: { readonly [name: string]: string };
  /** The real server in simulated time. */
  readonly server: ServerKind;
  readonly settings: ServerSettings;
  /** After a `setup`, removes from the running server what must not reach the runs. */
  beforeSnapshot?(server: RealServer): void;
  /** Absent: it has no `replicas`. */
  readonly replication?: Replication;
  /** Answers where the real server cannot run. */
  readonly standIn?: Engine;
  /** The real server in real time, for `lightcone check FILE`. Absent: that command refuses it. */
  readonly realTime?: RealDatabase;
  /** Present if it takes SQL, from `setup` and from `sql`. */
  readonly sql?: SqlClient;
}
