/** Sums up the searches of one product in one mode, and describes the result. */
import { isCoveredBy, type Judgement, judge, namesOf } from './judge.ts';
import { knownRacesOf, type Label, type Product } from './product.ts';
import type { Finding, SearchResult } from './search.ts';

export interface TimedJudgement extends Judgement {
  /** From the start of its search. */
  readonly seconds: number;
}

export interface Score {
  readonly product: Product;
  readonly results: readonly SearchResult[];
  /** The number of searches without a report. */
  readonly failures: number;
  /** A finding that several searches report is judged once. */
  readonly judgements: readonly TimedJudgement[];
  readonly known: readonly Label[];
  readonly missed: readonly Label[];
}

const secondsUntilFound = (finding: Finding, { secondsUntil, wallSeconds }: SearchResult): number =>
  secondsUntil[finding.name] ?? Math.min(...namesOf(finding).map((name) => secondsUntil[name] ?? wallSeconds));

export function scoreOf(product: Product, loaded: readonly (SearchResult | null)[]): Score {
  const results = loaded.filter((result) => result !== null);
  const all = results.flatMap((result) =>
    result.report.findings.map((finding) => ({ ...judge(finding, product.labels), seconds: secondsUntilFound(finding, result) })),
  );
  const known = knownRacesOf(product);
  return {
    product,
    results,
    failures: loaded.length - results.length,
    judgements: [...new Map(all.map((each) => [each.finding.name, each])).values()],
    known,
    missed: known.filter((label) => !all.some(({ finding }) => isCoveredBy(label, finding))),
  };
}

function describeJudgement({ finding, label, hasRightCause, hasRightName, seconds }: TimedJudgement): string[] {
  const head = `${(label?.verdict ?? 'UNLABELLED').padEnd(10)} ${finding.name} after ${seconds.toFixed(0)} s`;
  const statements = (finding.cause?.statements ?? []).map(({ role, text }) => `    ${role}: ${text}`);
  if (label === undefined) return [head, `    ${finding.summary}`, ...statements];
  if (label.verdict !== 'real') return [head];
  const naming = hasRightName ? '' : `, should be named after ${label.table}`;
  return hasRightCause ? [`${head}: right cause${naming}`] : [`${head}: WRONG CAUSE${naming}`, ...statements, `    label: ${label.reason}`];
}

export const describeScore = ({ judgements, missed, failures }: Score): string[] => [
  ...judgements.flatMap(describeJudgement),
  ...missed.map(({ names }) => `not found  ${names[0]}`),
  ...(failures > 0 ? [`searches without a report: ${failures}`] : []),
];
