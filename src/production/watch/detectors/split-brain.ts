/**
 * Two servers of one cluster that lead at the same time. Answers of one look come one after the other, so the lead may
 * pass on in between; who says the same in two looks in a row has led all the while.
 */

import type { Observation } from '../polling/observation.ts';
import { hasAnswered } from '../polling/view.ts';
import type { Detector } from './detector.ts';
import { shownView } from './evidence.ts';

/** By server and epoch; none if there is no split brain. */
const rivalsIn = (observation: Observation | undefined): readonly string[] =>
  observation?.finding.state === 'split-brain'
    ? observation.finding.evidence.filter(hasAnswered).map(({ instance, epoch }) => `${instance} ${epoch}`)
    : [];

/** The canaries' writes that each of these acknowledged: nothing proves better that it leads. */
const acknowledged = ({ operations = [] }: Observation, nodes: readonly string[]): readonly string[] =>
  operations
    .filter(({ node, f, outcome }) => f === 'write' && outcome === 'ok' && nodes.includes(node))
    .map(({ node, value }) => `${node} acknowledged the write of ${value}`);

export const splitBrain: Detector = (history) => {
  const [newest, before] = [history.at(-1) as Observation, history.at(-2)];
  const earlier = rivalsIn(before);
  if (rivalsIn(newest).filter((rival) => earlier.includes(rival)).length < 2) return [];
  const { sentence, evidence } = newest.finding;
  const nodes = evidence.map(({ node }) => node);
  return [
    {
      kind: 'split-brain',
      nodes,
      severity: 'page',
      certainty: 1,
      sentence,
      sinceMs: before?.atMs ?? newest.atMs,
      evidence: [...evidence.map(shownView), ...acknowledged(newest, nodes)],
    },
  ];
};
