/** Finds trouble in what was observed. A detector is a pure function, so that a recorded or simulated run shows what it would say. */

import { withTroubles } from '../graph/one-truth.ts';
import type { Observation, Trouble } from '../polling/observation.ts';

/** A trouble as a detector reports it. Without a start time, it starts when it was first found. */
export type Suspicion = Omit<Trouble, 'sinceMs'> & { readonly sinceMs?: number };

/** Properties of a cluster that observations do not show. */
export interface About {
  /** Whether a write needs the servers' majority, as with consensus. */
  readonly needsMajority: boolean;
  /** True if the cluster has no leader. The default is false. */
  readonly leaderless?: boolean;
}

/** Finds troubles in `history`, the observations of one cluster, oldest first. The newest observation has no troubles yet. */
export type Detector = (history: readonly Observation[], about: About) => readonly Suspicion[];

const isSame = (a: Pick<Trouble, 'kind' | 'nodes'>, b: Pick<Trouble, 'kind' | 'nodes'>): boolean =>
  a.kind === b.kind && a.nodes.length === b.nodes.length && a.nodes.every((node, i) => node === b.nodes[i]);

/** The newest observation with its troubles. A trouble that the one before had too began when that one says. */
export function judged(history: readonly Observation[], detectors: readonly Detector[], about: About): Observation {
  const newest = history.at(-1) as Observation;
  const before = history.at(-2)?.troubles ?? [];
  const troubles = detectors
    .flatMap((detect) => detect(history, about))
    .map((found): Trouble => {
      const suspicion = { ...found, nodes: [...found.nodes].sort() };
      const known = before.find((trouble) => isSame(trouble, suspicion));
      return { ...suspicion, sinceMs: known?.sinceMs ?? found.sinceMs ?? newest.atMs };
    });
  // Two detectors may find the same thing, and an alert is identified by its kind and servers.
  const distinct = troubles.filter((trouble, i) => troubles.findIndex((other) => isSame(other, trouble)) === i);
  return { ...newest, troubles: distinct, finding: withTroubles(newest.finding, distinct, newest.views) };
}
