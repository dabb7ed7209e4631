/** Helpers for stalls on real processes. A lease may have any length, so a stall lasts until another worker repeats the stalled step. */
import { groupBy } from '../../base/core/index.ts';
import type { Outcome, Stage } from '../experiments/index.ts';
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import { hasKeys, outlineOfStep } from '../stores/index.ts';
import type { Trial } from './fault.ts';
import { withRetry } from './interruption.ts';

/** After this many renewals, the holder is assumed to keep its lease, and the stall ends. */
const MOST_HEARTBEATS = 60;

const isSameStatement = (step: ServiceStep, other: ServiceStep): boolean => step.idleSignature === other.idleSignature;

/** Lets time pass while `held` is held, for at most `ms`. The simulator always takes the whole time. */
export async function holdUntilTakeover(stage: Stage, held: ServiceStep, ms: number): Promise<void> {
  const { steps } = stage.control;
  const start = steps.length;
  const isTakenOver = (): boolean => steps.slice(start).some((step) => isSameStatement(step, held));
  const writesByStatement = (): ReadonlyMap<string, readonly ServiceStep[]> =>
    groupBy(steps.slice(start).filter(hasEffect), ({ node, signature }) => `${node} ${signature}`);
  await stage.sleep(ms, () => isTakenOver() || [...writesByStatement().values()].some(({ length }) => length > MOST_HEARTBEATS));
  if (stage.isRealTime && isTakenOver()) await stage.sleep(stage.timing.longestHoldMs);
}

/** Whether the step was sent again while its sender still waited for it. */
export const wasSentAgain = ({ stall, hit, steps }: Outcome): boolean =>
  stall === 'resumed' && hit !== null && steps.some((step) => step.isDuringHold && step !== hit.step && isSameStatement(step, hit.step));

/** Whether the stalled holder has repeated none of the writes that its successor made after the same outside call. */
export function isFenced({ stall, hit, steps }: Outcome): boolean {
  const again = steps.findIndex((step) => step.isDuringHold && hit !== null && isSameStatement(step, hit.step));
  if (stall !== 'resumed' || hit?.step.kind !== 'call' || again < 0) return false;
  const later = steps.slice(again + 1).filter(({ kind }) => kind !== 'call');
  const isHeartbeat = (write: ServiceStep): boolean => steps.filter((step) => isSameStatement(step, write)).length > 4;
  const taken = later.filter((step) => step.isDuringHold && hasEffect(step) && !isHeartbeat(step));
  const own = later.filter((step) => !step.isDuringHold && step.node === hit.step.node);
  // A write that filters only by row id is not fenced, even if it changed nothing: the successor deleted the row or set the same values.
  const isUnguarded = (step: ServiceStep): boolean =>
    hasEffect(step) || (!hasKeys(step.peer) && outlineOfStep(step).filterNames.length < 2);
  const repeats = own.some((step) => isUnguarded(step) && taken.some((write) => isSameStatement(step, write)));
  return taken.length > 0 && (!repeats || own.some(({ isRollback }) => isRollback));
}

/** Describes the stall for the report. Returns null in the simulator. */
export function describeTakeover(trial: Trial): string | null {
  const { stall, hit, heldMs } = trial.outcome;
  const [seconds, text] = [Math.round(heldMs / 1000), hit?.step.text];
  if (stall === 'gave-up') return withRetry(trial, `The answer to ${text} is so late that the service stops waiting.`);
  const ending = wasSentAgain(trial.outcome) ? ', and is sent again in the meantime' : '';
  return stall === undefined ? null : `${text} takes ${seconds} s${ending}.`;
}
