/**
 * The trace format, version 1: JSON Lines, one record a line, the header first (docs/reference/trace.md).
 * `seq` orders everything and is mandatory; `timeNs` counts from the header's start and may be absent.
 */
import type { BeliefKind, Outcome, Value } from '../../base/core/index.ts';

export const TRACE_VERSION = 1;

export interface Header {
  readonly type: 'header';
  readonly trace: number;
  readonly seed?: number;
  /** The program that wrote the trace, with its version. */
  readonly source?: string;
  /** The model of the operations: register, cas-register, kv, counter, set, queue, mutex, list-append ... */
  readonly model?: string;
  readonly nodes?: readonly string[];
  /** Process p uses the node at position p modulo their number, if its invocation names none. */
  readonly processNodes?: readonly string[];
  /** The initial value of every key. */
  readonly initial?: Value;
  readonly scenario?: Value;
  /**
   * How the source names an epoch, such as `term {}`. If one number holds two, `{/1000}` is the higher part and
   * `{%1000}` the lower one: `ballot {/1000}.{%1000}`.
   */
  readonly epochs?: string;
}

/** Returns an epoch with the name that its source uses. */
export function epochInWords({ epochs = 'epoch {}' }: Pick<Header, 'epochs'>, epoch: number): string {
  return epochs.replace(/\{(?:([/%])(\d+))?\}/g, (_whole, part?: string, base?: string) =>
    String(part === undefined ? epoch : part === '/' ? Math.floor(epoch / Number(base)) : epoch % Number(base)),
  );
}

interface Ordered {
  readonly seq: number;
  readonly timeNs?: number;
}

/** The clock of `timeNs`, if it is not the recorder's. Such times do not order records. */
interface Stamped extends Ordered {
  readonly clock?: string;
  /** The measured difference of the recorder's clock and this one, and its possible error. */
  readonly offsetNs?: number;
  readonly uncertaintyNs?: number;
}

/** The invocation or the completion of an operation. After `info` a process never invokes again. */
export interface OperationRecord extends Ordered {
  readonly type: 'op';
  readonly phase: 'invoke' | Outcome;
  readonly process: number;
  /** read, write, cas, add, remove, contains, enqueue, dequeue, acquire, release, increment, txn ... */
  readonly f: string;
  readonly key?: Value;
  /** For an invocation, the argument (cas: `[expected, new]`). For the completion of a read, the result. */
  readonly value?: Value;
  /** The node that served it, where known. */
  readonly node?: string;
  /** The position of the state that answered, if the service reports it. */
  readonly revision?: number;
  readonly code?: string;
  /** True if the operation was invoked after everything had settled. Guarantees that hold only eventually must hold for it. */
  readonly final?: boolean;
}

export interface MessageRecord extends Stamped {
  readonly type: 'msg';
  readonly phase: 'send' | 'deliver' | 'drop';
  readonly from: string;
  readonly to: string;
  readonly id: number;
  readonly body: string;
}

export interface FaultRecord extends Stamped {
  readonly type: 'fault';
  readonly phase: 'start' | 'end';
  readonly fault: string;
  /** The resolved targets of the fault. */
  readonly detail: Value;
}

/** A new belief of `node`. */
export interface BeliefRecord extends Stamped {
  readonly type: 'belief';
  readonly node: string;
  readonly subject: string;
  readonly kind: BeliefKind;
  readonly value: Value;
  readonly epoch?: number;
  /** The node's own clock, where it differs from the recorder's. */
  readonly localNs?: number;
}

export interface ApplyRecord extends Stamped {
  readonly type: 'apply';
  readonly node: string;
  readonly index: number;
  readonly op: Value;
}

/** A notification of a watch, or a delivery. */
export interface EventRecord extends Stamped {
  readonly type: 'event';
  readonly subscription: string;
  readonly index: number;
  readonly value: Value;
}

export interface NoteRecord extends Stamped {
  readonly type: 'note';
  readonly text: string;
}

export type TraceRecord = Header | OperationRecord | MessageRecord | FaultRecord | BeliefRecord | ApplyRecord | EventRecord | NoteRecord;
export type RecordType = TraceRecord['type'];

type Unordered<R> = R extends { readonly seq: number } ? Omit<R, 'seq' | 'timeNs'> : never;
/** A record without place and time. It gets both when it is recorded. */
export type Happening = Unordered<TraceRecord>;

/** The note in a trace that precedes the final questions. */
export const FINAL_QUESTIONS = 'final questions';
