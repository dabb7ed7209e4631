/**
 * The workloads that the key-value store answers. Their functions are stored procedures: they read and change keys in one
 * step of the agreed order. So snapshots, sessions and clones need to know nothing of them. `watch` is missing: its clients
 * are told of changes without asking, and a replica only answers.
 */
import type { Value } from '../../core/index.ts';
import { bank } from './bank.ts';
import { counter, identifiers, queue, set } from './collections.ts';
import { lock } from './lock.ts';
import { registers } from './registers.ts';
import type { Asked, Procedures, Returned, Service, Store } from './service.ts';
import { transactions } from './transactions.ts';

const workloads: { readonly [workload: string]: Procedures } = {
  register: registers,
  'cas-register': registers,
  kv: registers,
  sessions: registers,
  monotonic: registers,
  set,
  'set-full': set,
  replication: set,
  counter,
  queue,
  'unique-ids': identifiers,
  bank,
  lock,
  'list-append': transactions,
  'rw-register': transactions,
  'long-fork': transactions,
  sequential: transactions,
  causal: transactions,
  'dirty-reads': transactions,
};

interface Call {
  readonly f: 'call';
  readonly workload: string;
  readonly asked: Asked;
}

export const isCall = (op: Value): boolean => (op as { readonly f?: Value } | null)?.f === 'call';

/**
 * `change` is false where the state must stay as it is. Null: there is no such function, or it cannot read its argument. All
 * replicas find the same.
 */
export function call(store: Store, op: Value, change: boolean): Value {
  const { workload, asked } = op as unknown as Call;
  try {
    const { reads, changes } = workloads[workload] as Procedures;
    const procedure = (change ? changes[asked.f] : undefined) ?? reads[asked.f];
    return (procedure?.(store, asked) ?? null) as Value;
  } catch {
    return null;
  }
}

/** The service of `KeyValue`. */
export const keyValue: Service = {
  workloads: Object.keys(workloads),
  operation: (workload, asked) => ({ f: 'call', workload, asked }) as unknown as Value,
  answer(answered) {
    if (!Array.isArray(answered)) return { outcome: 'fail', code: 'LC_HISTORY_OPERATION' };
    const [outcome, value] = answered as unknown as Returned;
    if (value === undefined) return { outcome };
    return outcome === 'ok' ? { outcome, value } : { outcome, code: String(value) };
  },
};
