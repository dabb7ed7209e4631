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
 * replicas find the same. A function that fails after it has changed a key throws, so its client is not told that nothing happened.
 */
export function call(store: Store, op: Value, change: boolean): Value {
  const { workload, asked } = op as unknown as Call;
  let hasChanged = false;
  const watched: Store = {
    get: (key) => store.get(key),
    put(key, value) {
      hasChanged = true;
      store.put(key, value);
    },
  };
  try {
    const { reads, changes } = workloads[workload] as Procedures;
    const procedure = (change ? changes[asked.f] : undefined) ?? reads[asked.f];
    return (procedure?.(watched, asked) ?? null) as Value;
  } catch (error) {
    if (hasChanged) throw error;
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
