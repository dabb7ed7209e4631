/** A flow need not be atomic, and the last save of a form usually wins. So only two results of taking turns are damage. */
import { callsOfSteps } from '../../dependencies/index.ts';
import type { Experiment } from '../../experiments/index.ts';
import { type Difference, differingPaths, type Line, nearestOf } from '../effects/difference.ts';
import type { Effects, Trial } from '../effects/effects.ts';
import { fieldOf } from '../effects/values.ts';
import { EXCUSES, type Excuses } from '../excuses/table.ts';

export const hasFlows = ({ calls }: Experiment): boolean => calls.some(({ variation }) => variation?.flow !== undefined);

/** The writes of a call that have had an effect. */
function writesOf({ experiment, outcome }: Trial, id: number): readonly string[] {
  const calls = callsOfSteps(experiment, outcome);
  const own = outcome.steps.filter((step) => calls.get(step) === String(id) && !step.isBackground && step.kind !== 'commit');
  return own.flatMap(({ writes, errorCode, isEmpty, signature }) => (writes.length > 0 && !errorCode && !isEmpty ? signature : []));
}

const isComplete = (run: Trial, solo: Trial): boolean =>
  solo.experiment.calls.every(({ id }) => {
    const writes = writesOf(run, id);
    return run.outcome.answers.some((answer) => answer.id === id && answer.ok) && writesOf(solo, id).every((each) => writes.includes(each));
  });

/** The fields in which two new rows have the same value that the clients have sent, while in sequence they have two values. */
function duplicatedFields({ outcome }: Trial, { extra, missing, actual }: Difference): readonly string[] {
  const sent = outcome.answers.map(({ requests }) => requests.at(-1) ?? '');
  const isSent = (text: string): boolean => sent.every((request) => request.includes(/\d+(?=\D*$)/.exec(text)?.[0] ?? text));
  return extra.flatMap((line) => {
    const isAlike = ({ fact }: Line): boolean => fact.kind === 'inserted' && fact.scope === line.fact.scope;
    const serial = isAlike(line) ? nearestOf(line, missing.filter(isAlike)) : undefined;
    const isDuplicate = (path: string, text = line.leaves.get(path) ?? '<'): boolean =>
      !text.includes('<') && isSent(text) && actual.filter((other) => isAlike(other) && other.leaves.get(path) === text).length > 1;
    return serial === undefined
      ? []
      : differingPaths(line, serial)
          .filter((path) => isDuplicate(path))
          .map(fieldOf);
  });
}

/** The last request may check again, and then store other values, such as no discount. */
function storesOtherValues(effects: Effects, trial: Trial, solo: Trial): boolean {
  const { missing, extra } = effects.differenceOf(trial, solo);
  const isNothing = (text = ''): boolean => /^(0(\.0+)?|false|)$/.test(text);
  return missing.some((line) => {
    const own = nearestOf(
      line,
      extra.filter(({ fact }) => fact.scope === line.fact.scope),
    );
    return (
      line.fact.kind === 'inserted' &&
      own !== undefined &&
      differingPaths(line, own).some((path) => isNothing(own.leaves.get(path)) || !/\d/.test(own.leaves.get(path) ?? ''))
    );
  });
}

/**
 * Whether the flows have stored a duplicate, or passed a limit: each has done all that it does alone, which happens in none of the
 * `orders`. `difference` is that from the nearest order.
 */
export function hasFlowDamage(
  effects: Effects,
  trial: Trial,
  difference: Difference,
  runs: Record<'solos' | 'orders', readonly Trial[]>,
  excuses: Excuses,
): boolean {
  const areComplete = (run: Trial): boolean => runs.solos.every((solo) => isComplete(run, solo));
  if (trial.outcome.answers.some(({ ok }) => !ok)) return false;
  const duplicates = duplicatedFields(trial, difference);
  if (duplicates.length > 0)
    return !(duplicates.every((name) => EXCUSES['stale-form'].words.field.test(name)) && excuses.allows('stale-form'));
  if (!areComplete(trial) || runs.orders.some(areComplete) || difference.extra.length === 0) return false;
  return !(runs.solos.some((solo) => storesOtherValues(effects, trial, solo)) && excuses.allows('checked-again'));
}
