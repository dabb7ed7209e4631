/** Draws single faults for the services of a program, without their times. */
import type { Random } from '../../core/index.ts';
import type { FaultAction, FaultKind } from '../../scenario/index.ts';
import type { ClusterLayout } from '../databases/replicas/layout.ts';
import { type Effect, effects, kindOfEffect, LOSE_ANSWER } from './incident.ts';
import { isGeneralFault, type ProgramFault } from './kinds.ts';
import { drawReplicaFault, isReplicaFault } from './replica-faults.ts';

/** The names of a program's nodes. */
export interface FaultTargets {
  readonly services: readonly string[];
  readonly databases: readonly string[];
  /** Those that are no stand-ins. Only these are stopped, and end connections. */
  readonly realDatabases: readonly string[];
  readonly hosts: readonly string[];
  readonly clusters: readonly ClusterLayout[];
}

export interface DrawnFault {
  readonly action: FaultAction;
  /** Null: it has no end. */
  readonly forMs: number | null;
}

/** From a hiccup to more than the 30 seconds for which queues commonly lock a job. */
const DURATIONS_MS = [30, 300, 1500, 3000, 8000, 8000, 40_000];
const DOWNTIMES_MS = [20, 200, 2000];

/** The longest outlasts the 15 minutes after which Linux gives a connection up. */
export const OUTAGES_MS = [330_000, 90_000, 1_000_000];
const DATABASE_DOWNTIMES_MS = [500, 3000, 15_000, 45_000];

const INCIDENTS_MS: { readonly [effect in Effect]?: readonly number[] } = {
  'half-open': [8000, 40_000, 130_000],
  flap: [200, 3000, 15_000, 45_000],
  hold: [10, 30, 300, 1500, 8000, 40_000],
  pause: DURATIONS_MS,
  isolate: DURATIONS_MS,
  kill: DOWNTIMES_MS,
  'crash-loop': DOWNTIMES_MS,
  'start-together': DOWNTIMES_MS,
  'database-restart': DATABASE_DOWNTIMES_MS,
  'database-crash': DATABASE_DOWNTIMES_MS,
  'database-outage': OUTAGES_MS,
  'network-outage': OUTAGES_MS,
};

/** How long an effect lasts. Null: it takes only a moment. */
export function drawIncidentMs(random: Random, effect: Effect): number | null {
  const durations = INCIDENTS_MS[effect];
  return durations === undefined ? null : random.pick(durations);
}

/** Whether the program has what a fault of this kind needs. */
export function isPossible(kind: ProgramFault, { services, databases, realDatabases, hosts, clusters }: FaultTargets): boolean {
  if (isReplicaFault(kind)) return clusters.length > 0;
  if (kind === 'terminate' || kind === 'database-restart' || kind === 'database-crash') return realDatabases.length > 0;
  if (kind === 'start-together') return services.length > 1;
  return !['half-open', 'outage', 'crash-loop'].includes(kind) || services.length + databases.length + hosts.length > 1;
}

function drawIncident(random: Random, kind: ProgramFault, { services, databases, realDatabases, hosts }: FaultTargets): DrawnFault {
  const possible = effects.filter(
    (effect) => kindOfEffect[effect] === kind && effect !== 'truncate' && (effect !== 'database-outage' || realDatabases.length > 0),
  );
  const name = random.pick(possible);
  const nodes = name.startsWith('database-') ? realDatabases : name === 'network-outage' ? [...services, ...databases, ...hosts] : services;
  return { action: { fault: 'action', name, node: random.pick(nodes) }, forMs: drawIncidentMs(random, name) };
}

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

/** A fault of one of `kinds`. */
export function drawFault(random: Random, kinds: readonly ProgramFault[], targets: FaultTargets): DrawnFault {
  const kind = random.pick(kinds);
  if (isReplicaFault(kind)) return drawReplicaFault(random, kind, random.pick(targets.clusters)) as DrawnFault;
  if (!isGeneralFault(kind)) return drawIncident(random, kind, targets);
  const action = drawAction(random, kind, targets);
  if (action.fault === 'action' || action.fault === 'restart') return { action, forMs: null };
  const crashes = action.fault === 'kill' || action.fault === 'power-loss' || action.fault === 'disk-loss';
  return { action, forMs: random.pick(crashes ? DOWNTIMES_MS : DURATIONS_MS) };
}
