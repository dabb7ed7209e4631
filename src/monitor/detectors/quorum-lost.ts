/** Fewer servers answer than a write needs. */
import type { Detector } from '../detector.ts';
import type { Observation } from '../observation.ts';
import { quorumHealthOf } from '../quorum-health.ts';
import { hasAnswered } from '../view.ts';
import { latestWhere, nodesOf, SURE_LOOKS, shownView } from './evidence.ts';

export const quorumLost: Detector = (history, { needsMajority }) => {
  if (!needsMajority) return [];
  const lost = latestWhere(history, ({ views }) => !quorumHealthOf(views).quorumHealthy);
  if (lost.length < SURE_LOOKS) return [];
  const newest = lost.at(-1) as Observation;
  const { responsiveNodes, requiredQuorum } = quorumHealthOf(newest.views);
  return [
    {
      kind: 'quorum-lost',
      nodes: nodesOf(newest),
      severity: 'page',
      certainty: 0.9,
      sinceMs: lost[0]?.atMs as number,
      sentence: `No majority: ${responsiveNodes} of ${newest.views.length} servers answer, and a write needs ${requiredQuorum}.`,
      evidence: newest.views.filter((view) => !hasAnswered(view)).map(shownView),
    },
  ];
};
