/**
 * A database server for one search: a temporary one, or a database of Lightcone's own on the user's server.
 *
 * 1. A service connects to a proxy, with whatever user, password and database name its settings have.
 * 2. `admit` answers that login, and logs in to the real server in its place.
 * 3. The proxy then reads and holds the statements between the two streams of the `Admission`.
 */

import type { Server } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContext } from 'node:tls';
import type { Store } from '../../database-changes/index.ts';
import type { StepGate } from './relay.ts';

export type Variables = { readonly [name: string]: string };

export interface Command {
  /** A path, or a name to look for in `PATH`. A line for the shell is `sh` with `-c`. */
  readonly file: string;
  readonly args: readonly string[];
  /** An absolute path. */
  readonly cwd: string;
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** What a program asks of a server. */
export interface ServerSpec {
  /** The databases to create. The first takes the place of the usual one. */
  readonly names: readonly string[];
  /** MySQL only: the original name of the copied database that is loaded as `names[0]`. Triggers and views may still use this name. */
  readonly formerName?: string | undefined;
  /** The users to create. Any other user can log in too. */
  readonly users: readonly string[];
  readonly settings: { readonly [name: string]: string | number | boolean };
  /** The project's settings demand TLS. */
  readonly needsTls: boolean;
  /** MongoDB only: the `replicaSet` of the project's own settings. A driver refuses a server whose set has another name. */
  readonly replicaSet?: string | undefined;
  /** MongoDB only: the passwords in the project's own settings, decoded. With SCRAM the server has to prove that it knows the password. */
  readonly passwords?: readonly string[] | undefined;
  /** From `--database`: Lightcone makes a database of its own on that server, and starts no temporary one. */
  readonly serverUrl?: string | undefined;
  /** PostgreSQL and MySQL only: the temporary server gets a read replica. */
  readonly hasReplica?: boolean;
}

/**
 * Both streams carry the plain protocol from the end of the login on. They are paused, and no byte of them has been lost. In Redis and
 * MongoDB, where a login is a command like any other, `client` starts at the first byte, and replaces or answers the logins in it.
 */
export interface Admission {
  readonly client: Duplex;
  readonly server: Duplex;
  /** The bytes of the client's login that a decoder of `traffic` has to see first, without any request for TLS. May be empty. */
  readonly login: Buffer;
  /** PostgreSQL only: the database that the login has led to. */
  readonly database?: string;
  /** Present for a broker. Relays both streams instead of a proxy. Without a gate, no steps are recorded. */
  relay?(gate?: StepGate): void;
}

export type ServerPlace = Endpoint | { readonly path: string };

export interface DumpTarget {
  /** Throws when the dump exceeds its limit, and after Ctrl-C. */
  write(piece: string | Buffer): void;
  readonly signal: AbortSignal;
}

export interface Dumped {
  readonly settings?: Variables;
  readonly passwords?: readonly string[];
  readonly extensions?: readonly string[];
  /** Sentences on how the copy differs from its original. */
  readonly notes: readonly string[];
}

export interface Original {
  /** Of the database. */
  readonly name: string;
  /** The server's address, or the path of the dump. */
  readonly place: ServerPlace;
  /** Only reads the original. */
  dump(target: DumpTarget): Promise<Dumped>;
}

/** Lets a server learn from a fenced service's login which of the user's databases the service wants, and how to read them. */
export interface LoginWatch {
  /** The address at which the service expects the user's server. */
  readonly place: ServerPlace;
  /** Whether Lightcone may connect to the user's server. If false, only the database names are recorded. */
  readonly mayConnect: boolean;
  /** Logs in to `place` once for each key. `close` is called when the watch ends. */
  logInOnce<Login>(key: string, logIn: () => Promise<Login>, close?: (login: Login) => void): Promise<Login>;
  onDatabase(name: string, dump: Original['dump']): void;
}

export interface Arrival {
  readonly watch?: LoginWatch | undefined;
  /** The client has connected to an address of the server's `replica`. */
  readonly isForReplica?: boolean;
  /** The address that the client has connected to. Null for a Unix socket. */
  readonly endpoint: Endpoint | null;
  /** For a client that asks for TLS. Services trust its certificate. */
  secureContextFor(host: string): SecureContext;
}

/** The functions `sql`, `redis` and `mongodb` of a test, as far as this server provides them. */
export interface ServerQueries {
  sql?(text: string, values: readonly unknown[], database: string | undefined): Promise<unknown[]>;
  redis?(words: readonly (string | number)[]): Promise<unknown>;
  mongodb?(command: { readonly [field: string]: unknown }): Promise<unknown[]>;
}

/** Plain data, which can go to another thread. */
export interface SavedServer {
  readonly folder: string;
  /** What the server had learned about database names. The format depends on the store. */
  readonly names?: unknown;
}

export interface Replica {
  readonly isHeld: boolean;
  /** Resolves when the replica has applied every commit of the primary, or at once while it is held. Rejects with LC_ENVIRONMENT. */
  catchUp(): Promise<void>;
  /** Catches up, and then holds the replication stream until `release`. */
  hold(): Promise<void>;
  release(): void;
  /** How many statements on the replica wait for a lock. While it is held, those that sleep or wait for a log position count too. */
  countWaits(): Promise<number>;
}

export interface DatabaseServer extends ServerQueries {
  readonly replica?: Replica | undefined;
  /** Such as `PostgreSQL 15.8`. */
  readonly label: string;
  /** The URL that a client is given for a proxy at that address. */
  urlAt(endpoint: Endpoint, database?: string): string;
  /** Resolves with null if the connection has been dealt with, as a cancel request or a client that hangs up is. Never rejects. */
  admit(client: Duplex, arrival: Arrival): Promise<Admission | null>;
  /** A client has given up because it was offered no TLS. From now on clients are offered it, so another start may succeed. */
  readonly hasLearnedTls: boolean;
  /** The name under which clients have reached the default database, whose catalog shows another name. */
  readonly wantedName?: string | undefined;
  /** How many statements wait for a lock right now. It is asked every few milliseconds while a statement is unanswered. Redis has no locks. */
  countLockWaits(): Promise<number>;
  /** Makes the blocked commands in `verbs` time out now. Their wall-clock deadlines are far off once the date is set back. */
  endBlocking?(verbs: ReadonlySet<string>): Promise<void>;
  /** The number of rows or documents in each table of the services' database. Absent for a store without tables. */
  countRows?(): Promise<{ readonly [table: string]: number }>;
  /** Called each time the clock skips forward. */
  noteSkipped?(ms: number): void;
  /** Starts to record changes. It is called when the services have started, and again only after `reset` or after the stores were closed. */
  openStores(): Promise<readonly Store[]>;
  /** For tests that each create a database. From now on the first of these that has tables is the main one, and only a few are watched. */
  focusOn?(latestFirst: readonly string[]): void;
  /**
   * Saves an idle server in a new folder, and may close all connections. Returns null if the folder would lack some of its state.
   * After a LightconeError the server is down. After any other error it keeps running.
   */
  save(folder: string): Promise<SavedServer | null>;
  /**
   * Closes all connections, and leaves the databases and users as they were at the start, or as in `saved`. `saved` may come from another
   * server of the same program. What was learned about TLS and names stays.
   */
  reset(saved?: SavedServer): Promise<void>;
  /** Closes all connections, and drops what Lightcone has made on the user's server. If that rejects, the `Keeper` tries again. */
  close(): Promise<void>;
}

export interface KeptProcess {
  /** Resolves with the exit code, the name of the signal, or a code such as `ENOENT` if it could not start. */
  readonly ended: Promise<number | string>;
  /** The last lines that it has printed. */
  output(): string;
  /** Ends it now, as the keeper would at the end. Resolves when it has ended. */
  stop(): Promise<void>;
}

export interface KeptOptions {
  readonly env: Variables;
  readonly user?: { readonly uid: number; readonly gid: number } | undefined;
  /** The signal that ends it. The default is SIGKILL. When it has ended, for whatever reason, the rest of its process group is killed. */
  readonly signal?: NodeJS.Signals | undefined;
  /** Its standard input. */
  readonly input?: string | undefined;
}

/** A process of its own that outlives Lightcone, however Lightcone ends, and then removes what is left. */
export interface Keeper {
  /** A temporary folder with a short path, which other users can enter but not list. It is removed last. */
  readonly folder: string;
  /** Isolates the servers that are started through this keeper. Absent when a test starts a stand-in for a user's server. */
  readonly serverFence?: {
    prefixFor(cwd: string): Promise<readonly string[]>;
    /** Opens a TCP listener that only the servers started in `cwd` from now on can reach. Null if servers have no network of their own. */
    listenBeside(cwd: string): Promise<Server | null>;
  };
  spawn(command: Command, options: KeptOptions): KeptProcess;
  /** The command is run at the end, unless the returned function has been called. Secrets belong in `env`, not in arguments. */
  runAtEnd(command: Command, env: Variables): () => void;
}

/** Rejects with LC_ENVIRONMENT if the server is not installed, cannot start or cannot be used, and with LC_USAGE for a bad `serverUrl`. */
export type OpenServer = (database: ServerSpec, keeper: Keeper) => Promise<DatabaseServer>;
