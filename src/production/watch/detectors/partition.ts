/**
 * Servers that do not hear each other, as they say themselves, and the shape of it: one way only, apart, or joined by
 * others. That this observer gets no answer is not enough to call a server cut off: two others must say so, or one and the
 * observer.
 */

import type { Observation } from '../polling/observation.ts';
import { hasAnswered } from '../polling/view.ts';
import type { Detector, Suspicion } from './detector.ts';
import { latestWhere, listed, nodesOf, SURE_LOOKS } from './evidence.ts';

interface Opinions {
  readonly nodes: readonly string[];
  readonly silent: readonly string[];
  /** Whether `a` hears `b`; null: it does not say. */
  hears(a: string, b: string): boolean | null;
  readonly deaf: readonly (readonly [a: string, b: string])[];
}

function opinionsOf(observation: Observation): Opinions {
  const nodes = nodesOf(observation);
  const said = new Map(observation.views.filter(hasAnswered).map(({ node, hears = {} }) => [node, hears]));
  const hears = (a: string, b: string): boolean | null => said.get(a)?.[b] ?? null;
  const deaf = nodes.flatMap((a) => nodes.filter((b) => hears(a, b) === false).map((b) => [a, b] as const));
  return { nodes, silent: nodes.filter((node) => !said.has(node)), hears, deaf };
}

/** Servers between which there is a way, directly or through others; the largest group first, and those that are silent last. */
function islandsOf({ nodes, silent, hears }: Opinions): readonly (readonly string[])[] {
  const isJoined = (a: string, b: string): boolean => {
    const both = [hears(a, b), hears(b, a)];
    return both.includes(true) && !both.includes(false);
  };
  const left = new Set(nodes);
  const islands: string[][] = [];
  for (const node of nodes) {
    if (!left.delete(node)) continue;
    const island = [node];
    for (const member of island)
      for (const other of [...left].filter((one) => isJoined(member, one))) {
        left.delete(other);
        island.push(other);
      }
    islands.push(island);
  }
  const isSilent = (island: readonly string[]): number => Number(island.every((node) => silent.includes(node)));
  return islands.sort((a, b) => isSilent(a) - isSilent(b) || b.length - a.length);
}

type Shape = Pick<Suspicion, 'nodes' | 'sentence'>;

function apart({ nodes, silent, deaf }: Opinions, islands: readonly (readonly string[])[]): Shape | null {
  const [largest = [], ...others] = islands;
  const witnesses = (node: string): number => deaf.filter(([, b]) => b === node).length + (silent.includes(node) ? 1 : 0);
  const cut = others.flat().filter((node) => witnesses(node) > 1);
  const isDown = cut.every((node) => silent.includes(node));
  if (largest.length <= nodes.length / 2 && !(isDown && cut.length > 0)) {
    // One server may have lost its connection for many reasons.
    const isMutual = deaf.some(([a, b]) => deaf.some(([c, d]) => a === d && b === c));
    return isMutual ? { nodes, sentence: `The network is split, and no side has a majority: ${islands.map(listed).join(' | ')}.` } : null;
  }
  if (cut.length === 0) return null;
  return {
    nodes: cut,
    sentence: `${listed(cut)} ${cut.length === 1 ? 'is' : 'are'} ${isDown ? 'down or ' : ''}cut off from ${listed(largest)}.`,
  };
}

function shapeOf(opinions: Opinions): Shape | null {
  const { hears, deaf } = opinions;
  const oneWay = deaf.find(([a, b]) => hears(b, a) === true);
  if (oneWay !== undefined) {
    const [a, b] = oneWay;
    return { nodes: oneWay, sentence: `The network carries one way only: ${a} does not hear ${b}, but ${b} hears ${a}.` };
  }
  const islands = islandsOf(opinions);
  if (islands.length > 1) return apart(opinions, islands);
  const ends = [...new Set(deaf.flat())];
  return { nodes: ends, sentence: `${listed(ends)} do not all hear each other, although other servers connect them.` };
}

export const partition: Detector = (history) => {
  const looks = latestWhere(history, (observation) => opinionsOf(observation).deaf.length > 0);
  const newest = looks.at(-1);
  if (newest === undefined || looks.length < SURE_LOOKS) return [];
  const opinions = opinionsOf(newest);
  const shape = shapeOf(opinions);
  if (shape === null) return [];
  return [
    {
      kind: 'partition',
      severity: 'ticket',
      certainty: 0.9,
      ...shape,
      sinceMs: looks[0]?.atMs as number,
      evidence: [
        ...opinions.deaf.map(([a, b]) => `${a} says that it does not hear ${b}`),
        ...opinions.silent.map((node) => `${node} does not answer this observer`),
      ],
    },
  ];
};
