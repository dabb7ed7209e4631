/** Turns the problems of the replication graph into troubles, once they have lasted as long as their state requires. */

import { consequences, type Problem } from '../graph/state.ts';
import type { Observation } from '../polling/observation.ts';
import type { Detector, Suspicion } from './detector.ts';
import { latestWhere, shownView } from './evidence.ts';

const hasSameNodes = (a: Problem, b: Problem): boolean =>
  a.nodes.length === b.nodes.length && a.nodes.every((node) => b.nodes.includes(node));

/**
 * A failure that changes its form is one failure: a primary that crashes in a loop is silent, then read-only, then silent. So the
 * time counts from the first of an unbroken run of equally severe problems of the same servers.
 */
function lasting(problem: Problem, history: readonly Observation[]): readonly Suspicion[] {
  const { alert, severity, holdMs, observations } = consequences[problem.state];
  const newest = history.at(-1) as Observation;
  const related = ({ finding: { problems = [] } }: Observation): readonly Problem[] =>
    problems.filter((other) => consequences[other.state].severity === severity && hasSameNodes(problem, other));
  const run = latestWhere(history, (observation) => related(observation).length > 0);
  const sinceMs = run[0]?.atMs ?? newest.atMs;
  const seen = run.filter((observation) => related(observation).some(({ state }) => state === problem.state));
  if (newest.atMs - sinceMs < holdMs || seen.length < observations) return [];
  const { nodes, sentence } = problem;
  const evidence = newest.views.filter(({ node }) => nodes.includes(node)).map(shownView);
  return [{ kind: alert, nodes, severity, certainty: 1, sinceMs, sentence, evidence }];
}

/** A split brain has its own detector, which needs more than duration. */
export const lastingProblems: Detector = (history) =>
  (history.at(-1)?.finding.problems ?? []).filter(({ state }) => state !== 'split-brain').flatMap((problem) => lasting(problem, history));
