/**
 * Divides the time limit of a command:
 *
 * 1. The search ends early if remedies are waiting for their trials.
 * 2. All work ends shortly before the limit, which leaves time to stop the servers and to report.
 * 3. If a step cannot be stopped, the main thread ends the command (`Io.endAfter`).
 */
import { type DescribedFinding, hasPendingRemedy } from '../../services/race-search/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import type { Io } from '../shell/verb.ts';

const REMEDIES = { share: 0.25, mostMs: 300_000 };
const SHUTDOWN = { share: 0.1, mostMs: 3000 };

/** Limits the whole command. Returns the value of `io.nowMs()` at which its work has to end. */
export const limitCommand = (io: Io, limitMs: number): number =>
  (io.endAfter?.(limitMs) ?? io.nowMs() + limitMs) - Math.min(SHUTDOWN.mostMs, SHUTDOWN.share * limitMs);

interface TimeShares {
  searchesOn(findings: readonly DescribedFinding[]): boolean;
  triesRemedies(): boolean;
}

export function shareTime(args: Arguments, io: Io, limitMs: number, endMs: () => number): TimeShares {
  const reservedMs = args.has('no-remedies') ? 0 : Math.min(REMEDIES.mostMs, REMEDIES.share * limitMs);
  return {
    searchesOn: (findings) => !io.signal.aborted && io.nowMs() < endMs() - (findings.some(hasPendingRemedy) ? reservedMs : 0),
    triesRemedies() {
      if (args.has('no-remedies') || io.signal.aborted || io.nowMs() >= endMs()) return false;
      io.progress('trying remedies; Ctrl-C skips them');
      return true;
    },
  };
}
