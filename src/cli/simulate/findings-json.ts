/** The fields of `--json` for the findings of a program with `operations`. */
import type { DescribedFinding } from '../../comparison/index.ts';
import {
  acceptLine,
  type ExplainedFinding,
  type ReviewItem,
  type SearchedProgram,
  type SearchOutcome,
  setupLinesOf,
} from '../../programs/index.ts';

export interface ReportedFinding extends ExplainedFinding {
  /** The command that repeats it. */
  readonly rerun: string;
  /** Its report as the terminal shows it. */
  readonly text: string;
  /** Its run, packed for the page. Null without `--html`, or if its run was not explained. */
  readonly page: string | null;
}

/** The fields that `simulate` and `check` both begin a finding with. */
export function describedJson(
  { name, aliases = [], kind, summary, details }: DescribedFinding,
  origin: string,
  seed: number | null,
): object {
  return { name, aliases, kind, summary, details, origin, seed, accept: acceptLine(name) };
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
  review.map(({ name, aliases = [], summary, excuse, reason }) => ({ name, aliases, summary, excuse, reason, accept: acceptLine(name) }));

function comparisonJson({ coverage, notes, gaps, notTested }: NonNullable<SearchOutcome<unknown>['comparison']>): object {
  const { operations, pairs, skippedPairs, triples, retries, redeliveries, experiments } = coverage;
  return {
    operations,
    pairs,
    skipped_pairs: skippedPairs,
    triples,
    retries,
    redeliveries,
    experiments,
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
