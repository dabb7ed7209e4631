/** All kinds of workload by name. */
import { checkFields, LightconeError } from '../../base/core/index.ts';
import { counter, queue, replication, setFull, setOnce, uniqueIds } from './collections.ts';
import { casRegister, checkOptions, kv, monotonic, register, sessions } from './registers.ts';
import { bank, lock, watch } from './services.ts';
import { causal, dirtyReads, listAppend, longFork, rwRegister, sequential } from './transactions.ts';
import { GENERATOR_FIELDS, type WorkloadKind } from './workload.ts';

const kinds: readonly WorkloadKind[] = [
  register,
  casRegister,
  kv,
  bank,
  setOnce,
  setFull,
  counter,
  queue,
  uniqueIds,
  listAppend,
  rwRegister,
  longFork,
  monotonic,
  sequential,
  causal,
  sessions,
  dirtyReads,
  lock,
  watch,
  replication,
];

const checked = (kind: WorkloadKind): WorkloadKind => ({
  ...kind,
  generator(options) {
    checkFields('generator', options, GENERATOR_FIELDS);
    checkOptions(options);
    return kind.generator(options);
  },
});

export const workloads: { readonly [name: string]: WorkloadKind } = Object.fromEntries(kinds.map((kind) => [kind.name, checked(kind)]));

/** Returns the workload with this name. The system's `own` workloads take precedence. Throws LC_SCENARIO. */
export function workloadNamed(name: string, own: readonly WorkloadKind[] = []): WorkloadKind {
  const brought = own.find((kind) => kind.name === name);
  const kind = brought === undefined ? (Object.hasOwn(workloads, name) ? workloads[name] : undefined) : checked(brought);
  if (kind !== undefined) return kind;
  const names = [...own.map((one) => one.name), ...Object.keys(workloads)].join(', ');
  const sentence = `there is no workload ${JSON.stringify(name)}; there are: ${names}`;
  throw new LightconeError('LC_SCENARIO', sentence, { workload: name });
}
