/** Draws single faults for the services of a program. Databases and hosts are cut off from services, but never stopped. */
import type { Random } from '../../core/index.ts';
import type { FaultAction, FaultKind } from '../../scenario/index.ts';
import { LOSE_ANSWER } from '../network/stubbed-host.ts';

/** The names of a program's nodes. */
export interface FaultTargets {
  readonly services: readonly string[];
  readonly databases: readonly string[];
  readonly hosts: readonly string[];
}

/** From a hiccup to more than the 30 seconds for which queues commonly lock a job. */
const DURATIONS_MS = [30, 300, 1500, 3000, 8000, 8000, 40_000];
const DOWNTIMES_MS = [20, 200, 2000];

function drawAction(random: Random, kind: FaultKind, { services, databases, hosts }: FaultTargets): FaultAction {
  const node = random.pick(services);
  const others = [...services.filter((name) => name !== node), ...databases, ...hosts];
  // A service that is alone has only the links to its clients.
  const links = others.length === 0 ? {} : { links: [`${node}->*`, `*->${node}`] };
  switch (kind) {
    case 'partition': {
      if (others.length === 0 || random.below(2) === 0) return { fault: kind, shape: 'isolate', node };
      const other = random.pick(others);
      return { fault: kind, shape: 'one-way', ...(random.below(3) === 0 ? { from: [node], to: [other] } : { from: [other], to: [node] }) };
    }
    case 'loss':
      if (hosts.length > 0 && random.below(3) > 0) return { fault: 'action', node: random.pick(hosts), name: LOSE_ANSWER };
      return { fault: kind, rate: random.pick([0.05, 0.3]), ...links };
    case 'duplicate':
    case 'reorder':
      return { fault: kind, rate: 0.3, ...links };
    case 'delay':
      return { fault: kind, minMs: 5, maxMs: random.pick([50, 300, 1500]), ...links };
    case 'slow-disk':
      return { fault: kind, node, syncMs: random.pick([50, 1000]) };
    default:
      return { fault: kind as 'kill', node };
  }
}

/** A fault of one of `kinds`, and how long it lasts. Null: it has no end. */
export function drawFault(
  random: Random,
  kinds: readonly FaultKind[],
  targets: FaultTargets,
): { readonly action: FaultAction; readonly forMs: number | null } {
  const action = drawAction(random, random.pick(kinds), targets);
  if (action.fault === 'action' || action.fault === 'restart') return { action, forMs: null };
  const crashes = action.fault === 'kill' || action.fault === 'power-loss' || action.fault === 'disk-loss';
  return { action, forMs: random.pick(crashes ? DOWNTIMES_MS : DURATIONS_MS) };
}
