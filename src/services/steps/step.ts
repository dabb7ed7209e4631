/** A step is a statement, command or outside call of a service, in a form that is the same for all stores. */
import type { Access, RequestKind, SqlOutline, StatementTraits } from '../wire/index.ts';

/** Names a step in another run of the same operation. */
export interface Aim {
  /** An opaque key, which is the same for all statements from one place in the code. */
  readonly signature: string;
  /** How many steps with that signature come first. */
  readonly occurrence: number;
  /** The statement of a request is held, and not its answer. That leaves the connections of its earlier steps free. */
  readonly isBefore?: boolean;
  /** On real processes: a statement in autocommit is held before its commit. Where that is not possible, only its answer is held. */
  readonly isBeforeCommit?: true;
}

/** A line of the service's own code. */
export interface SourceLine {
  /** Relative to the working directory, with forward slashes. */
  readonly file: string;
  readonly line: number;
  /** The text of the line, without its indentation. Null if the file cannot be read, or is minified. */
  readonly code: string | null;
}

/** One attempt of a background job. */
export interface JobRun {
  /** The job's name in its library, or `in TABLE` if the application's own worker polls for it. */
  readonly name: string;
  /** Null for the application's own queue. */
  readonly library: string | null;
  /** Counts from 1. */
  readonly attempt: number;
  readonly hasFailed: boolean;
  /** False if its worker keeps the job until it is due. */
  readonly hasStarted: boolean;
  /** The acknowledgement that its worker has sent to a broker after the job's steps. */
  readonly ack?: Aim | undefined;
}

/** A statement, command or outside call of a service, with its answer. */
export interface ServiceStep extends Aim, StatementTraits {
  readonly kind: RequestKind;
  /** The signature that it has when it finds nothing. Absent: the same. */
  readonly idleSignature?: string;
  /** The id of the instance that took it. */
  readonly node: number;
  /** The database, host or service that it went to, or `sqlite`. */
  readonly peer: string;
  /** For display only, like `statement`. Code reads the other fields. */
  readonly text: string;
  /** Its text without values. */
  readonly statement?: string;
  /** SQL: the JSON of its whole text in standard SQL and of its parameters. Absent if that is very long even with shortened values. */
  readonly sql?: string;
  /** MongoDB: what its filter asks for. */
  readonly outline?: SqlOutline;
  /** Present for a call with a header such as `Idempotency-Key`. */
  readonly hasIdempotencyKey?: true;
  /** The database's code, if it has failed. */
  readonly errorCode?: string;
  /** Since the start of the group. */
  readonly atUs: number;
  /** How many steps had been answered when it was sent. */
  readonly sentAt?: number;
  /** Tells the connections of a run apart, and the transactions of MongoDB. */
  readonly connection?: number;
  /** Present if another step was being held. */
  readonly isDuringHold?: true;
  /** Present in a transaction whose plain reads all see one moment. */
  readonly readsSnapshot?: true;
  /** Present in a transaction at the level `serializable`. */
  readonly isSerializable?: true;
  /** Present for SQL that certainly uses no table. It may still use an advisory lock or a sequence. */
  readonly usesNoTable?: true;
  /** Present if it has ended a transaction without its writes. */
  readonly isRollback?: true;
  /** Present in autocommit if its commit was delayed. That commit is the next step of its connection. */
  readonly awaitsCommit?: true;
  /** Present if its writes may become visible before its end: a procedure commits, or a table has no transactions. */
  readonly commitsEarly?: true;
  /** Present for SQLite on real processes. */
  readonly sqlite?: {
    readonly isOnMainThread: boolean;
    /** That thread has an event loop. */
    readonly isSynchronous: boolean;
    /** Its connection may have a lock after it. */
    readonly keepsLock: boolean;
    /** The next statement began before its last row. */
    readonly staysOpen: boolean;
    /** It writes while such a statement is still open. */
    readonly hasOpenRead: boolean;
  };
  /** Of the bytes of its answer. */
  readonly checksum?: number;
  /** No client waited for it. */
  readonly isBackground: boolean;
  /** On real processes: the job that ran the step. `run` is an index of the outcome's `jobs`. */
  readonly job?: { readonly name: string; readonly run: number };
  /** On real processes: the job that the step has queued. */
  readonly queues?: { readonly name: string; readonly library: string };
  /** On real processes: a step of a queue library that queues no new job. The search gets such steps only from idle services. */
  readonly isOfQueue?: true;
  /** Present if a replica answered it. */
  readonly isOnReplica?: true;
  /** A transaction is open after it. */
  readonly isInTransaction: boolean;
  /** It found nothing and changed nothing. */
  readonly isEmpty: boolean;
  /** Present if the step's only result is a count of 0. */
  readonly countsZero?: true;
  /** Present for a write that has failed, or whose condition did not hold. */
  readonly hasChangedNothing?: true;
  /** Present for an insert whose rows do not depend on those that exist. */
  readonly isPlainInsert?: true;
  /** The rows that it has returned or written, if the server counts them. */
  readonly rowCount?: number | undefined;
  /** The error that it got, if it is one that overlapping requests cause. */
  readonly collision: 'a duplicate key' | 'a deadlock' | null;
  /** Tables, patterns of keys, and hosts, each as `PEER NAME`. The name `*` stands for unknown data. */
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** The rows and columns behind `reads` and `writes`. Keys of Redis are whole here, and a commit has no accesses of its own. */
  readonly accesses: readonly Access[];
  /** The rows that its foreign keys lock. Absent if the schema of its tables is not known. */
  readonly impliedLocks?: readonly Access[];
  /** The conditions of `accesses`, with names as in `reads`. Only the released API needs them. */
  readonly filters: readonly { readonly name: string; readonly equalities: Access['where'] }[];
  /** On real processes: the operation whose request took it, and the place in the code, as far as they are known. */
  readonly operation?: string | undefined;
  readonly source?: string | undefined;
  /** The id of the call whose request took it, if that is known. On real processes, a repeated request has another. */
  readonly call?: string | undefined;
  /** Only on `own` processes: the line that a maintainer would change, and so not that of a shared query function. */
  readonly line?: SourceLine | undefined;
}

/** Whether the step has changed data, or has asked an outside host to change data. */
export const hasEffect = ({ kind, writes, isEmpty, hasChangedNothing }: ServiceStep): boolean =>
  kind !== 'commit' && writes.length > 0 && !isEmpty && hasChangedNothing !== true;

/** Whether the step has changed a database's rows or its schema. */
export const changesDatabase = (step: ServiceStep): boolean =>
  (step.kind !== 'call' && step.kind !== 'commit' && step.writes.length > 0) || /^(CREATE|ALTER|DROP)$/.test(step.verb ?? '');

/** Returns the peer of a name in `reads` or `writes`. */
export const peerOf = (data: string): string => data.split(' ', 1)[0] as string;
