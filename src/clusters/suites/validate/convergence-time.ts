/** Runs a scenario of writes and times its convergence. The clock starts at the heal or the last acknowledgement, whichever is later. */
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import type { Convergence } from './convergence.ts';
import { type Judgement, judgeRun } from './judge.ts';
import { partitionWindow } from './partition-evidence.ts';
import { perform, type TargetRun, type ValidationTarget } from './target.ts';

/** The time that any target gets to converge after a heal. */
export const HEAL_LIMIT_MS = 60_000;

interface Timed {
  readonly acknowledged: number;
  /** The time until every node had returned every value; null if that never happened. */
  readonly timeMs: number | null;
  /** The time until which some node certainly lacked a value. */
  readonly staleMs: number;
  readonly totalMs: number;
}

export interface ConvergenceTime extends Timed, Judgement {
  readonly run: TargetRun;
  readonly unsupported: string | null;
}

const rounded = (ms: number): number => Math.round(Math.max(0, ms) * 1000) / 1000;

function timed({ trace, violation }: TargetRun, found: Convergence, limitMs: number): Timed {
  const { acknowledged, convergedMs } = found;
  const healMs = partitionWindow(trace)?.untilMs ?? 0;
  const startMs = Math.max(Number.isFinite(healMs) ? healMs : 0, found.lastAckMs);
  const measured = acknowledged > 0 && found.undecided === null && violation === null;
  return {
    acknowledged,
    timeMs: measured && convergedMs !== null ? rounded(convergedMs - startMs) : null,
    staleMs: measured ? rounded(found.staleMs - startMs) : 0,
    totalMs: rounded(convergedMs ?? (measured ? startMs + limitMs : startMs)),
  };
}

/** Without a fault, each of the two read-backs is timed from its own last acknowledgement. The slower one counts. */
function withOverwrites(first: Timed, second: Timed): Timed {
  return {
    acknowledged: first.acknowledged,
    timeMs: first.timeMs === null || second.timeMs === null ? null : Math.max(first.timeMs, second.timeMs),
    staleMs: Math.max(first.staleMs, second.staleMs),
    totalMs: second.totalMs,
  };
}

export async function measureConvergence(target: ValidationTarget, scenario: Scenario, limitMs: number): Promise<ConvergenceTime> {
  const run = await perform(target, scenario, { readBackMs: limitMs });
  const { violation, overwriteConvergence: second } = run;
  const found = run.convergence as Convergence;
  const first = timed(run, found, limitMs);
  const judgement = judgeRun(target, run, scenario.faults.length === 0 ? '' : `not converged ${limitMs / 1000} s after the heal: `);
  return {
    ...(second === undefined || scenario.faults.length > 0 ? first : withOverwrites(first, timed(run, second, limitMs))),
    ...judgement,
    ...(found.acknowledged === 0 ? { doubts: [run.undecided ?? 'no write was acknowledged'] } : {}),
    run,
    unsupported: violation === null ? (found.unsupported ?? null) : null,
  };
}
