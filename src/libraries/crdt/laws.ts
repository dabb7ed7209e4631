/**
 * The laws of replicated types, for your own type, too: whatever replicas do, and however their changes travel, they have
 * the same value in the end. `checkLaws(createReplica, operations)` is one line in any test.
 */
import { checkFields, InvariantViolation, type OptionFields, Random } from '../../base/core/index.ts';
import type { Replicated } from './replicated.ts';

/** Applies a random operation to a replica, and returns the changes. */
export type Operation<R, D> = (replica: R, random: Random) => D;

export interface LawOptions {
  /** Random histories that are tried. The default is 200. */
  readonly runs?: number;
  readonly replicas?: number;
  readonly seed?: number;
}

const LAW_FIELDS: OptionFields<LawOptions> = { runs: 'refuse', replicas: 'refuse', seed: 'refuse' };

const STEPS = 30;

/**
 * Throws an InvariantViolation with the seed: `convergence` if replicas with the same changes differ, `idempotence` if a known change
 * changes something, `forwarding` if `merge` returns false for a change that another replica needs.
 */
export function checkLaws<V, D, R extends Replicated<V, D>>(
  create: (name: string) => R,
  operations: readonly Operation<R, D>[],
  options: LawOptions = {},
): void {
  checkFields('checkLaws', options, LAW_FIELDS);
  const { runs = 200, replicas = 3, seed = 1 } = options;
  for (let run = seed; run < seed + runs; run++) checkOnce(create, operations, replicas, run);
}

function checkOnce<V, D, R extends Replicated<V, D>>(
  create: (name: string) => R,
  operations: readonly Operation<R, D>[],
  count: number,
  seed: number,
): void {
  const random = new Random(seed, 'laws');
  const fail = (law: string, values: readonly V[]): never => {
    throw new InvariantViolation(law, `${values.map(shown).join(' / ')} (seed ${seed})`);
  };
  const replicas = Array.from({ length: count }, (_, i) => create(`r${i + 1}`));
  const sent: D[] = [];
  for (let step = 0; step < STEPS; step++) {
    const replica = random.pick(replicas);
    // Old changes arrive again and again, out of order, and some never alone.
    if (sent.length > 0 && random.below(2) === 0) replica.merge(random.pick(sent));
    else sent.push(random.pick(operations)(replica, random));
    if (random.below(8) === 0) replica.merge(random.pick(replicas).state());
  }
  const byChanges = create('by-changes');
  for (const change of random.shuffle([...sent, ...sent.slice(0, 5)])) byChanges.merge(change);
  const byStates = create('by-states');
  for (const replica of random.shuffle([...replicas])) byStates.merge(replica.state());
  for (const replica of replicas) for (const change of random.shuffle([...sent])) replica.merge(change);
  const all = [byChanges, byStates, ...replicas].map((replica) => replica.value);
  if (new Set(all.map(shown)).size > 1) fail('convergence', all);
  for (const change of sent) if (byStates.merge(change)) fail('idempotence', [byStates.value]);
  // A replica has some changes from their authors, and the others from a relay that forwards what its `merge` reports.
  const [relay, behindRelay] = [create('relay'), create('behind-relay')];
  for (const change of random.shuffle([...sent])) if (relay.merge(change) || random.below(2) === 0) behindRelay.merge(change);
  if (shown(behindRelay.value) !== shown(relay.value)) fail('forwarding', [relay.value, behindRelay.value]);
}

/** Sets and maps in a fixed order. */
function shown(value: unknown): string {
  if (value instanceof Map)
    return `{${[...value]
      .map(([key, inner]) => `${String(key)}: ${shown(inner)}`)
      .sort()
      .join(', ')}}`;
  if (value instanceof Set) return `{${[...value].map(shown).sort().join(', ')}}`;
  return Array.isArray(value) ? `[${value.map(shown).sort().join(', ')}]` : JSON.stringify(value);
}
