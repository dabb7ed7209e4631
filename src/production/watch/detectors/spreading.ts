/** Wrong or lost data that reach one server after the other. It reads the troubles of the looks before, so it comes one look late. */

import type { Trouble, TroubleKind } from '../polling/observation.ts';
import type { Detector } from './detector.ts';
import { latestWhere } from './evidence.ts';

const aboutData: readonly TroubleKind[] = ['contradiction', 'lost-write'];

/** When each server was first named in a trouble about data that lasts. */
function firstNamed(troubles: readonly (readonly Trouble[])[]): ReadonlyMap<string, number> {
  const first = new Map<string, number>();
  for (const look of troubles) {
    const wrong = look.filter(({ kind }) => aboutData.includes(kind));
    const nodes = new Set(wrong.flatMap((trouble) => trouble.nodes));
    for (const node of first.keys()) if (!nodes.has(node)) first.delete(node);
    for (const { nodes: named, sinceMs } of wrong) for (const node of named) if (!first.has(node)) first.set(node, sinceMs);
  }
  return first;
}

export const spreadingInconsistency: Detector = (history) => {
  const troubled = latestWhere(history.slice(0, -1), ({ troubles }) => troubles.length > 0);
  const first = [...firstNamed(troubled.map(({ troubles }) => troubles))].sort(([, a], [, b]) => a - b);
  const times = new Set(first.map(([, atMs]) => atMs));
  if (times.size < 2) return [];
  return [
    {
      kind: 'spreading-inconsistency',
      severity: 'page',
      certainty: 0.7,
      nodes: first.map(([node]) => node),
      sinceMs: first[0]?.[1] as number,
      sentence: `Wrong data spread: ${first.map(([node]) => node).join(', then ')}.`,
      evidence: first.map(([node, atMs]) => `${node}: since ${new Date(atMs).toISOString()}`),
    },
  ];
};
