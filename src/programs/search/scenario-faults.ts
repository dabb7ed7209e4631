/** The faults that a scenario by hand asks for. */
import { LightconeError } from '../../core/index.ts';
import { defineScenario, type FaultAction, resolveFault, targetResolver } from '../../scenario/index.ts';
import { checkedFaults } from '../definition/faults.ts';
import { type FaultTargets, isPossible } from '../faults/drawn-faults.ts';
import { type Effect, effects, kindOfEffect, LOSE_ANSWER } from '../faults/incident.ts';
import { isGeneralFault, type ProgramFault, programFaults } from '../faults/kinds.ts';
import { isReplicaFault } from '../faults/replica-faults.ts';

/** A scenario sends its own requests, from its own start. */
const NEED_OPERATIONS: readonly ProgramFault[] = ['burst', 'first-start'];

/** The kinds of `faults` that can be drawn. Throws LC_USAGE if the list has only others. */
export function checkedScenarioFaults(faults: unknown, targets: FaultTargets): readonly ProgramFault[] {
  const asked = checkedFaults(faults, 'simulateProgram');
  const possible = asked.filter((kind) => isPossible(kind, targets) && !NEED_OPERATIONS.includes(kind));
  if (possible.length > 0 || asked.length === 0) return possible;
  throw new LightconeError('LC_USAGE', `simulateProgram: none of the \`faults\` (${asked.join(', ')}) can happen in this scenario`);
}

type Action = Extract<FaultAction, { readonly fault: 'action' }>;

const FAILOVER_OPTIONS: { readonly [name: string]: (value: unknown) => boolean } = {
  detectMs: (value) => Number.isFinite(value) && (value as number) >= 0,
  endpointMs: (value) => Number.isFinite(value) && (value as number) >= 0,
  rejoinMs: (value) => Number.isFinite(value) && (value as number) >= 0,
  crash: (value) => value === 'silent',
};

/** It names a database or one of its servers. The name of a database stands for all its replicas, or for its primary. */
function faultsOfReplicas(fault: Action, clusters: FaultTargets['clusters'], refuse: (what: string) => never): readonly FaultAction[] {
  const { name, node, options = {} } = fault;
  const possible = clusters.filter(({ database }) => name !== 'replay-lag' || database === 'postgres');
  const cluster = possible.find(({ database, members }) => database === node || members.includes(node));
  const names = possible.flatMap(({ database, members }) => [database, ...members]).join(', ');
  if (cluster === undefined)
    return refuse(`${name} cannot be done to ${JSON.stringify(node)}, only to: ${names || 'a database with `replicas`'}`);
  const wrong = Object.entries(options).find(
    ([option, value]) => !Object.hasOwn(FAILOVER_OPTIONS, option) || !FAILOVER_OPTIONS[option]?.(value),
  );
  if (wrong !== undefined)
    refuse(
      `${name} cannot have ${wrong[0]}: ${JSON.stringify(wrong[1])}; a failover takes detectMs, endpointMs, rejoinMs and crash: 'silent'`,
    );
  if (node !== cluster.database) return [fault];
  return (name.endsWith('-lag') ? cluster.members : cluster.members.slice(0, 1)).map((member) => ({ ...fault, node: member }));
}

/** What the simulator has to begin for `sim.begin(fault)`. Throws LC_USAGE. */
export function faultsOfScenario(
  fault: FaultAction,
  { services, databases, realDatabases, hosts, clusters }: FaultTargets,
): readonly FaultAction[] {
  const refuse = (what: string): never => {
    throw new LightconeError('LC_USAGE', what, { fault });
  };
  const nodes = [...services, ...databases, ...hosts];
  if (fault.fault === 'action' && isReplicaFault(kindOfEffect[fault.name as Effect])) return faultsOfReplicas(fault, clusters, refuse);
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
  if (!effects.some((effect) => effect === name))
    return refuse(`there is no action ${JSON.stringify(name)}; there are: ${[LOSE_ANSWER, ...effects].join(', ')}`);
  const possible = name.startsWith('database-') ? realDatabases : name === 'network-outage' ? nodes : services;
  return possible.includes(node)
    ? [fault]
    : refuse(`${name} cannot be done to ${JSON.stringify(node)}, only to: ${possible.join(', ') || 'a real database'}`);
}
