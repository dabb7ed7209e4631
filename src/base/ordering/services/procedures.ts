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

const own = <T>(table: { readonly [name: string]: T }, name: string): T | undefined =>
  Object.hasOwn(table, name) ? table[name] : undefined;

/**
 * `size`: the number of keys in the store. `change` is false where the state must stay as it is. Null: there is no such function, or
 * it cannot read its argument or its keys. Nothing is changed then, and all replicas find the same.
 */
export function call(store: Store, size: number, op: Value, change: boolean): Value {
  const { workload, asked } = op as unknown as Call;
  const written = new Map<string, Value>();
  const draft: Store = {
    size,
    get: (key) => (written.has(key) ? (written.get(key) ?? null) : store.get(key)),
    put: (key, value) => void written.set(key, value),
  };
  let returned: Returned | undefined;
  try {
    const { reads, changes } = own(workloads, workload) as Procedures;
    returned = ((change ? own(changes, asked.f) : undefined) ?? own(reads, asked.f))?.(draft, asked);
  } catch {
    return null;
  }
  for (const [key, value] of written) store.put(key, value);
  return (returned ?? null) as Value;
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
