/** A report as the document of `--json`. */
import type { SearchOutcome } from '../../services/findings/index.ts';
import {
  acceptLine,
  type ComparisonResult,
  exactNameOf,
  headlineOf,
  type Place,
  type Remedy,
  type ReviewItem,
} from '../../services/race-search/index.ts';
import type { Report, ReportedFinding, Summary } from './report.ts';

/** JSON is printed at the end, so a pending trial will not come. */
const remedyJson = ({ kind, status, advice, inFramework, followUp, code, result, query }: Remedy): object => ({
  kind,
  status: status === 'pending' ? 'not-tried' : status,
  advice,
  in_framework: inFramework ?? null,
  follow_up: followUp ?? null,
  code,
  result,
  query: query ?? null,
});

export function findingJson({ finding, seed, fields, rerun }: ReportedFinding): object {
  const { name, aliases = [], kind, summary, details, cause = null, remedies = [], requests = [], impact = 'other' } = finding;
  return {
    name,
    aliases,
    kind,
    harm: headlineOf(finding),
    requests: requests.map(({ operation, route }) => ({ operation, route })),
    impact,
    summary,
    details,
    cause,
    remedies: remedies.map(remedyJson),
    origin: seed === null ? 'comparison' : 'seed',
    seed,
    accept: acceptLine(exactNameOf(finding)),
    other_race: finding.isOtherRace,
    ...fields,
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

const placeJson = ({ obstacle, finding, review, ...place }: Place): object => ({
  ...place,
  finding: finding ?? null,
  review: review ?? null,
  reason: obstacle?.reason ?? null,
  action: obstacle?.action ?? null,
});

function comparisonJson(comparison: ComparisonResult<unknown>): object {
  const { coverage, places = [], notes, gaps, notTested, asked, gone, leftOut, remedyExperiments } = comparison;
  const { operations, pairs, skippedPairs, triples, retries, redeliveries, experiments } = coverage;
  return {
    places: places.map(placeJson),
    operations,
    rounds: coverage.rounds,
    rounds_complete: coverage.hasEndedRounds === true,
    left_out: leftOut,
    pairs,
    skipped_pairs: skippedPairs,
    triples,
    retries,
    redeliveries,
    experiments,
    remedy_experiments: remedyExperiments,
    only: asked && { name: asked.name, answer: asked.isFound ? 'still-there' : gone === undefined ? 'unknown' : 'gone' },
    gone,
    notes,
    gaps,
    not_tested: notTested,
  };
}

function rolloutsJson({ seeds: { rolledBack, ...seeds }, notTested, ...rest }: NonNullable<SearchOutcome['rollouts']>): object {
  return { ...rest, seeds: { ...seeds, rolled_back: rolledBack }, not_tested: notTested };
}

function outcomeJson(outcome: SearchOutcome, findings: readonly ReportedFinding[]): object {
  return {
    name: findings[0]?.finding.name,
    findings: findings.map(findingJson),
    review: reviewJson(outcome.review),
    unconfirmed: outcome.unconfirmed.map(({ finding: { name, kind, summary, failure, cause }, reason, rerun }) => ({
      name,
      kind,
      summary,
      seed: failure?.seed ?? null,
      reason,
      cause,
      rerun,
    })),
    accepted: outcome.accepted,
    accepted_not_seen: outcome.acceptedNotSeen,
    comparison: outcome.comparison && comparisonJson(outcome.comparison),
    rollouts: outcome.rollouts && rolloutsJson(outcome.rollouts),
    left: outcome.left,
    search_error: outcome.error,
  };
}

export const summaryJson = ({ result, engines, isInterrupted, fields, rerun }: Summary, outcome: object = {}): object => ({
  verdict: result.verdict,
  reason: result.reason,
  not_tested: result.notTested,
  engines,
  interrupted: isInterrupted,
  ...fields,
  ...outcome,
  rerun,
});

export function reportJson(report: Report): object {
  const { judged, findings, hasOperations, failureFields } = report;
  const hasOutcome = hasOperations || (findings.length === 0 && judged.unconfirmed.length > 0);
  const outcome = hasOutcome ? outcomeJson(judged, findings) : {};
  return failureFields === undefined ? summaryJson(report, outcome) : { ...failureFields, ...outcome };
}
