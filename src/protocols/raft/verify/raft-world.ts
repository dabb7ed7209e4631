/**
 * A small world of Raft, or of a mutant, for the explorer. Its settings keep the number of states small and the paths to
 * bugs short.
 */
import { checkFields, guardedFields, type OptionFields } from '../../../base/core/index.ts';
import type { AnyNode, ExploreProtocolOptions, WorldOptions } from '../../../simulator/index.ts';
import { defaultRaftConfig, messageSchema, Raft, type RaftConfig, raftProtocol, recordSchema } from '../index.ts';
import type { RaftClass } from './mutants/mutant.ts';

/** One random time-out and no pre-vote. Time is abstract here, so both would only multiply the states. */
export const exploredRaftConfig: RaftConfig = { ...defaultRaftConfig, electionSlots: 1, preVote: false, checkQuorum: false };

const CONFIG_FIELDS: OptionFields<RaftConfig> = { ...guardedFields(defaultRaftConfig), initial: 'refuse' };

/** A group of `count` nodes. One client asks each node for one write. */
export function raftWorld(count: number, raft: RaftClass = Raft, config: Partial<RaftConfig> = {}): Omit<ExploreProtocolOptions, 'seed'> {
  checkFields('raftWorld', config, CONFIG_FIELDS);
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const full = { ...exploredRaftConfig, ...config };
  return {
    name: `raft, ${count} nodes`,
    protocol: { message: messageSchema, record: recordSchema, timers: raftProtocol.timers } as unknown as WorldOptions['protocol'],
    create: (id, peers) => new raft(id, peers, full) as unknown as AnyNode,
    nodes,
    inputs: nodes.map((node) => ({ node, from: count + 1, request: { id: node, session: 0, op: `w${node}`, mode: 'write' } })),
  };
}
