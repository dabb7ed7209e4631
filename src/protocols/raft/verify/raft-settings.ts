/** The settings of a simulated Raft, with times in milliseconds. Missing settings have the defaults of Raft. */
import type { LogSettings } from '../../../base/ordering/verify/index.ts';
import { settingsOf } from '../../../simulator/index.ts';
import { defaultRaftConfig } from '../index.ts';

/** The settings and their values. Missing ones have the defaults of Raft. */
export interface RaftSettings extends LogSettings {
  readonly electionTimeoutMs: number;
  readonly electionSlots: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  readonly readMode: 'index' | 'lease';
  /**
   * At first the last `spares` servers are no members. The `learners` before them do not vote, and the `witnesses`
   * before those store no data.
   */
  readonly spares: number;
  readonly learners: number;
  readonly witnesses: number;
  /** Lower priorities for higher ids. */
  readonly priorities: boolean;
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
