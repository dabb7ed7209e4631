/** The settings of a simulated Raft, with times in milliseconds. Missing settings have the defaults of Raft. */
import { settingsOf } from '../../../simulator/index.ts';
import { defaultRaftConfig } from '../index.ts';

/** The settings and their values. Missing ones have the defaults of Raft. */
export interface RaftSettings {
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  readonly electionSlots: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly readMode: 'index' | 'lease';
  readonly batchReads: boolean;
  readonly maxInflightMessages: number;
  readonly maxInflightPersists: number;
  readonly maxMessageBytes: number;
  readonly maxUncommittedBytes: number;
  readonly forwardProposals: boolean;
  readonly retainedEntries: number;
  readonly snapshotEvery: number;
  /** The maximum number of sessions that a server remembers. The one that was idle longest is removed first. */
  readonly maxSessions: number;
  /**
   * At first the last `spares` servers are no members. The `learners` before them do not vote, and the `witnesses`
   * before those store no data.
   */
  readonly spares: number;
  readonly learners: number;
  readonly witnesses: number;
  /** Lower priorities for higher ids. */
  readonly priorities: boolean;
  readonly attemptMs: number;
  /** The number of attempts of a client at a server that does not answer. */
  readonly triesEach: number;
  readonly giveUpMs: number;
  readonly backoffMs: number;
}

export const defaultRaftSettings: RaftSettings = {
  electionTimeoutMs: 300,
  heartbeatMs: 50,
  electionSlots: defaultRaftConfig.electionSlots,
  preVote: true,
  checkQuorum: true,
  readMode: 'index',
  batchReads: true,
  maxInflightMessages: defaultRaftConfig.maxInflightMessages,
  maxInflightPersists: defaultRaftConfig.maxInflightPersists,
  maxMessageBytes: defaultRaftConfig.maxMessageBytes,
  maxUncommittedBytes: defaultRaftConfig.maxUncommittedBytes,
  forwardProposals: false,
  retainedEntries: 0,
  snapshotEvery: 1000,
  maxSessions: 1000,
  spares: 0,
  learners: 0,
  witnesses: 0,
  priorities: false,
  attemptMs: 400,
  triesEach: 1,
  giveUpMs: 2000,
  backoffMs: 30,
};

/** @throws LC_USAGE naming a setting that Raft does not have or that has another type */
export const raftSettings = settingsOf('Raft', defaultRaftSettings);
