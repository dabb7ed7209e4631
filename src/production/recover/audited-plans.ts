/** Clusters as input for `plan audit`. Servers do not know their places, so each gets a zone of its own. */
import type { PlanInput } from '../plan/index.ts';

const nodesOf = (count: number): PlanInput['nodes'] =>
  Array.from({ length: count }, (_, i) => ({ name: `server-${i + 1}`, region: 'somewhere', zone: `zone-${i + 1}` }));

export const primaryWithStandbys = (name: string, servers: number, synchronousStandbys: number, failsOver: boolean): PlanInput => ({
  plan: 1,
  name,
  postgres: { synchronousStandbys, failover: failsOver ? 'automatic' : 'manual' },
  nodes: nodesOf(servers),
});

export const raftGroup = (name: string, members: number): PlanInput => ({ plan: 1, name, protocol: 'raft', nodes: nodesOf(members) });
