/** Ranks the damage of a conflict, so that a report can begin with the worst finding. It never changes a verdict. */
import { dataBeyondAppends, intersects, nameOfFact } from '../../dependencies/index.ts';
import { hasKeys, outlineOfStep } from '../../stores/index.ts';
import type { Conflict } from '../causes/conflicts.ts';
import type { Difference, Line } from '../effects/difference.ts';
import type { Trial } from '../effects/effects.ts';
import { isNumber } from '../effects/values.ts';
import { cacheRaceOf } from '../judge/cache-races.ts';
import type { Impact } from '../judge/finding.ts';
import type { CallFailure, Objection } from '../judge/judge.ts';
import { type Discrepancy, discrepanciesOf } from '../report/harm/discrepancies.ts';
import { collisionWith } from '../report/harm/harm.ts';
import type { Survey } from '../survey/survey.ts';

/** Names of fields that hold an amount. Any other wrong number, such as a view counter, ranks as `counter`. */
const AMOUNT = /amount|balance|credit|price|cents|total|stock|quantity|points|quota|remaining|available|fund|paid|discount/i;

const countSuccesses = ({ outcome }: Trial): number => outcome.answers.filter(({ ok }) => ok).length;

const hasExtraSuccess = ({ trial, order }: Objection): boolean => countSuccesses(trial) > countSuccesses(order);

/** All fields of an extra or missing row are checked, so that a payment that is booked twice counts as a wrong amount. */
const hasWrongAmount = (difference: Difference): boolean =>
  discrepanciesOf(difference).some(({ line: { fact, leaves }, fields }) =>
    (fields.length > 0 ? fields.map(({ path }) => path) : [...leaves.keys()]).some(
      (path) => AMOUNT.test(path.slice(fact.scope.length)) && isNumber(leaves.get(path)),
    ),
  );

/** Whether the request got a duplicate key, or would have been refused anyway. Deadlocks and locked databases do not count. */
function isErrorOfLoser({ trial, order }: Objection, failure: CallFailure): boolean {
  if (failure.kind === 'fault') return failure.name === 'failed-job';
  if (failure.kind === 'a failed statement') return collisionWith(trial, failure.errorCode) === 'a duplicate key';
  if (failure.kind !== 'server-error') return failure.kind === 'a duplicate key';
  const isRefusedAnyway = countSuccesses(order) <= countSuccesses(trial);
  return isRefusedAnyway || trial.outcome.steps.some(({ collision }) => collision === 'a duplicate key');
}

/** Whether the request fills a table that it found empty, and no request deletes from that table. Such a race can happen only once. */
function needsEmptyTable({ profiles }: Survey, { cycle, objection }: Conflict, difference: Difference): boolean {
  if (cycle === undefined || cycle.closing.data !== cycle.opening.data || cycle.closing.to.access.action !== 'insert') return false;
  const { step, access } = cycle.opening.from;
  const { conditions, greatestOf, isExistenceCheck } = outlineOfStep(step);
  if (hasKeys(step.peer) || conditions?.length !== 0) return false;
  // Code may count rows to enforce a limit or pick the next number. Such a race does not need an empty table.
  const hasWrongNumber = discrepanciesOf(difference).some(({ fields }) => fields.some(({ actual }) => /\d/.test(String(actual))));
  const testsEmptiness = isExistenceCheck || !(hasExtraSuccess(objection) || hasWrongNumber);
  const isEmpty = (step.isEmpty || step.countsZero === true) && greatestOf === null && testsEmptiness;
  const accesses = [...profiles.values()].flatMap(({ paths }) => paths.flat()).flatMap((each) => each.accesses);
  return isEmpty && !accesses.some(({ name, action }) => name === access.name && action === 'delete');
}

/** Whether only log rows are wrong: inserted rows outside the conflict's dependency cycle that no observed statement reads. */
function isOnlyInLog({ profiles }: Survey, { objection, cycle }: Conflict, damaged: readonly Line[]): boolean {
  if (objection.kind !== 'effects' || cycle?.hasDamage !== false) return false;
  const used = dataBeyondAppends([...objection.trial.outcome.steps, ...[...profiles.values()].flatMap(({ paths }) => paths.flat())]);
  return damaged.every(({ fact }) => fact.kind === 'inserted' && !intersects([nameOfFact(fact)], used));
}

export function impactOf(survey: Survey, conflict: Conflict): Impact {
  const { objection } = conflict;
  if (objection.kind === 'error') return isErrorOfLoser(objection, objection.failure) ? 'server-error' : 'other';
  if (objection.kind === 'answer') return 'other';
  const damaged = [...objection.difference.extra, ...objection.difference.missing];
  if (damaged.some(({ fact }) => fact.kind === 'called') || hasWrongAmount(objection.difference)) return 'amount';
  if (needsEmptyTable(survey, conflict, objection.difference)) return 'empty-table';
  if (hasExtraSuccess(objection) && conflict.cycle?.opening.from.step.aggregate !== undefined) return 'amount';
  if (isOnlyInLog(survey, conflict, damaged)) return 'log';
  const cacheRace = cacheRaceOf(objection);
  if (cacheRace !== undefined) return cacheRace.name === 'early-clear' ? 'data' : 'other';
  const ambient = survey.starts.recorded?.ambientEffects ?? [];
  const isSideData = ({ fact }: Line): boolean => fact.expires || ambient.some(({ place }) => place === fact.place);
  if (damaged.length > 0 && damaged.every(isSideData)) return 'other';
  const isCounter = ({ line, fields }: Discrepancy): boolean => line.fact.kind === 'updated' && isNumber(fields[0]?.actual);
  return !hasExtraSuccess(objection) && damaged.length > 0 && discrepanciesOf(objection.difference).every(isCounter) ? 'counter' : 'data';
}
