/** One look at one cluster: what its servers said, what was measured, and what is wrong. Metrics, alerts, pages and recordings are made from it. */
import type { ReplicationGraph } from '../graph/graph.ts';
import type { Finding } from '../graph/one-truth.ts';
import type { View } from './view.ts';

export interface Measure {
  /** Without the prefix `lightcone_`, in base units: `replication_lag_seconds`. */
  readonly name: string;
  readonly labels: { readonly [label: string]: string };
  readonly value: number;
}

export type TroubleKind =
  | 'stale-information'
  | 'split-brain'
  | 'agreement-fails'
  | 'contradiction'
  | 'spreading-inconsistency'
  | 'quorum-lost'
  | 'partition'
  | 'lost-write'
  | 'clock-offset'
  | 'prediction-missed'
  | 'cannot-write'
  | 'several-clusters'
  | 'second-primary'
  | 'replica-diverged'
  | 'replica-detached'
  | 'disagreement'
  | 'server-silent'
  | 'watcher-problem'
  | 'unverified'
  | 'degraded';

export interface Trouble {
  readonly kind: TroubleKind;
  /** The affected servers. Together with the kind, they identify the trouble across observations. */
  readonly nodes: readonly string[];
  /** `page`: an operator must act at once. `ticket`: within days. */
  readonly severity: 'page' | 'ticket';
  /** When it began, as far as the observations show (Unix time). */
  readonly sinceMs: number;
  /** The certainty of the finding, from 0 to 1. */
  readonly certainty: number;
  /** One sentence for people. */
  readonly sentence: string;
  /** The evidence, one line for each fact. */
  readonly evidence: readonly string[];
}

/** One operation of a canary, which writes unique values to a place of its own and reads them through every server. */
export interface CanaryOperation {
  /** The server that was asked. */
  readonly node: string;
  readonly f: 'write' | 'read';
  /** What was written or read; null: nothing was there, or there is no answer. */
  readonly value: number | null;
  /** `fail`: it certainly had no effect. `info`: it may have had one. */
  readonly outcome: 'ok' | 'fail' | 'info';
  /** Why it is not `ok`, if the system says so. */
  readonly code?: string;
  /** The statement or setting that the canary lacks, if that is why it failed. */
  readonly grant?: string;
  /** Unix time of the observer. */
  readonly calledMs: number;
  readonly answeredMs: number;
}

export interface Observation {
  /** The name of the cluster in the configuration. */
  readonly cluster: string;
  /** Unix time of the observer. */
  readonly atMs: number;
  readonly views: readonly View[];
  readonly finding: Finding;
  /** Absent in recordings, and in all but the newest observation of a detector's history. */
  readonly graph?: ReplicationGraph;
  readonly measures: readonly Measure[];
  readonly troubles: readonly Trouble[];
  /** The canaries' operations since the previous observation. Absent: there are no canaries. */
  readonly operations?: readonly CanaryOperation[];
}
