/** The faults of the links of an instance. The simulator carries them out itself, unless they are aimed. */
import type { Random } from '../../../../base/core/index.ts';
import type { FaultAction } from '../../../../verdicts/scenario/index.ts';
import { type EffectContext, type Hit, hitOn } from '../effect-context.ts';
import type { FaultKindDefinition, FaultTargets } from '../fault-kind.ts';
import { durationOf, type Incident, LOSE_ANSWER } from '../incident.ts';
import { allNodes, always, hasPeers, instances, isAfterOpening } from './conditions.ts';
import { selectConnections } from './connections.ts';
import { DURATIONS_MS, generalKind } from './machines.ts';
import { delays } from './themes.ts';

/** A service that is alone has only the links to its clients. */
const linksOf = (node: string, targets: FaultTargets): { readonly links?: readonly string[] } =>
  hasPeers(targets) ? { links: [`${node}->*`, `*->${node}`] } : {};

function drawPartition(node: string, random: Random, targets: FaultTargets): FaultAction {
  const others = allNodes(targets).filter((name) => name !== node);
  if (others.length === 0 || random.below(2) === 0) return { fault: 'partition', shape: 'isolate', node };
  const other = random.pick(others);
  const direction = random.below(3) === 0 ? { from: [node], to: [other] } : { from: [other], to: [node] };
  return { fault: 'partition', shape: 'one-way', ...direction };
}

function drawLoss(node: string, random: Random, targets: FaultTargets): FaultAction {
  const { hosts } = targets;
  if (hosts.length > 0 && random.below(3) > 0) return { fault: 'action', node: random.pick(hosts), name: LOSE_ANSWER };
  return { fault: 'loss', rate: random.pick([0.05, 0.3]), ...linksOf(node, targets) };
}

function drawDelay(node: string, random: Random, targets: FaultTargets): FaultAction {
  return { fault: 'delay', minMs: 5, maxMs: random.pick([50, 300, 1500]), ...linksOf(node, targets) };
}

export function cutOff(context: EffectContext, incident: Incident, node: string): Hit {
  context.last(incident, incident.forMs, context.controls.begin({ fault: 'partition', shape: 'isolate', node }));
  return hitOn(node, `is cut off${durationOf(incident)}`);
}

export const partition: FaultKindDefinition = {
  ...generalKind(drawPartition, DURATIONS_MS),
  effects: {
    isolate: {
      words: '{node} is cut off',
      nodes: instances,
      aim: { theme: delays, moments: ['before', 'after'], fits: isAfterOpening },
      durationsMs: DURATIONS_MS,
      begin(context, incident, { id, route }) {
        route?.dropHeld();
        return cutOff(context, incident, context.nameOf(id));
      },
    },
  },
};

export const delay: FaultKindDefinition = {
  ...generalKind(drawDelay, DURATIONS_MS),
  effects: {
    hold: {
      words: '{connections} delayed',
      nodes: instances,
      aim: { theme: delays, moments: ['after', 'before'], fits: always },
      durationsMs: [10, 30, 300, 1500, 8000, 40_000],
      begin(context, incident, target) {
        const connections = selectConnections(context, incident, target);
        if (connections === null) return null;
        for (const route of connections.routes) route.hold();
        context.last(incident, incident.forMs, () => connections.onEach((route) => route.release()));
        return `${connections.which} delayed${durationOf(incident)}`;
      },
    },
  },
};

export const loss: FaultKindDefinition = generalKind(drawLoss, DURATIONS_MS);
export const duplicate = generalKind((node, _, targets) => ({ fault: 'duplicate', rate: 0.3, ...linksOf(node, targets) }), DURATIONS_MS);
export const reorder = generalKind((node, _, targets) => ({ fault: 'reorder', rate: 0.3, ...linksOf(node, targets) }), DURATIONS_MS);
