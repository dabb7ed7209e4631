/** The results of the seven tests. Fields are camelCase here and snake_case in JSON. */
import { type CheckResult, conclude, countOperations } from '../../../verdicts/checkers/index.ts';
import type { TraceView } from '../../../verdicts/trace/index.ts';

export type TestVerdict = 'PASS' | 'FAIL' | 'UNKNOWN' | 'SKIP';

/**
 * What a finding violates. `consistency`: a client got a stale value, or one that nobody wrote. `durability`: an acknowledged write
 * is gone. `convergence`: replicas stayed behind or apart, or were late. `progress`: a quorum did not work. `invariants`: those of a
 * simulated protocol. `byzantine-tolerance`: honest nodes went wrong while others lied.
 */
export type Property = 'split-brain' | 'consistency' | 'durability' | 'convergence' | 'progress' | 'invariants' | 'byzantine-tolerance';

export interface Finding {
  readonly property: Property;
  readonly reason: string;
}

export const finding = (property: Property, reason: string | null): Finding | null => (reason === null ? null : { property, reason });

export interface TestResult {
  readonly framework: 'A' | 'B';
  readonly test: string;
  /** The reason for any verdict other than PASS. */
  readonly reason?: string;
  /** The properties that a FAIL found violated. Any test can find any of them. */
  readonly violated?: readonly Property[];
  /** What this verdict says nothing about, such as a failover that did not happen. */
  readonly notTested?: readonly string[];
  /** The fields that are specific to the test. */
  readonly fields: { readonly [name: string]: unknown };
  readonly verdict: TestVerdict;
}

export interface ValidationReport {
  readonly target: string;
  readonly nodes: readonly string[];
  readonly seed: number;
  /** The command that repeats this run. */
  readonly rerun: string;
  readonly results: readonly TestResult[];
  /** The name and version of the engine of each simulated database. */
  readonly engines?: { readonly [database: string]: string };
  /** What the verdicts say nothing about. */
  readonly notTested?: readonly string[];
}

/** What a test found. Null entries are ignored. */
export interface Findings {
  readonly failures: readonly (Finding | null)[];
  /** Reasons why the test cannot pass although nothing failed. */
  readonly doubts: readonly (string | null)[];
}

export type Conclusion = Pick<TestResult, 'verdict' | 'reason' | 'violated'>;

/** The verdict of every test and split. `conclude` decides it, from the findings and the operations of the run, if it has any. */
export function verdictOf(trace: TraceView | null, { failures, doubts }: Findings): Conclusion {
  const failed = failures.filter((found) => found !== null);
  const gaps = [...new Set(doubts)].filter((reason) => reason !== null);
  // A doubt of the test says more precisely why operations are missing.
  const evidence = gaps.length > 0 || trace === null ? { gaps } : { operations: countOperations(trace.history) };
  const { verdict, reason } = conclude(failed.length > 0 ? 'violation' : 'pass', evidence);
  const violated = [...new Set(failed.map(({ property }) => property))];
  if (verdict === 'violation') return { violated, reason: [...new Set(failed.map((found) => found.reason))].join('; '), verdict: 'FAIL' };
  return reason === undefined ? { verdict: 'PASS' } : { reason, verdict: 'UNKNOWN' };
}

/** The field `notTested` of a result. Only a pass needs it. */
export const limitsOf = (verdict: TestVerdict, notTested: readonly string[]): Pick<TestResult, 'notTested'> =>
  verdict === 'PASS' && notTested.length > 0 ? { notTested: [...new Set(notTested)] } : {};

/** The run that the HTML report shows for a result. */
export interface Evidence {
  readonly trace: TraceView;
  readonly check?: CheckResult;
}

/** Kept beside the results, because callers print and serialise those. */
const evidence = new WeakMap<TestResult, Evidence>();

export function withEvidence(shown: Evidence | undefined, result: TestResult): TestResult {
  if (shown !== undefined) evidence.set(result, shown);
  return result;
}

export const evidenceFor = (result: TestResult): Evidence | undefined => evidence.get(result);

const snake = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

function snakeKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(snakeKeys);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [snake(name), snakeKeys(inner)]));
}

/** The report as JSON, with one object for each test. `verdict` is the last field of each. */
export function validationJson(report: ValidationReport): object {
  const { target, nodes, seed, rerun, results, notTested, engines } = report;
  return {
    target,
    nodes,
    seed,
    rerun,
    ...(engines === undefined ? {} : { engines }),
    ...(notTested === undefined ? {} : { not_tested: notTested }),
    results: results.map(({ framework, test, reason, violated, fields, notTested: untested, verdict }) => ({
      framework,
      test,
      ...(snakeKeys(fields) as object),
      ...(untested === undefined ? {} : { not_tested: untested }),
      ...(violated === undefined ? {} : { violated }),
      ...(reason === undefined ? {} : { reason }),
      verdict,
    })),
  };
}

/** FAIL takes precedence over UNKNOWN, and UNKNOWN over PASS. The result is SKIP only if no test ran. */
export function worst(verdicts: readonly TestVerdict[]): TestVerdict {
  for (const verdict of ['FAIL', 'UNKNOWN', 'PASS'] as const) if (verdicts.includes(verdict)) return verdict;
  return 'SKIP';
}

/** The exit code for this report: 1 for a violation, 3 if a test was undecided or all were skipped, otherwise 0. */
export function validationExit(report: ValidationReport): number {
  const verdict = worst(report.results.map((result) => result.verdict));
  return verdict === 'FAIL' ? 1 : verdict === 'PASS' ? 0 : 3;
}
