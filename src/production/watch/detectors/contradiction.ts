/**
 * A server whose data differ from those of the others at the same revision. It is named only if more than half of all
 * servers have equal data. A server that was not compared may be wrong too, and is named in the evidence.
 */

import { groupBy } from '../../../base/core/index.ts';
import type { Observation } from '../polling/observation.ts';
import { type Answer, hasAnswered } from '../polling/view.ts';
import type { Detector, Suspicion } from './detector.ts';
import { listed } from './evidence.ts';

type Compared = Answer & { readonly digest: NonNullable<Answer['digest']> };
const isCompared = (answer: Answer): answer is Compared => answer.digest !== undefined;

/** Those with the same key together, the largest group first. */
function grouped<K>(answers: readonly Compared[], keyOf: (answer: Compared) => K): readonly (readonly [K, readonly Compared[]])[] {
  return [...groupBy(answers, keyOf)].sort(([, a], [, b]) => b.length - a.length);
}

function judge(revision: number, answers: readonly Compared[], { views }: Observation): readonly Suspicion[] {
  const [most = [], ...others] = grouped(answers, ({ digest }) => digest.value).map(([, group]) => group);
  if (others.length === 0) return [];
  const names = (group: readonly Compared[]): readonly string[] => group.map(({ node }) => node);
  const isMajority = most.length > views.length / 2;
  const odd = others.flat();
  const skipped = views.map(({ node }) => node).filter((node) => !names(answers).includes(node));
  return [
    {
      kind: 'contradiction',
      severity: 'page',
      certainty: isMajority ? most.length / views.length : 0.5,
      nodes: names(isMajority ? odd : answers),
      sentence: isMajority
        ? `${listed(names(odd))} ${odd.length === 1 ? 'has' : 'have'} other data than the majority at the same revision.`
        : `${listed(names(answers))} have different data at the same revision, and no majority says which are right.`,
      evidence: [
        ...[most, ...others].map((group) => `${listed(names(group))}: digest ${group[0]?.digest.value} at revision ${revision}`),
        ...skipped.map((node) => `${node} was not compared`),
      ],
    },
  ];
}

function found(observation: Observation | undefined): readonly Suspicion[] {
  if (observation === undefined) return [];
  const compared = observation.views.filter(hasAnswered).filter(isCompared);
  return grouped(compared, ({ digest }) => digest.revision).flatMap(([revision, answers]) => judge(revision, answers, observation));
}

/** What is written without a new revision reaches some servers later: only what two looks in a row show counts. */
export const contradiction: Detector = (history) => {
  const before = found(history.at(-2)).flatMap(({ nodes }) => nodes);
  return found(history.at(-1)).filter(({ nodes }) => nodes.some((node) => before.includes(node)));
};
