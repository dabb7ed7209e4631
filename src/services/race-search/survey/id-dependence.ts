/** Experiments give new rows large ids. Code that branches on such an id, or predicts it, then takes another path than in the recording. */
import type { Change } from '../../database-changes/index.ts';
import { type Experiment, MOST_CALLS, type RecordedOperation, type Work } from '../../experiments/index.ts';
import type { Trial } from '../effects/effects.ts';
import type { Survey } from './survey.ts';

/** With each kind of id, in turn. A write may also depend on the time, or on chance. */
const RUNS = 4;

/** The tables that the operation changes with normal ids, but not with large ids. `solo` is its run with large ids. */
export function* tablesHiddenByIds(survey: Survey, { places = [], isSingleUse }: RecordedOperation, solo: Trial): Work<readonly string[]> {
  const { experiment, outcome } = solo;
  const isChanged = (changes: readonly Change[], place: string): boolean => changes.some(({ table }) => table === place);
  const missed = [...new Set(places)].filter((place) => !isChanged(outcome.changes, place));
  const inserts = outcome.steps.some(({ accesses, sql }) => sql !== undefined && accesses.some(({ action }) => action === 'insert'));
  if (missed.length === 0 || !inserts || isSingleUse || survey.starts.recorded?.isForwardOnly) return [];
  // The counters are moved only after the prefix.
  const prefix = experiment.calls.map((call) => ({ ...call, id: MOST_CALLS + call.id }));
  const unmoved: Experiment = { ...experiment, prefix, calls: [], schedule: { kind: 'serial', turns: [] } };
  let hidden: readonly string[] = missed;
  for (let run = 0; run < RUNS && hidden.length > 0; run++) {
    const { prefixChanges } = (yield* survey.run(unmoved)).outcome;
    hidden = hidden.filter((place) => isChanged(prefixChanges, place));
    const changes = hidden.length === 0 ? [] : (yield* survey.run(experiment)).outcome.changes;
    hidden = hidden.filter((place) => !isChanged(changes, place));
  }
  return hidden;
}
