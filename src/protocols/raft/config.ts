/** The settings of a Raft node. All nodes of a group should have the same time-outs. */
import { LightconeError } from '../../base/core/index.ts';
import type { Configuration } from './confchange.ts';

export interface RaftConfig {
  /**
   * The protocol version that this node speaks. Version 1 has no pre-vote, no election priority and no witnesses.
   * Version 2 has all of them.
   */
  readonly version: 1 | 2;
  /**
   * A follower that has not heard from a leader for this long starts an election. The real time-out is random, 1 to 2
   * times as long.
   */
  readonly electionTimeoutUs: number;
  readonly heartbeatUs: number;
  /** The number of different random time-outs. A small number keeps exploration small; a large number avoids split votes. */
  readonly electionSlots: number;
  /** A node asks for pre-votes before it starts an election, without raising the term (thesis 9.6). */
  readonly preVote: boolean;
  /**
   * With every heartbeat, a candidate asks again the voters that have not answered (Raft 5.5). If false, it asks once in
   * each election.
   */
  readonly retryVotes: boolean;
  /**
   * A leader steps down if it does not hear from a quorum, or if its disk hangs while a quorum's do not. A node that hears from a
   * leader ignores candidates (thesis 6.2, 4.2.3).
   */
  readonly checkQuorum: boolean;
  /**
   * `index`: the leader confirms its leadership by a round of heartbeats for each read (thesis 6.4). `lease`: the leader
   * relies on clocks while its lease lasts.
   */
  readonly readMode: 'index' | 'lease';
  /** The length of a lease, in percent of the election time-out. The rest is the margin for clock drift. */
  readonly leasePercent: number;
  /** The maximum number of reads that wait for a confirmation of leadership. */
  readonly maxPendingReads: number;
  /** Reads that arrive during a round of heartbeats share the next round. */
  readonly batchReads: boolean;
  /** The maximum size of the entries in one append message, in bytes. A message always holds at least one entry. */
  readonly maxMessageBytes: number;
  /** The maximum number of unacknowledged append messages to one follower. */
  readonly maxInflightMessages: number;
  /** The maximum size of the unacknowledged entries to one follower, in bytes. 0: no limit. */
  readonly maxInflightBytes: number;
  /** The maximum size of the uncommitted entries in the leader's log, in bytes. Beyond it the leader refuses proposals. */
  readonly maxUncommittedBytes: number;
  /**
   * The maximum number of writes that storage has received and not yet made durable. Further writes wait and are
   * combined into one (group commit).
   */
  readonly maxInflightPersists: number;
  /** A follower forwards proposals to the leader. If false, it refuses them and names the leader. */
  readonly forwardProposals: boolean;
  /** Refuse membership changes that are impossible in the current configuration. */
  readonly validateChanges: boolean;
  /** A leader that is removed or becomes a learner steps down. */
  readonly stepDownOnRemoval: boolean;
  /** The number of entries kept behind a snapshot, for followers that are slightly behind. */
  readonly retainedEntries: number;
  /** A witness compacts its log when the log has more entries than this. */
  readonly witnessLogEntries: number;
  /**
   * The election priority, 0 to 3. A node waits (3 - priority) election time-outs longer before it starts an election.
   * Preferred nodes therefore usually lead, but any node can.
   */
  readonly priority: number;
  /** The first configuration of the group. Absent: all peers vote. */
  readonly initial?: Configuration;
}

export const defaultRaftConfig: RaftConfig = {
  version: 2,
  electionTimeoutUs: 300_000,
  heartbeatUs: 50_000,
  electionSlots: 64,
  preVote: true,
  retryVotes: true,
  checkQuorum: true,
  readMode: 'index',
  leasePercent: 80,
  maxPendingReads: 4096,
  batchReads: true,
  maxMessageBytes: 1_048_576,
  maxInflightMessages: 8,
  maxInflightBytes: 8_388_608,
  maxUncommittedBytes: 67_108_864,
  maxInflightPersists: 1,
  forwardProposals: false,
  validateChanges: true,
  stepDownOnRemoval: true,
  retainedEntries: 0,
  witnessLogEntries: 4096,
  priority: 3,
};

/** Throws LC_USAGE with the invalid value. */
export function checkConfig(config: RaftConfig): void {
  const refuse = (why: string): never => {
    throw new LightconeError('LC_USAGE', `Raft cannot run with ${why}.`);
  };
  const { heartbeatUs, electionTimeoutUs, electionSlots, maxInflightMessages, maxInflightPersists, priority } = config;
  if (!(heartbeatUs > 0)) refuse(`a heartbeat of ${heartbeatUs} us: it must be positive`);
  if (!(electionTimeoutUs > heartbeatUs))
    refuse(`an election timeout of ${electionTimeoutUs} us: it must exceed the heartbeat of ${heartbeatUs} us`);
  if (!(electionSlots >= 1)) refuse(`${electionSlots} election slots: it needs at least one`);
  if (!(maxInflightMessages >= 1)) refuse(`${maxInflightMessages} messages in flight: it needs at least one`);
  if (!(maxInflightPersists >= 1)) refuse(`${maxInflightPersists} writes in flight: it needs at least one`);
  if (config.maxInflightBytes !== 0 && config.maxInflightBytes < config.maxMessageBytes)
    refuse(`${config.maxInflightBytes} bytes in flight: one message may have ${config.maxMessageBytes}`);
  if (config.readMode === 'lease' && !config.checkQuorum) refuse('lease reads but without check-quorum: nothing protects the lease');
  if (!(priority >= 0 && priority <= 3)) refuse(`priority ${priority}: it is 0 to 3`);
}
