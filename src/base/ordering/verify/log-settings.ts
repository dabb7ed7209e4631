/** The settings that simulated Raft and Multi-Paxos have in common, with times in milliseconds. */

export interface LogSettings {
  readonly heartbeatMs: number;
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
  readonly attemptMs: number;
  /** The number of attempts of a client at a server that does not answer. */
  readonly triesEach: number;
  readonly giveUpMs: number;
  readonly backoffMs: number;
}
