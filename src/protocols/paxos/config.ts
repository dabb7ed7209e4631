/** The settings of a Multi-Paxos node. All nodes of a group should have the same time-outs. */
import { LightconeError } from '../../base/core/index.ts';
import { type Configuration, quorumProblem } from './configuration.ts';

export interface PaxosConfig {
  /**
   * The length of one round of heartbeats. A leader that is silent for a whole round counts as failed. It must be longer
   * than a round trip.
   */
  readonly electionTimeoutUs: number;
  /**
   * `connectivity`: heartbeats show which nodes hear from a quorum, and only these nodes start elections (Omni-Paxos,
   * 5). `time-out`: a node that has not heard from a leader for a round of random length starts an election. This is the
   * simple method; a partly connected group may not survive it.
   */
  readonly election: 'connectivity' | 'time-out';
  /** The number of different random time-outs. */
  readonly electionSlots: number;
  /** The interval at which unanswered messages are repeated. */
  readonly heartbeatUs: number;
  /** `index`: a quorum confirms the leader's ballot for each read. `log`: a read takes a slot, as a write does. */
  readonly readMode: 'index' | 'log';
  /** The maximum number of reads that wait for a confirmation. */
  readonly maxPendingReads: number;
  /** Reads that arrive during a confirmation share the next one. */
  readonly batchReads: boolean;
  /** The maximum size of the entries in one message, in bytes. A message always holds at least one entry. */
  readonly maxMessageBytes: number;
  /** The maximum number of unanswered accept messages to one acceptor. */
  readonly maxInflightMessages: number;
  /** The maximum size of proposals that are not yet chosen, in bytes. Beyond it the leader refuses proposals. */
  readonly maxUncommittedBytes: number;
  /**
   * The maximum number of writes that storage has received and not yet made durable. Further writes wait and are
   * combined into one (group commit).
   */
  readonly maxInflightPersists: number;
  /** A follower forwards proposals to the leader. If false, it refuses them and names the leader. */
  readonly forwardProposals: boolean;
  /**
   * The entries that a snapshot may remove. `any`: all entries that it covers. `quorum`, `all`: only those that a quorum
   * of the members, or all members, are known to have decided.
   */
  readonly trim: 'any' | 'quorum' | 'all';
  /** The number of entries kept behind a snapshot, for nodes that are slightly behind. */
  readonly retainedEntries: number;
  /**
   * The first configuration of the group. It is the same on every node, even on one that joins late. Absent: all peers,
   * with majority quorums.
   */
  readonly initial?: Configuration;
}

export const defaultPaxosConfig: PaxosConfig = {
  electionTimeoutUs: 300_000,
  election: 'connectivity',
  electionSlots: 64,
  heartbeatUs: 50_000,
  readMode: 'index',
  maxPendingReads: 4096,
  batchReads: true,
  maxMessageBytes: 1_048_576,
  maxInflightMessages: 8,
  maxUncommittedBytes: 67_108_864,
  maxInflightPersists: 1,
  forwardProposals: false,
  trim: 'any',
  retainedEntries: 0,
};

/** Throws LC_USAGE with the invalid value. */
export function checkConfig(config: PaxosConfig): void {
  const refuse = (why: string): never => {
    throw new LightconeError('LC_USAGE', `Paxos cannot run with ${why}.`);
  };
  const { heartbeatUs, electionTimeoutUs, maxInflightMessages, maxInflightPersists, initial } = config;
  if (!(heartbeatUs > 0)) refuse(`a heartbeat of ${heartbeatUs} us: it must be positive`);
  if (!(electionTimeoutUs > heartbeatUs))
    refuse(`an election timeout of ${electionTimeoutUs} us: it must exceed the heartbeat of ${heartbeatUs} us`);
  if (!(config.electionSlots >= 1)) refuse(`${config.electionSlots} election slots: it needs at least one`);
  if (!(maxInflightMessages >= 1)) refuse(`${maxInflightMessages} messages in flight: it needs at least one`);
  if (!(maxInflightPersists >= 1)) refuse(`${maxInflightPersists} writes in flight: it needs at least one`);
  const problem = initial === undefined ? null : quorumProblem(initial);
  if (problem !== null) refuse(problem);
}
