/** The outcome of one run, as campaigns store it and as workers send it. */
import { overall } from '../../../verdicts/report/index.ts';

/** `environment`: the system did not start, so nothing was tested. */
export type RunVerdict = 'pass' | 'violation' | 'unknown' | 'environment';
export const runVerdicts: readonly RunVerdict[] = ['pass', 'violation', 'unknown', 'environment'];

export interface RunOutcome {
  readonly verdict: RunVerdict;
  /** The sentence that best explains the outcome. */
  readonly said: string;
  /** Checks that found a violation. */
  readonly broken: readonly string[];
  /** Counts from the run's report: `acknowledged`, `lost`, `stale` ... */
  readonly figures: { readonly [name: string]: number };
  readonly tookMs: number;
  /** The worker that made the run, if it was another machine. */
  readonly worker?: string;
}

/** The fields of `lightcone check --json` that a campaign reads. */
interface ReportJson {
  readonly verdict: 'pass' | 'violation' | 'unknown' | 'skip';
  readonly checks: readonly {
    readonly check: string;
    readonly verdict: string;
    readonly reason: string | null;
    readonly anomalies: readonly { readonly message: string }[];
  }[];
  readonly counts: { readonly [name: string]: unknown };
  readonly run: { readonly directory: string; readonly leaderChanges: number };
}

export interface JudgedRun {
  readonly outcome: Omit<RunOutcome, 'tookMs'>;
  /** The run's directory, which holds its trace. */
  readonly directory: string;
}

/** null if the text is not a report, because the run ended too early. */
export function readReport(text: string): JudgedRun | null {
  try {
    const { verdict, checks, counts, run } = JSON.parse(text) as ReportJson;
    const broken = checks.filter((check) => check.verdict === 'violation').map(({ check }) => check);
    const telling = checks.find((check) => check.verdict === verdict);
    const numbers = Object.entries(counts).filter((entry): entry is [string, number] => typeof entry[1] === 'number');
    const figures = { ...Object.fromEntries(numbers), leaderChanges: run.leaderChanges };
    const what = telling?.anomalies[0]?.message ?? telling?.reason ?? verdict;
    const said = telling === undefined || verdict === 'pass' ? what : `${telling.check}: ${what}`;
    return {
      outcome: { verdict: overall([verdict]) === 'skip' ? 'unknown' : (verdict as RunVerdict), said, broken, figures },
      directory: run.directory,
    };
  } catch {
    return null;
  }
}

/** Validates an outcome that came over the network. null if it is malformed. */
export function asOutcome(value: unknown): RunOutcome | null {
  const { verdict, said, broken, figures, tookMs, worker } = (value ?? {}) as { readonly [field: string]: unknown };
  const known = runVerdicts.find((name) => name === verdict);
  if (known === undefined || typeof said !== 'string' || typeof tookMs !== 'number' || !Array.isArray(broken)) return null;
  const numbers = Object.entries((figures ?? {}) as object).filter(([, count]) => typeof count === 'number');
  return {
    verdict: known,
    said,
    broken: broken.map(String),
    figures: Object.fromEntries(numbers),
    tookMs,
    ...(typeof worker === 'string' ? { worker } : {}),
  };
}
