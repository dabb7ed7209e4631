/** How the page names a cluster's state. Colours and marks come from the status that `/health/consensus` reports. */
import type { PageCluster, PageState } from '../../../src/production/watch/index.ts';
import { counted } from '../../shared/format.ts';

/** A cluster as this version of the watch sends it. */
export type Cluster = Required<PageCluster>;
export type Member = Cluster['shards'][number]['members'][number];
export type Alert = PageState['alerts'][number];
export interface Watch {
  readonly clusters: readonly Cluster[];
  readonly alerts: readonly Alert[];
  readonly nowMs: number;
}

/** `old`: nothing is known about the present. */
export type Tone = Cluster['status'] | 'old';

export const marks: { readonly [tone in Tone]: string } = { fail: '✕', warn: '!', pass: '✓', old: '?' };

export const stateWords: { readonly [state in Cluster['state']]: string } = {
  'split-brain': 'split brain',
  'several-clusters': 'several clusters',
  'data-loss': 'data lost',
  contradiction: 'different data',
  'no-quorum': 'no quorum',
  'cannot-write': 'cannot write',
  'no-primary': 'nobody leads',
  'fail-over': 'failover',
  diverged: 'replica diverged',
  disagreement: 'disagreement',
  'replica-detached': 'replica detached',
  silence: 'server silent',
  'watcher-problem': "watcher's problem",
  unverified: 'not verified',
  degraded: 'degraded',
  'one-truth': 'healthy',
};

export const toneOf = ({ isOld, status }: Cluster, isLost: boolean): Tone => (isLost || isOld ? 'old' : status);
export const labelOf = ({ state }: Cluster, tone: Tone): string => (tone === 'old' ? 'no recent data' : stateWords[state]);
export const anchorOf = (cluster: string): string => `cluster-${cluster.replace(/[^a-zA-Z0-9-]/g, (sign) => `_${sign.charCodeAt(0)}_`)}`;

/** One line about all clusters. */
export function headline(clusters: readonly Cluster[], isLost: boolean): { readonly tone: Tone; readonly text: string } {
  if (isLost) return { tone: 'old', text: 'No connection to the watch.' };
  if (clusters.length === 0) return { tone: 'old', text: 'No server has been asked yet.' };
  const phrases = [
    ['fail', 'needs action now', 'need action now'],
    ['old', 'has no recent data', 'have no recent data'],
    ['warn', 'needs attention', 'need attention'],
    ['pass', 'is healthy', 'are healthy'],
  ] as const;
  const parts = phrases
    .map(([tone, one, many]) => ({ tone, one, many, count: clusters.filter((cluster) => toneOf(cluster, false) === tone).length }))
    .filter(({ count }) => count > 0);
  const said = parts.map(({ one, many, count }, i) => `${i === 0 ? counted(count, 'cluster') : count} ${count === 1 ? one : many}`);
  return { tone: parts[0]?.tone ?? 'old', text: `${said.join(', ')}.` };
}
