/** The faults that a scenario by hand asks for. */

import { LightconeError, Random } from '../../../base/core/index.ts';
import { defineScenario, type Fault, type FaultAction, resolveFault, targetResolver } from '../../../verdicts/scenario/index.ts';
import { checkedFaults, isGeneralFault, type ProgramFault, programFaults } from '../../definition/index.ts';
import type { FaultTargets } from '../faults/fault-kind.ts';
import { LOSE_ANSWER } from '../faults/incident.ts';
import { CALENDAR, edgesOfProgram, meetEdge } from '../faults/kinds/calendar.ts';
import type { Edge } from '../faults/kinds/calendar-edges.ts';
import { definitionOf, effects, isPossible } from '../faults/kinds.ts';

/** Scenarios last from milliseconds to minutes. */
const LATEST_EDGES_MS = [50, 500, 5000];

/** The kinds of `faults` that can be drawn. Throws LC_USAGE if the list has only others. */
export function checkedScenarioFaults(faults: unknown, targets: FaultTargets): readonly ProgramFault[] {
  const asked = checkedFaults(faults, 'simulateProgram');
  // A scenario sends its own requests, from its own start.
  const possible = asked.filter((kind) => isPossible(kind, targets) && (definitionOf(kind).draw !== null || kind === CALENDAR));
  if (possible.length > 0 || asked.length === 0) return possible;
  throw new LightconeError('LC_USAGE', `simulateProgram: none of the \`faults\` (${asked.join(', ')}) can happen in this scenario`);
}

/** The fault with which a scenario under `calendar` begins. The seeds go through the edges. */
export function edgeOfScenario(seed: number, targets: FaultTargets): Fault {
  const [edges, random] = [edgesOfProgram(targets), new Random(seed, 'edge')];
  const edge = edges[(seed + edges.length - 1) % edges.length] as Edge;
  return meetEdge(targets.services[0] as string, edge, random.between(1, random.pick(LATEST_EDGES_MS)));
}

/** What the simulator has to begin for `sim.begin(fault)`. Throws LC_USAGE. */
export function faultsOfScenario(fault: FaultAction, targets: FaultTargets): readonly FaultAction[] {
  const { services, databases, hosts } = targets;
  const refuse = (what: string): never => {
    throw new LightconeError('LC_USAGE', what, { fault });
  };
  const nodes = [...services, ...databases, ...hosts];
  const effect = fault.fault === 'action' ? effects.get(fault.name) : undefined;
  if (fault.fault === 'action' && effect?.resolveInScenario !== undefined) return effect.resolveInScenario(fault, targets, refuse);
  // The rules of scenarios name a node that does not exist, and a value out of range.
  if (isGeneralFault(fault.fault) || ['reset', 'half-open', 'action'].includes(fault.fault))
    defineScenario({
      name: 'sim.begin',
      target: 'program',
      nodes,
      faults: [{ ...fault, atMs: 0 }],
      workload: { kind: 'kv', clients: 1, operations: 1 },
    });
  if (fault.fault === 'reset' || fault.fault === 'half-open') {
    const name = fault.fault;
    if (fault.links === undefined) return services.map((node) => ({ fault: 'action', name, node }));
    const [resolved] = resolveFault({ ...fault, atMs: 0 }, nodes, targetResolver(nodes, null));
    const pairs = (resolved !== undefined && 'links' in resolved ? (resolved.links ?? []) : []).map((link) => link.split('->'));
    // A connection belongs to the instance that has opened it, which may be at either end of a link.
    return pairs
      .flatMap((pair) => [pair, pair.toReversed()])
      .flatMap(([node = '', peer = '']) => (services.includes(node) ? [{ fault: 'action', name, node, options: { peer } }] : []));
  }
  if (isGeneralFault(fault.fault)) return [fault];
  if (fault.fault !== 'action')
    return refuse(`${fault.fault} cannot be done to a program; there are: ${programFaults.join(', ')}, reset, half-open`);
  const { name, node } = fault;
  if (name === LOSE_ANSWER) return [fault];
  if (effect === undefined)
    return refuse(`there is no action ${JSON.stringify(name)}; there are: ${[LOSE_ANSWER, ...effects.keys()].join(', ')}`);
  const possible = effect.nodes(targets);
  return possible.includes(node)
    ? [fault]
    : refuse(`${name} cannot be done to ${JSON.stringify(node)}, only to: ${possible.join(', ') || 'a real database'}`);
}
