/** The fields of `--json` for the findings of a program with `operations`. */

import type { SearchOutcome } from '../../services/findings/index.ts';
import { acceptLine, type DescribedFinding, headlineOf, type Remedy, type ReviewItem } from '../../services/race-search/index.ts';
import { type ExplainedFinding, type SearchedProgram, setupLinesOf } from '../../services/simulated-runner/index.ts';

export interface ReportedFinding extends ExplainedFinding {
  /** The command that repeats it. */
  readonly rerun: string;
  /** Its report as the terminal shows it with `--verbose`. */
  readonly text: string;
  /** Its run, packed for the page. Null without `--html`, or if its run was not explained. */
  readonly page: string | null;
}

/** JSON is printed at the end, so a pending trial will not come. */
const remedyJson = ({ kind, status, advice, code, result, query }: Remedy): object => ({
  kind,
  status: status === 'pending' ? 'not-tried' : status,
  advice,
  code,
  result,
  query: query ?? null,
});

/** The fields that `simulate` and `check` both begin a finding with. */
export function describedJson(finding: DescribedFinding, origin: string, seed: number | null): object {
  const { name, aliases = [], kind, summary, details, cause = null, remedies = [] } = finding;
  return {
    name,
    aliases,
    kind,
    harm: headlineOf(finding),
    summary,
    details,
    cause,
    remedies: remedies.map(remedyJson),
    origin,
    seed,
    accept: acceptLine(name),
  };
}

export function findingJson({ finding, small, run, cutShort, rerun }: Omit<ReportedFinding, 'text' | 'page'>): object {
  const { origin, failure } = finding;
  return {
    ...describedJson(finding, origin, origin === 'seed' ? failure.seed : null),
    violation: failure.replay.violation,
    explanation: run?.explanation ?? null,
    shrinking_cut_short: cutShort !== null,
    replay: small.replay,
    rerun,
  };
}

export const reviewJson = (review: readonly ReviewItem[] = []): readonly object[] =>
  review.map(({ name, aliases = [], summary, harm = summary, excuse, reason }) => ({
    name,
    aliases,
    harm,
    summary,
    excuse,
    reason,
    accept: acceptLine(name),
  }));

function comparisonJson({ coverage, notes, gaps, notTested, gone }: NonNullable<SearchOutcome<unknown>['comparison']>): object {
  const { operations, pairs, skippedPairs, triples, retries, redeliveries, experiments } = coverage;
  return {
    operations,
    pairs,
    skipped_pairs: skippedPairs,
    triples,
    retries,
    redeliveries,
    experiments,
    gone,
    notes,
    gaps,
    not_tested: notTested,
  };
}

function rolloutsJson({ seeds: { rolledBack, ...seeds }, notTested, ...rest }: NonNullable<SearchOutcome['rollouts']>): object {
  return { ...rest, seeds: { ...seeds, rolled_back: rolledBack }, not_tested: notTested };
}

/** `findings` are already JSON. */
export function outcomeJson(outcome: SearchOutcome<unknown>, findings: readonly object[]): object {
  return {
    findings,
    review: reviewJson(outcome.review),
    unconfirmed: outcome.unconfirmed.map(({ finding: { name, kind, summary, failure }, reason }) => ({
      name,
      kind,
      summary,
      seed: failure.seed,
      reason,
    })),
    accepted: outcome.accepted,
    accepted_not_seen: outcome.acceptedNotSeen,
    comparison: outcome.comparison && comparisonJson(outcome.comparison),
    rollouts: outcome.rollouts && rolloutsJson(outcome.rollouts),
    left: outcome.left,
    search_error: outcome.error,
  };
}

/** What each step of the program's `setup` ran and skipped. */
export function setupJson({ program }: SearchedProgram): object {
  const lines = setupLinesOf(program);
  return lines.length === 0 ? {} : { setup: lines };
}
