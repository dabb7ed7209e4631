/**
 * A service is what the clients of a replicated state machine can be asked to do. It puts an operation of a workload into
 * the form that the state machine applies, and tells from the machine's answer whether the operation took effect.
 */
import type { Value } from '../../core/index.ts';

/** An operation as workloads and traces have it: `{ f: 'transfer', value: { from, to, amount } }`. */
export interface Asked {
  readonly f: string;
  readonly key?: Value;
  readonly value?: Value;
}

/** `fail`: certainly without effect. It has a code, unless it is the answer of a comparison. */
export interface ServiceAnswer {
  readonly outcome: 'ok' | 'fail';
  readonly value?: Value;
  readonly code?: string;
}

export interface Service {
  /** The kinds of workload whose operations it answers. */
  readonly workloads: readonly string[];
  operation(workload: string, asked: Asked): Value;
  answer(answered: Value): ServiceAnswer;
}

/** The state that procedures read and change. */
export interface Store {
  /** The number of keys, if known. */
  readonly size?: number;
  /** Null: nothing was written there. */
  get(key: string): Value;
  put(key: string, value: Value): void;
}

/** What a procedure returns to its client: `['ok']`, `['ok', value]`, `['fail']` or `['fail', code]`. */
export type Returned = readonly ['ok' | 'fail', Value?];

/** The functions of one workload. Those in `reads` change nothing, so they need no place in the agreed order. */
export interface Procedures {
  readonly reads: { readonly [f: string]: (store: Pick<Store, 'get' | 'size'>, asked: Asked) => Returned };
  readonly changes: { readonly [f: string]: (store: Store, asked: Asked) => Returned };
}

export const done: Returned = ['ok'];

/** Ends a procedure without effect unless its argument and its keys have the form that it needs. */
export function expectForm(holds: boolean): asserts holds {
  if (!holds) throw new TypeError('malformed call');
}

/** A missing number counts as 0. */
export function numberOf(value: Value | undefined): number {
  const number = Number(value ?? 0);
  expectForm(Number.isFinite(number));
  return number;
}
