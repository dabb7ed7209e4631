/**
 * A small world of Multi-Paxos, or of a mutant, for the explorer. Its settings keep the number of states small and the
 * paths to bugs short.
 */
import { checkFields, guardedFields, type OptionFields } from '../../../base/core/index.ts';
import type { AnyNode, ExploreProtocolOptions, WorldOptions } from '../../../simulator/index.ts';
import { defaultPaxosConfig, messageSchema, Paxos, type PaxosConfig, paxosProtocol, recordSchema } from '../index.ts';
import type { PaxosClass } from './mutants/mutant.ts';

/** Simple time-outs of one length. Time is abstract here, and heartbeats would only multiply the states. */
export const exploredPaxosConfig: PaxosConfig = { ...defaultPaxosConfig, election: 'time-out', electionSlots: 1 };

const CONFIG_FIELDS: OptionFields<PaxosConfig> = { ...guardedFields(defaultPaxosConfig), initial: 'refuse' };

/** A group of `count` nodes. One client asks each node for one write. */
export function paxosWorld(
  count: number,
  paxos: PaxosClass = Paxos,
  config: Partial<PaxosConfig> = {},
): Omit<ExploreProtocolOptions, 'seed'> {
  checkFields('paxosWorld', config, CONFIG_FIELDS);
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const full = { ...exploredPaxosConfig, ...config };
  return {
    name: `paxos, ${count} nodes`,
    protocol: { message: messageSchema, record: recordSchema, timers: paxosProtocol.timers } as unknown as WorldOptions['protocol'],
    create: (id, peers) => new paxos(id, peers, full) as unknown as AnyNode,
    nodes,
    inputs: nodes.map((node) => ({ node, from: count + 1, request: { id: node, session: 0, op: `w${node}`, mode: 'write' } })),
  };
}
