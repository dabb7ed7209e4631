/** The settings of a simulated Multi-Paxos, with times in milliseconds. Missing settings have the defaults of Paxos. */
import type { LogSettings } from '../../../base/ordering/verify/index.ts';
import { settingsOf } from '../../../simulator/index.ts';
import { defaultPaxosConfig } from '../index.ts';

/** The settings and their values. Missing ones have the defaults of Paxos. */
export interface PaxosSettings extends LogSettings {
  /** One round of the election. */
  readonly electionTimeoutMs: number;
  /** The difference between a majority and the quorums of phase 2. The quorums of phase 1 are larger accordingly. */
  readonly smallerPhase2: number;
  readonly readMode: 'index' | 'log';
  readonly trim: 'any' | 'quorum' | 'all';
  /** The number of servers that are no members at first. They are the last ones, and at least three members remain. */
  readonly outsiders: number;
}

export const defaultPaxosSettings: PaxosSettings = {
  electionTimeoutMs: 300,
  heartbeatMs: 50,
  smallerPhase2: 0,
  readMode: 'index',
  batchReads: true,
  maxInflightMessages: defaultPaxosConfig.maxInflightMessages,
  maxInflightPersists: defaultPaxosConfig.maxInflightPersists,
  maxMessageBytes: defaultPaxosConfig.maxMessageBytes,
  maxUncommittedBytes: defaultPaxosConfig.maxUncommittedBytes,
  forwardProposals: false,
  trim: 'any',
  retainedEntries: 0,
  snapshotEvery: 1000,
  maxSessions: 1000,
  outsiders: 0,
  attemptMs: 400,
  triesEach: 1,
  giveUpMs: 2000,
  backoffMs: 30,
};

/** @throws LC_USAGE naming a setting that Paxos does not have or that has another type */
export const paxosSettings = settingsOf('Paxos', defaultPaxosSettings);
