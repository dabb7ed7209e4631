/** The settings of a node of two-phase commit. */
import type { NodeId } from '../../base/core/index.ts';
import type { Site } from './transaction.ts';

export interface CommitConfig {
  /** The interval between reminders: to participants that have not answered, and to other sites when in doubt. */
  readonly retryUs: number;
  /** The number of reminders to vote before the coordinator gives up and aborts. */
  readonly voteRetries: number;
  /** The number of decided transactions that a site remembers in each role. */
  readonly remember: number;
  /** The number of records between two snapshots of the log. 0: no snapshots. */
  readonly snapshotEvery: number;
  /** A participant in doubt asks the other participants too, not only the coordinator. */
  readonly cooperative: boolean;
  /**
   * `free`: a participant votes yes unless a key is locked. `choose`: it may also vote no, as the host chooses
   * (explorer, fault tests).
   */
  readonly votes: 'free' | 'choose';
  /**
   * The answer of a coordinator about a transaction that it does not know. It determines which records need not be
   * written or acknowledged (Mohan, Lindsay, Obermarck 1986, 3). `nothing`: the basic protocol, in which all are.
   */
  readonly presumption: 'nothing' | 'abort' | 'commit';
}

export const defaultCommitConfig: CommitConfig = {
  retryUs: 200_000,
  voteRetries: 5,
  remember: 1000,
  snapshotEvery: 1000,
  cooperative: true,
  votes: 'free',
  presumption: 'abort',
};

/** Two-phase commit between groups. `groups` holds the nodes of each site. */
export interface GroupCommitConfig extends CommitConfig {
  readonly groups: readonly { readonly site: Site; readonly nodes: readonly NodeId[] }[];
}
