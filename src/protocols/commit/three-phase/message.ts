/** The messages, records and settings of three-phase commit. */
import { type Schema, schema } from '../../../base/core/index.ts';
import { type CommitConfig, defaultCommitConfig } from '../config.ts';
import {
  type CommitRecord,
  recordVariants,
  type Site,
  siteList,
  type TransactionId,
  transactionId,
  type Write,
  writeList,
} from '../transaction.ts';

/** `unknown`: the site has never voted. `coordinating`: it is the coordinator, is running, and will decide. */
export type SiteState = 'unknown' | 'uncertain' | 'precommitted' | 'committed' | 'aborted' | 'coordinating';

export type ThreePhaseMessage =
  /** Phase one: can you commit? `sites` are all participants. */
  | { readonly type: 'prepare'; readonly tx: TransactionId; readonly sites: readonly Site[]; readonly writes: readonly Write[] }
  | { readonly type: 'vote'; readonly tx: TransactionId; readonly yes: boolean }
  /** Phase two: all participants have voted yes. From the coordinator, or from the site that has taken over. */
  | { readonly type: 'precommit'; readonly tx: TransactionId }
  | { readonly type: 'ack'; readonly tx: TransactionId }
  /** Phase three: the decision. */
  | { readonly type: 'decision'; readonly tx: TransactionId; readonly commit: boolean }
  /** Termination: a site asks the others for their states. */
  | { readonly type: 'inquire'; readonly tx: TransactionId; readonly sites: readonly Site[] }
  /**
   * The answer to `inquire`. `recovered`: the site has been down since the transaction began, so others may have
   * continued without it.
   */
  | { readonly type: 'state'; readonly tx: TransactionId; readonly state: SiteState; readonly recovered: boolean };

export type PrecommittedRecord = { readonly type: 'precommitted'; readonly tx: TransactionId };
export type ThreePhaseRecord = CommitRecord | PrecommittedRecord;

export interface ThreePhaseConfig extends CommitConfig {
  /**
   * The number of reminders, each after `retryUs`, after which a silent site counts as failed. A message must get there
   * and back, through two disks, within `patience - 1` of them. The protocol is safe only under this condition.
   */
  readonly patience: number;
}

/** The default settings. A participant that restarts must still find a site that remembers the transaction. */
export const defaultThreePhaseConfig: ThreePhaseConfig = { ...defaultCommitConfig, retryUs: 100_000, patience: 6, remember: 100_000 };

const { bool, struct, union, oneOf } = schema;
const tx = transactionId;

export const threePhaseMessages: Schema<ThreePhaseMessage> = union<ThreePhaseMessage>({
  prepare: struct({ tx, sites: siteList, writes: writeList }),
  vote: struct({ tx, yes: bool }),
  precommit: struct({ tx }),
  ack: struct({ tx }),
  decision: struct({ tx, commit: bool }),
  inquire: struct({ tx, sites: siteList }),
  state: struct({ tx, state: oneOf('unknown', 'uncertain', 'precommitted', 'committed', 'aborted', 'coordinating'), recovered: bool }),
});

export const threePhaseRecords: Schema<ThreePhaseRecord> = union<ThreePhaseRecord>({ ...recordVariants, precommitted: struct({ tx }) });
