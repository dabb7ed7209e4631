/** The interface of a store. Each folder here has one `store.ts`, and `table.ts` lists them. */

import type { ServiceStep } from '../steps/index.ts';
import type { Decoder, ServiceRequest } from '../wire/index.ts';
import type { StoreRemedies } from './remedies.ts';
import type { StoreRules } from './rules.ts';
import type { CommitDelay } from './shared/commit-delay.ts';
import type { Copier } from './shared/copy.ts';
import type { FailTransaction } from './shared/failed-transaction.ts';
import type { Framing } from './shared/framing.ts';
import type { OpenServer } from './shared/server.ts';
import type { Wire } from './shared/wire.ts';
import type { SqlFile } from './sql/sql-file.ts';

export type AnsweredStatement = Pick<ServiceStep, 'kind' | 'peer' | 'reads' | 'writes' | 'errorCode' | 'usesNoTable'> &
  Pick<ServiceRequest, 'statement'>;

export interface StoreDefinition {
  /** The usual port of its server. */
  readonly port: number;
  readonly rules: StoreRules;
  readonly remedies?: StoreRemedies;
  /** Whether its transactions read from a snapshot, unless a client chooses another isolation level. */
  readonly readsSnapshotByDefault: boolean;
  createDecoder(): Decoder;
  /** Whether the statement only sets up a session or loads the schema. As a step, it would make two runs of an operation differ. */
  isHousekeeping(statement: AnsweredStatement): boolean;
}

/** Patterns that detect the store in a project's settings, dependencies and connections. */
export interface Signs {
  /** In the name of a variable or an image, a URL's scheme, or the name of a dialect. */
  readonly name: RegExp;
  /** Matches the npm package names of the store's clients. */
  readonly npmClients: RegExp;
  /** Matches the store's clients for any language, in a dependency list or in source code. */
  readonly clients: RegExp;
  /** Where projects move the server to, when the usual port is taken or a pooler stands before it. */
  readonly otherPorts: readonly number[];
  readonly socketPaths: readonly string[];
  readonly socketName?: RegExp;
  /** Recognises a client's first bytes. `isGreeting` does the same for protocols in which the server speaks first. */
  isFirstMessage?(bytes: Buffer): boolean;
  isGreeting?(bytes: Buffer): boolean;
}

export type ReplicaRunner = 'simulator' | 'processes';

/** A store that `databases` of a definition can name. Its server and its copier are loaded only when they are needed. */
export interface ServerStore extends StoreDefinition {
  readonly signs: Signs;
  /** What a client library is given to connect. */
  url(host: string, port: number, database?: string): string;
  /** The environment variable in which services usually find that URL. */
  readonly urlVariable: string;
  /** The settings that a user cannot change, with `_` for `-`: where the server listens and keeps its files, replication, and determinism. */
  readonly reservedSettings: RegExp;
  /** Absent if the database cannot have `replicas`. */
  readonly replicas?: {
    readonly urlVariable: string;
    /** The runners that can start replicas of this store. */
    readonly runners: readonly ReplicaRunner[];
    /** What a service does to wait for replicas. Absent if `synchronous` can be set. */
    readonly insteadOfSynchronous?: string;
    /** Present if clients find the primary themselves, from a list of the members. */
    url?(target: 'primary' | 'replica' | 'member', hosts: readonly string[], database?: string): string;
  };
  createFraming(): Framing;
  readonly delayCommit?: CommitDelay;
  readonly failTransaction?: FailTransaction;
  loadServer(): Promise<OpenServer>;
  /** Absent if `record --from` starts the store empty instead of copying it. */
  loadCopier?(): Promise<Copier>;
}

/** A store that accepts the SQL files of a `setup`, and the statements that a remedy adds. */
export interface SqlStore extends ServerStore {
  /** The client's npm package. The caller of `sendFiles` loads it, because a simulated process needs its own instance. */
  readonly library: string;
  sendFiles(files: readonly SqlFile[], url: string, library: unknown): Promise<void>;
  createWire(): Wire;
}

/** The default database of MySQL and MongoDB. */
export const DEFAULT_DATABASE = 'test';

export const anyName = (patterns: readonly string[], prefix = ''): RegExp => new RegExp(`^${prefix}(${patterns.join('|')})$`, 'i');
