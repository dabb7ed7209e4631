/**
 * The operations of the clients, generated from a seed without clock or I/O. Equal seeds and equal answers give equal
 * operations. Generators write unique values, which allows the fast checkers (Jepsen's practice).
 */
import type { OptionFields, Outcome, Value } from '../../base/core/index.ts';

/** One operation, with the fields of an invocation in the trace: `f`, key and argument. */
export interface Operation {
  readonly f: string;
  readonly key?: Value;
  /** The argument: cas `[expected, new]`, txn `[[f, key, value], ...]`. Absent for a read. */
  readonly value?: Value;
}

/** True if repeating the operation changes nothing. */
export function onlyReads({ f, value }: Operation): boolean {
  if (f === 'read' || f === 'get') return true;
  return f === 'txn' && Array.isArray(value) && value.every((step) => Array.isArray(step) && step[0] === 'r');
}

/** The result of an operation. `value` is as in a completion of the trace. */
export interface Completion {
  readonly outcome: Outcome;
  readonly value?: Value;
  readonly revision?: number;
  /** `LC_...`, or the system's own code in capitals (`NOT_PRIMARY`), never a whole message. */
  readonly code?: string;
}

export interface WorkloadOptions {
  readonly seed: number;
  readonly clients: number;
  readonly keys: number;
  /** Share of reads from 0 to 1, for kinds with both reads and updates. */
  readonly readShare: number;
}

export const GENERATOR_FIELDS: OptionFields<WorkloadOptions> = { seed: 'refuse', clients: 'refuse', keys: 'refuse', readShare: 'refuse' };

/**
 * The generator of one run. The host calls `next` when client `client` is free, and reports each completion before the
 * next call. After the heal, when the system is quiet, it calls `last` until every client got null.
 */
export interface Generator {
  /** Operations that prepare the run. Client 0 sends them one after another before all others. Each must end with ok. */
  readonly setup: readonly Operation[];
  /** Null means that this client has no operation now. Ask again after the next completion. */
  next(client: number): Operation | null;
  completed(client: number, operation: Operation, completion: Completion): void;
  /** The final operations (read everything, drain the queue). Null means that this client has no more. */
  last(client: number): Operation | null;
}

/** A custom model, as `defineModel` of lightcone/checkers creates it. */
export interface Specification {
  readonly name: string;
  readonly machine: (domain: never, initial: never) => unknown;
}

export interface WorkloadKind {
  /** register, cas-register, kv, bank, list-append ... */
  readonly name: string;
  readonly about: string;
  /** The `model` of the trace's header. */
  readonly model: string;
  /** A custom model that replaces the model of that name. */
  readonly specification?: Specification;
  /** The initial value of every key: `initial` in the header of the trace. */
  readonly initial: Value;
  /** The names of the suitable checks, strongest first. Empty: those of the model. */
  readonly checks: readonly string[];
  /** The functions that a client must support, as far as they are known. */
  readonly functions: readonly string[];
  generator(options: WorkloadOptions): Generator;
}
