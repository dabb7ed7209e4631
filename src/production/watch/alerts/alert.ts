/** An alert: one thing that is wrong with one cluster, from when it was noticed until it is over. */

/** `page`: an operator must act at once. `ticket`: within days. */
export type Severity = 'page' | 'ticket';

export interface Alert {
  /** `split-brain`: the name of its rule, and of the page that explains it. */
  readonly name: string;
  readonly cluster: string;
  readonly severity: Severity;
  /** With the name and the cluster they identify the alert. */
  readonly labels: { readonly [label: string]: string };
  /** One sentence for people. */
  readonly sentence: string;
  readonly evidence: readonly string[];
  /** When it began (Unix time). */
  readonly startsMs: number;
  /** When it was seen last, once it is over. */
  readonly endsMs: number | null;
  /** The page that says what it means and what to do. */
  readonly link: string;
}

/** Returns the identity of an alert. It stays the same when the alert's sentence changes. */
export const keyOf = ({ name, cluster, labels }: Pick<Alert, 'name' | 'cluster' | 'labels'>): string =>
  JSON.stringify([name, cluster, Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1))]);
