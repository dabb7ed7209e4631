/**
 * A history in columns, with one row for each operation. Values are represented by small integers, so a million
 * operations need some 60 MB. Rows are in the order of the invocations.
 */
import type { Value } from '../../base/core/index.ts';
import type { BeliefRecord, FaultRecord, Header, RecordType, TraceRecord } from './records.ts';

/** The status of a row. An operation without an end is INFO. */
export const OK = 0;
export const FAIL = 1;
export const INFO = 2;
/** The value of `complete` for operations that never completed or ended as info: later than all others. */
export const NEVER = 2147483647;
/** No value, no key, no node. */
export const NONE = -1;

/** The recorder's own names for clients and times, for reports. */
export interface Wording {
  /** The client of each process. A client that continued after a time-out has several processes. */
  readonly clients: readonly string[];
  /** By row. */
  readonly begins: readonly string[];
  readonly ends: readonly string[];
}

export interface History {
  readonly count: number;
  readonly process: Int32Array;
  /** Index into `functions`. */
  readonly f: Int32Array;
  /** Index into `keys`, or NONE. */
  readonly key: Int32Array;
  /** The value that was written, added or enqueued, as an index into `values`, or NONE. For cas, the new value. */
  readonly argument: Int32Array;
  /** The expected value of a cas, or NONE. */
  readonly expected: Int32Array;
  /** The result of an ok operation, as an index into `values`, or NONE. */
  readonly result: Int32Array;
  readonly status: Uint8Array;
  /** `seq` of the invocation. */
  readonly invoke: Int32Array;
  /** `seq` of the completion; NEVER for INFO. */
  readonly complete: Int32Array;
  /** NaN where the trace has no time. */
  readonly invokeNs: Float64Array;
  readonly completeNs: Float64Array;
  /** The node that served the operation, as an index into `nodes`, or NONE. */
  readonly node: Int32Array;
  /** The position of the state that answered, or NONE. */
  readonly revision: Float64Array;
  /** Index into `codes` of the error code of a completion, or NONE; a `fail` without one is the answer of a comparison. Absent: no row has one. */
  readonly code?: Int32Array;
  readonly codes?: readonly string[];
  /** The rows of operations that were invoked after everything had settled. Absent: none is marked. */
  readonly final?: ReadonlySet<number>;
  /** The line of the invocation in the input. 0: it was not read from a file. Absent: no row was. */
  readonly line?: Int32Array;
  /** Absent if processes are numbers, and times are those of the trace. */
  readonly wording?: Wording;
  readonly functions: readonly string[];
  readonly keys: readonly Value[];
  /**
   * Present if the input contained only completions. The invocation times are then unknown: `invoke` is NONE in every
   * row, so no operation follows another in real time. `complete` still orders the operations of one process.
   */
  readonly completionsAlone?: true;
  /** Distinct values; `values[0]` is null. */
  readonly values: readonly Value[];
  readonly nodes: readonly string[];
}

/** A trace as checkers read it. */
export interface TraceView {
  readonly header: Header;
  readonly history: History;
  readonly beliefs: readonly BeliefRecord[];
  readonly faults: readonly FaultRecord[];
  /** All other records that were kept (apply, event, note), in order. */
  readonly others: readonly TraceRecord[];
  /** The kinds of record in the trace. A checker that needs another kind is skipped, with the reason. */
  readonly present: ReadonlySet<RecordType>;
  /** True if operations have `timeNs`. */
  readonly timed: boolean;
}
