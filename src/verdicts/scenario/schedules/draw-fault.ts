/** Draws one fault of a kind, for simulated and real systems alike. Only its strength differs, because real systems need time to notice a fault and to recover. */
import { LightconeError, type Random } from '../../../base/core/index.ts';
import type { Fault, FaultKind, PartitionShape, Target } from '../fault.ts';

export interface Strength {
  readonly lossRates: readonly number[];
  delay(random: Random): { readonly minMs: number; readonly maxMs: number };
  syncMs(random: Random): number;
  jumpMs(random: Random): number;
}

export interface FaultOptions {
  readonly nodes: readonly string[];
  readonly atMs: number;
  readonly forMs: number;
  readonly strength: Strength;
  readonly versions: readonly number[];
  /** Chooses the target of a fault of one node. */
  victim(): Target;
}

export const someNodes = (random: Random, nodes: readonly string[], count: number): Target[] =>
  random
    .shuffle([...nodes])
    .slice(0, count)
    .sort();

/** Either nobody hears `node`, or it hears nobody. */
export function oneWay(random: Random, node: Target): PartitionShape {
  const outward = random.below(2) === 0;
  return { shape: 'one-way', from: [outward ? node : 'all'], to: [outward ? 'all' : node] };
}

function anyShape(random: Random, nodes: readonly string[], victim: () => Target): PartitionShape {
  const { length } = nodes;
  switch (random.below(6)) {
    case 0:
      return { shape: 'isolate', node: victim() };
    case 1: {
      const group = someNodes(random, nodes, random.between(1, length - 1));
      return { shape: 'groups', groups: [group] };
    }
    case 2: {
      const all = someNodes(random, nodes, length);
      const cut = random.between(1, length - 1);
      return { shape: 'groups', groups: [all.slice(0, cut), all.slice(cut, cut + 1)] };
    }
    case 3: {
      const from = someNodes(random, nodes, random.between(1, length - 1));
      const others = someNodes(random, nodes, length).filter((name) => !from.includes(name));
      return { shape: 'one-way', from, to: others };
    }
    case 4:
      return length < 4 ? { shape: 'isolate', node: victim() } : { shape: 'bridge', bridge: victim() };
    default:
      return length < 4 ? { shape: 'one-way', from: [victim()], to: ['all'] } : { shape: 'ring' };
  }
}

export function drawFault(random: Random, kind: FaultKind, options: FaultOptions): Fault {
  const { nodes, atMs, forMs, strength, versions, victim } = options;
  const node = victim();
  switch (kind) {
    case 'partition':
      return { fault: kind, ...anyShape(random, nodes, victim), atMs, forMs };
    case 'loss':
      return { fault: kind, rate: random.pick(strength.lossRates), atMs, forMs };
    case 'delay':
      return { fault: kind, ...strength.delay(random), atMs, forMs };
    case 'duplicate':
      return { fault: kind, rate: random.pick([0.1, 0.5]), atMs, forMs };
    case 'reorder':
      return { fault: kind, rate: random.pick([0.1, 0.5, 1]), atMs, forMs };
    case 'bandwidth':
      return { fault: kind, bytesPerSecond: random.pick([5_000, 50_000]), atMs, forMs };
    case 'half-open':
      return { fault: kind, atMs, forMs };
    case 'slow-close':
      return { fault: kind, closeMs: random.pick([500, 3000]), atMs, forMs };
    case 'reset':
      return { fault: kind, atMs };
    case 'restart':
      return { fault: kind, node, atMs };
    case 'slow-disk':
      return { fault: kind, node, syncMs: strength.syncMs(random), atMs, forMs };
    case 'clock-jump':
      return { fault: kind, node, byMs: strength.jumpMs(random), atMs };
    case 'clock-drift':
      return { fault: kind, node, ppm: random.between(-200_000, 200_000), atMs, forMs };
    case 'version':
      return { fault: kind, node, version: random.pick(versions), atMs };
    case 'adversary':
      return { fault: kind, node, behaviour: random.pick(['drop', 'delay', 'mutate', 'equivocate', 'replay']), atMs, forMs };
    case 'kill':
    case 'pause':
    case 'disk-loss':
    case 'torn-write':
    case 'power-loss':
    case 'disk-full':
      return { fault: kind, node, atMs, forMs };
    case 'action':
      throw new LightconeError('LC_FAULT_UNSUPPORTED', 'what an operator can do to a node is not drawn: name it in a schedule', { kind });
  }
}
