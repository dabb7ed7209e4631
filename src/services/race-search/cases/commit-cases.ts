/** The experiments for races within one statement: a write in autocommit waits before its commit while the other call runs. */
import { candidatesOf, mayRaceWithin } from '../../dependencies/index.ts';
import type { Experiment, OperationCall, ServiceStep, Work } from '../../experiments/index.ts';
import { whyCommitCannotWait } from '../../wire/index.ts';
import type { Trial } from '../effects/effects.ts';
import { statementsOf } from '../remedies/statements.ts';
import { succeeded } from '../survey/survey.ts';
import { type CaseContext, isEarlyOccurrence, overlapAt } from './context.ts';

function findObstacle({ survey }: CaseContext, step: ServiceStep, { outcome }: Trial): string | null {
  if (survey.knowledge.isRealTime !== true) return 'the simulator cannot delay its commit, unlike `lightcone check`';
  const reason = whyCommitCannotWait(step.peer, statementsOf(step).join(''));
  if (reason !== null) return reason;
  if (step.commitsEarly) return step.peer === 'mysql' ? 'it uses a table without transactions, such as MyISAM' : 'it commits by itself';
  const asksForCount = step.peer === 'mysql' && outcome.steps.some(({ text }) => /\brow_count\(/i.test(text));
  return asksForCount ? 'a delayed commit would reset ROW_COUNT()' : null;
}

/** `held` and `other` are the runs that the two calls of `group` have alone. */
export function* holdBeforeCommit(context: CaseContext, group: Experiment, step: ServiceStep, held: Trial, other: Trial): Work<void> {
  // Without its values, a statement gets one line for all pairs.
  const addLimit = (reason: string): void =>
    context.addLimit(
      `races within one statement at \`${step.signature.replace(/^.*?: /, '')}\`, because ${reason}; statements that are sent one by one in a transaction are tested`,
    );
  const obstacle = findObstacle(context, step, held);
  if (obstacle !== null) return addLimit(obstacle);
  const calls = [held, other].map(({ experiment }) => experiment.calls[0] as OperationCall);
  const hit = (yield* context.attempt(overlapAt(context, group, step, calls, [other])))?.hit?.step;
  if (hit && !hit.awaitsCommit && !hit.isInTransaction) addLimit('its driver sends it in a way that leaves no commit to delay');
}

export function* commitCases(context: CaseContext, group: Experiment, held: Trial, other: Trial): Work<void> {
  const { survey } = context;
  const trace = succeeded(other) ? survey.traceOf(other) : survey.profileOf((other.experiment.calls[0] as OperationCall).operation).trace;
  for (const { step } of mayRaceWithin(trace) ? candidatesOf(survey.traceOf(held), trace) : [])
    if (step.isBeforeCommit && isEarlyOccurrence(step)) yield* holdBeforeCommit(context, group, step, held, other);
}
