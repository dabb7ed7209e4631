/** Lets the jobs run, once for each new cause that has shown without them. They may mend the damage, or they may be the damage. */
import { intersects, nameOfChange, nameOfFact } from '../../dependencies/index.ts';
import { type Experiment, hasMissedAim, isWholeRun, type Work } from '../../experiments/index.ts';
import type { Trial } from '../effects/effects.ts';
import type { Examiner, Verdict } from '../judge/examiner.ts';
import type { Objection } from '../judge/judge.ts';
import { watchOperation } from '../survey/profiling.ts';
import type { Survey } from '../survey/survey.ts';
import { Excuses } from '../terms/excuse-table.ts';

/** Whether background work may have been cut off in the experiment. */
export function mayLackJobs(survey: Survey, experiment: Experiment): boolean {
  const { calls } = experiment;
  if (isWholeRun(experiment)) return false;
  const isUnwatched = calls.some(({ operation }) => (survey.profiles.get(operation)?.watch ?? 'long') !== 'long');
  return calls.every(({ holdsPollers }) => holdsPollers) || (isUnwatched && survey.routine.hasSeenLateWork);
}

const rowsAddedTo = (name: string, { outcome }: Trial): number =>
  outcome.changes.filter((change) => change.before === null && intersects([name], [nameOfChange(change)])).length;

/** Whether some of the damage lasts until the jobs have ended, and is in data that no background work writes. */
function* outlastsJobs(survey: Survey, objection: Objection): Work<boolean> {
  if (objection.kind !== 'effects') return objection.kind !== 'results';
  const [{ trial, difference }, { routine, timing, knowledge }] = [objection, survey];
  const { writes } = survey.useOf(trial.outcome);
  const damaged = [...difference.extra, ...difference.missing].map(({ fact }) => nameOfFact(fact));
  const calls = trial.experiment.calls.map(({ holdsPollers, ...call }) => call);
  const waitsMs = [...(routine.uses(writes) ? [survey.shortWaitMs + routine.pollMs(writes)] : []), timing.longWaitMs + timing.quietMs];
  for (const settleMs of waitsMs) {
    const later = yield* survey.run({ ...trial.experiment, calls, settleMs });
    const steps = survey.stepsOf(later.outcome).filter(({ isBackground }) => isBackground);
    const { extra, missing } = knowledge.effects.differenceOf(later, trial, { excuses: new Excuses(() => false) });
    const changed = [...[...extra, ...missing].map(({ fact }) => nameOfFact(fact)), ...steps.flatMap((step) => step.writes)];
    const lasting = hasMissedAim(later.experiment, later.outcome) ? [] : damaged.filter((name) => !intersects([name], changed));
    // Jobs that only mark their rows leave a surplus row. If they call a host, that call says more.
    const keepsSurplus = (name: string): boolean =>
      rowsAddedTo(name, later) === rowsAddedTo(name, trial) && rowsAddedTo(name, trial) > rowsAddedTo(name, objection.order);
    if (lasting.length === 0 && (steps.some(({ kind }) => kind === 'call') || !damaged.some(keepsSurplus))) return false;
    // A poll that has found nothing may wait for the rows to age.
    const haveJobsRun = steps.some((step) => survey.isPoll(step));
    if (haveJobsRun && (lasting.length === 0 || lasting.some((name) => !routine.uses([name])))) break;
  }
  return true;
}

/** Null if the jobs make no difference to the suspicion. Otherwise what is left to object to when they run. */
export function* judgeWithJobs(survey: Survey, examiner: Examiner, suspicion: Objection): Work<Verdict | null> {
  const { experiment } = suspicion.trial;
  const needsPollers = experiment.calls.some(({ operation }) => survey.knowledge.outcomes.pollerUsers.has(operation));
  // A rare timer may have written in the first try, and all that follows is far slower than a second try.
  for (let tries = needsPollers ? 0 : 2; tries > 0; tries--) if (yield* outlastsJobs(survey, suspicion)) return null;
  for (const { operation } of experiment.calls) yield* watchOperation(survey, operation, 'long');
  return (yield* examiner.judge(survey.withJobs(experiment))).verdict;
}
