/** The store-specific parts of remedies. A store defines only what differs from `GENERAL_REMEDIES`, which may be nothing. */
import type { JsonObject } from '../database-changes/index.ts';
import type { ServiceStep } from '../steps/index.ts';
import type { ColumnWrite, Condition, SqlName } from '../wire/index.ts';
import type { Cell } from './frameworks/table.ts';

export type SqlServer = 'postgres' | 'mysql';

/** If the query finds a row, a migration would be wrong for that reason, and is left out. */
export interface Veto {
  readonly sql: string;
  readonly reason: string;
}

export interface Vetoes {
  readonly veto?: Veto;
  readonly policyVeto?: Veto;
}

/** Runs after `prepare`, and before the replay of a recording and the first experiment. `undo` takes it back. */
export type Migration = { readonly kind: 'migration' } & (
  | ({
      readonly server: SqlServer | 'sqlite';
      readonly sql: string;
      readonly undo: { readonly sql: string };
      readonly database?: string | undefined;
    } & Vetoes)
  | { readonly server: 'mongodb'; readonly command: JsonObject; readonly undo: { readonly command: JsonObject } }
);

/** `code` is for the user to copy, and `query` finds the rows that break the new rule. */
export type SchemaChange = { readonly code: readonly string[]; readonly query: string; readonly patch: Migration };

/** `key` must be unique among the rows of `place` that match `partial`. `read` is the service's own check for duplicates. */
export interface UniqueRule {
  readonly read: ServiceStep;
  readonly place: string;
  readonly key: readonly Condition[];
  readonly partial: readonly Condition[];
  /** The value of a column in a duplicate row. */
  storedIn(column: SqlName): unknown;
}

/** The SQL statements that a trial can add to a request, besides BEGIN, COMMIT and FOR UPDATE. */
export interface ServerLocks {
  readonly server: SqlServer;
  /** Sent before a transaction, so that plain reads see what was committed during a lock wait. Absent if they already do. */
  readonly readCommitted?: string;
  /** The statement that makes the open transaction serializable, and the error code of a serialization failure. */
  readonly serializable?: { readonly statement: string; readonly errorCode: string };
  /** Without `session`, the lock ends with its transaction. `success` says how the service knows that it has the lock. */
  advisoryLock(name: string): { readonly take: string; readonly session?: { readonly release: string; readonly success: string } };
  /** The statements that make all reads from `first` onwards see one snapshot. Null if the reads already do. */
  beginSnapshot(first: ServiceStep, areInOneTransaction: boolean): readonly string[] | null;
}

/** A remedy that needs a change of the service's logic. `call` selects the matching call in the table of frameworks. */
export type Suggestion = readonly [kind: string, advice: string, call?: Cell];

/** The two blamed steps of a race. `earlier` and `later` name them in a sentence. */
export interface BlamedPair {
  readonly first: ServiceStep | undefined;
  readonly harmful: ServiceStep | undefined;
  readonly earlier: string;
  readonly later: string;
  /** Such as "from the SELECT until after the UPDATE". */
  readonly extent: string;
  readonly otherOperation: string;
  readonly sharesTransaction: boolean;
  /** `harmful` changes data that `first` uses. */
  readonly overwritesFirst: boolean;
}

export interface StoreRemedies {
  /** Phrases for advice, as in `GENERAL_REMEDIES`. */
  readonly words: { readonly [each in 'store' | 'filter' | 'compute' | 'upsert' | 'counter' | 'claim' | 'atomicWrites']: string };
  /** Phrases for the blank values, besides the empty string, that a unique index allows only once. */
  readonly indexedBlanks?: readonly string[];
  readonly storesBooleansAsNumbers?: true;
  /** The error of each statement that follows a failed statement in its transaction. Absent if the transaction can go on. */
  readonly abortedTransactionCode?: string;
  /** Null if the store has no index for that rule. */
  uniqueIndex?(rule: UniqueRule): SchemaChange | null;
  forbidNegative?(place: string, table: SqlName, column: SqlName): SchemaChange;
  readonly locks?: ServerLocks;
  /** How a transaction takes the write lock of an embedded database. Null if that would not help the statement that was `lockedOut`. */
  writeLock?(first: ServiceStep, lockedOut: ServiceStep | undefined): { readonly statement: string; readonly followUp?: string } | null;
  /** Replaces the advice to take a lock, in a store without locks. Used if both steps went to this store. */
  replaceLock?(pair: BlamedPair): Suggestion;
  /** Advice for two reads that must be consistent. Used if both reads went to this store. */
  joinReads?(pair: BlamedPair): Suggestion;
  /** Replaces the advice to use a conditional update, in a store that has none. Used if the check went to this store. */
  joinCheckAndWrite?(pair: BlamedPair): Suggestion;
  /** Advice for work that is interrupted after a step in this store. */
  completeWork?(pair: BlamedPair): Suggestion;
  /** Advice for a statement that found the whole database locked. */
  waitForLock?(pair: BlamedPair, hasWaited: boolean): Suggestion;
  /** Advice for a race on data outside ordinary tables, such as a setting. Null for any other data. */
  protectSetting?(name: string): Suggestion | null;
  /** Advice with a filter that prevents a duplicate array element. Null unless the write appends to an array. */
  guardAppend?(write: ColumnWrite): string | null;
}

export const GENERAL_REMEDIES: StoreRemedies = {
  words: {
    store: 'the database',
    filter: 'filter',
    compute: 'from the stored value',
    upsert: 'an upsert',
    counter: 'a sequence or an atomically updated counter',
    claim: 'an UPDATE that is conditional on the state of the job',
    atomicWrites: 'a single statement, or a transaction that begins with a lock',
  },
};

/** For an index, a constraint or a lock. PostgreSQL's names have at most 63 bytes. */
export const objectName = (...parts: readonly string[]): string =>
  parts.join('_').toLowerCase().replace(/\W+/g, '_').replace(/^\d/, '_$&').slice(0, 63);
