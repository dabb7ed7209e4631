/**
 * `npm run test:all -- --oldest TIME [PATH ...]`: runs the long tests whose last pass is oldest, one at a time.
 * Tests that never pass would always be the oldest, so they keep that rank only for a tenth of the time, and otherwise
 * rank by their latest run. A run may exceed its time by a quarter, and a test that is still running then is cancelled.
 */
import { LightconeError } from '../../src/base/core/index.ts';
import type { Table } from './table.ts';

const RETRY_SHARE = 0.1;
const OVERTIME_SHARE = 0.25;
/** What starting Vitest adds to a test's recorded duration. */
const START_MS = 3000;

export interface OldestRequest {
  readonly budgetMs: number;
  /** If there are any, only tests whose path contains one of them run. */
  readonly filters: readonly string[];
}

/** Returns null without `--oldest`. Throws LC_USAGE. */
export async function parseOldest(level: string, args: readonly string[]): Promise<OldestRequest | null> {
  const words = args.flatMap((word) => (word.startsWith('--oldest=') ? ['--oldest', word.slice('--oldest='.length)] : [word]));
  const at = words.indexOf('--oldest');
  if (at < 0) return null;
  if (level !== 'all') throw new LightconeError('LC_USAGE', '--oldest is an option of `npm run test:all` only');
  const [, time = ''] = words.splice(at, 2);
  const { parseTime } = await import('../../src/cli/index.ts');
  const budgetMs = parseTime('oldest', time);
  const option = words.find((word) => word.startsWith('-'));
  if (option !== undefined) throw new LightconeError('LC_USAGE', `--oldest runs whole files, and does not go together with ${option}`);
  return { budgetMs, filters: words };
}

interface Candidate {
  readonly path: string;
  /** The date by which the test is ranked. It is empty for the first rank. */
  readonly dueSince: string;
  readonly expectedMs: number;
}

function rank(table: Table, budgetMs: number): Candidate[] {
  let retryMs = budgetMs * RETRY_SHARE;
  // The tests that have waited longest get the time for retries.
  const byLatestRun = [...table].sort(([, a], [, b]) => (a?.date ?? '').localeCompare(b?.date ?? ''));
  const candidates = byLatestRun.map(([path, run]): Candidate => {
    if (run === null || run.seconds === null) return { path, dueSince: run?.date ?? '', expectedMs: 0 };
    const expectedMs = run.seconds * 1000 + START_MS;
    const isRetried = run.result !== 'passed' && expectedMs <= retryMs;
    if (isRetried) retryMs -= expectedMs;
    return { path, dueSince: isRetried ? (run.lastPass ?? '') : run.date, expectedMs };
  });
  return candidates.sort((a, b) => a.dueSince.localeCompare(b.dueSince));
}

export interface TestRunner {
  nowMs(): number;
  run(path: string, cancelAfterMs: number): Promise<void>;
}

/** Returns the tests that were left out because they take longer than the whole budget. Throws LC_USAGE if no test can run. */
export async function runOldest(table: Table, { budgetMs, filters }: OldestRequest, runner: TestRunner): Promise<string[]> {
  const selected: Table = new Map([...table].filter(([path]) => filters.length === 0 || filters.some((text) => path.includes(text))));
  if (selected.size === 0) throw new LightconeError('LC_USAGE', `no long test has ${filters.join(' or ')} in its path`);
  const ranked = rank(selected, budgetMs);
  const fitting = ranked.filter(({ expectedMs }) => expectedMs <= budgetMs);
  if (fitting.length === 0) throw new LightconeError('LC_USAGE', `no long test fits into ${budgetMs / 1000} s: give --oldest more time`);
  const overtimeMs = budgetMs * OVERTIME_SHARE;
  const startMs = runner.nowMs();
  for (const { path, expectedMs } of fitting) {
    const elapsedMs = runner.nowMs() - startMs;
    // An early test may use the overtime, or the retries would forever keep out one that needs nearly the whole budget.
    if (elapsedMs <= overtimeMs || elapsedMs + expectedMs < budgetMs) await runner.run(path, budgetMs + overtimeMs - elapsedMs);
  }
  return ranked.filter((candidate) => !fitting.includes(candidate)).map(({ path }) => path);
}
