/** Publicly reported bugs in npm packages: how many the simulator finds, and how many a stress test does (real-bugs/README.md). */
import { buildCommand } from './command/simulate.ts';
import type { Figure } from './measure.ts';
import { type Bug, bugs } from './real-bugs/catalog.ts';
import { simulateWithCheck, simulateWithoutCheck, stress } from './real-bugs/children.ts';
import { exemption, figuresOf, stressBudget } from './real-bugs/figures.ts';
import { fingerprint, install } from './real-bugs/install.ts';
import { mergeResults, readKeptResults, writeKeptResults } from './real-bugs/kept-results.ts';
import { type Outcome, type Part, parts } from './real-bugs/outcome.ts';
import { type Checkout, currentCheckout, type Result, savedResult, saveResult } from './real-bugs/saved.ts';
import { readSettings, SEEDS, type Settings } from './real-bugs/settings.ts';
import { describeResult, summarize } from './real-bugs/summary.ts';

export const name = 'real-bugs';

type Run = Settings & { readonly checkout: Checkout };

function resultOf({ reuse, checkout }: Run, bug: Bug, part: Part): Result | undefined {
  const result = savedResult(bug, part);
  return reuse === 'any' || result?.sources === checkout.sources ? result : undefined;
}

/** The seeds or CPU seconds of a part, or why it cannot run. */
function limitOf(run: Run, bug: Bug, part: Part): number | string {
  const reason = exemption(bug, part);
  if (reason !== undefined) return reason;
  if (part !== 'stress') return Math.min(run.seeds, SEEDS[part]);
  const affected = resultOf(run, bug, 'affected');
  return affected === undefined ? 'not run: its CPU time is that of the part `affected`, which has no result' : stressBudget(affected);
}

function runPart(bug: Bug, part: Part, program: string, limit: number): Promise<Outcome> {
  if (part === 'stress') return stress(bug, program, limit);
  return part === 'without-check' ? simulateWithoutCheck(bug, program, limit) : simulateWithCheck(program, limit);
}

async function measure(run: Run, bug: Bug, part: Part): Promise<string> {
  const limit = limitOf(run, bug, part);
  if (typeof limit === 'string') return limit;
  const saved = run.reuse === 'none' ? undefined : resultOf(run, bug, part);
  const isFinal = saved?.verdict === 'violation' && (part === 'affected' || part === 'fixed');
  if (saved !== undefined && saved.verdict !== 'unknown' && (isFinal || saved.limit >= limit))
    return `${describeResult(bug, part, saved)}, saved at ${saved.commit}`;
  const program = await install(bug, part === 'fixed' ? 'fixed' : 'affected');
  const result = { ...(await runPart(bug, part, program, limit)), ...run.checkout, limit };
  saveResult(bug, part, result);
  return describeResult(bug, part, result);
}

/** A stress test needs all cores, for its processes to run at the same time. */
async function measurePart(run: Run, part: Part): Promise<void> {
  const waiting = [...run.bugs];
  const work = async (): Promise<void> => {
    for (let bug = waiting.shift(); bug !== undefined; bug = waiting.shift()) {
      const line = await measure(run, bug, part).catch((error: Error) => `not run: ${error.message}`);
      console.log(`  ${bug.name}, ${part}: ${line}`);
    }
  };
  await Promise.all(Array.from({ length: part === 'stress' ? 1 : run.jobs }, work));
}

export async function run(): Promise<Figure[]> {
  const asked: Run = { ...readSettings(process.env), checkout: currentCheckout() };
  if (asked.parts.some((part) => part !== 'stress')) buildCommand();
  for (const part of asked.parts) await measurePart(asked, part);
  const kept = readKeptResults();
  const rows = bugs.map((bug) => {
    const fresh = summarize(bug, Object.fromEntries(parts.map((part) => [part, resultOf(asked, bug, part)])));
    return { bug, ...mergeResults(kept[bug.name] ?? {}, fresh, fingerprint(bug)) };
  });
  writeKeptResults(Object.fromEntries(rows.map(({ bug, ...summaries }) => [bug.name, summaries])));
  return figuresOf(rows);
}
