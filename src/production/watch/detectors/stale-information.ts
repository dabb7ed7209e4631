/** A server that shows old data. */

import { STALE_MS } from '../graph/staleness.ts';
import type { Observation } from '../polling/observation.ts';
import { hasAnswered } from '../polling/view.ts';
import type { Detector } from './detector.ts';

/** By the positions of the servers, and by what a canary read there. */
const NAMES = ['staleness_seconds', 'canary_staleness_seconds'];

export const staleInformation: Detector = (history) => {
  const { measures, atMs, views } = history.at(-1) as Observation;
  const worst = new Map<string, number>();
  for (const { name, labels, value } of measures)
    if (NAMES.includes(name) && labels.node !== undefined) worst.set(labels.node, Math.max(value, worst.get(labels.node) ?? 0));
  // A replica that is delayed on purpose is stale only beyond its delay.
  const delayOf = (node: string): number => views.filter(hasAnswered).find((view) => view.node === node)?.delayMs ?? 0;
  return [...worst]
    .filter(([node, seconds]) => seconds * 1000 > STALE_MS + delayOf(node))
    .map(([node, seconds]) => ({
      ...({ kind: 'stale-information', nodes: [node], severity: 'ticket', certainty: 1 } as const),
      sinceMs: atMs - seconds * 1000,
      sentence: `What ${node} shows is more than ${STALE_MS / 1000} s old.`,
      evidence: [`${node} was last up to date ${seconds.toFixed(1)} s ago`],
    }));
};
