/** Compares two replays of the whole recording: their stored data, their outside calls, and the answer to each request. */
import { intersects, nameOfFact } from '../../dependencies/index.ts';
import type { Experiment, Work } from '../../experiments/index.ts';
import type { ReplayDifference, ReplayScope } from '../../faults/index.ts';
import { hasKeys } from '../../stores/index.ts';
import { type Difference, differingPaths, isEmpty, keeping, type Line } from '../effects/difference.ts';
import type { Trial } from '../effects/effects.ts';
import { fieldOf } from '../effects/values.ts';
import { EXCUSES, type Excuses, snakeCase } from '../terms/excuse-table.ts';
import type { Knowledge, Objection } from './judge.ts';

/** If the line is an answer, returns the id of its call. Undefined for stored data and outside calls. */
export const callIdOf = ({ fact }: Line): number | undefined => (fact.store === 'answer' ? Number(fact.value.call) : undefined);

/** The fields in which a view's answer differs when that view is repeated at once, such as a count of requests. */
function unsteadyPathsOf({ fact }: Line, expected: readonly Line[], { calls }: Experiment): readonly string[] {
  const views = calls.filter(({ operation, isView }) => isView && operation === fact.place);
  const answers = expected.filter((line) => views.some(({ id }) => id === callIdOf(line)));
  return answers.flatMap((line) =>
    answers.flatMap((next) => (callIdOf(next) === Number(callIdOf(line)) + 1 ? differingPaths(line, next) : [])),
  );
}

/** Whether two answers differ only in fields that describe the process or the cache that has answered. */
function differsInOrigin(line: Line, { extra, missing, expected }: Difference, experiment: Experiment): boolean {
  const twin = [...extra, ...missing].find((other) => other !== line && callIdOf(other) === callIdOf(line));
  const isOrigin = (path: string): boolean =>
    unsteadyPathsOf(line, expected, experiment).includes(path) || EXCUSES['answer-origin'].words.field.test(snakeCase(fieldOf(path)));
  return callIdOf(line) !== undefined && twin !== undefined && differingPaths(line, twin).every(isOrigin);
}

function differenceInScope({ effects }: Knowledge, trial: Trial, reference: Trial, scope: ReplayScope, excuses: Excuses): Difference {
  const [actual, expected] = scope.isReferenceWrong ? [reference, trial] : [trial, reference];
  const all = effects.differenceOf(actual, expected, { excuses });
  const ofViews = [trial, reference].flatMap(({ experiment: { calls }, outcome: { steps } }) =>
    steps.flatMap(({ call, writes }) => (calls.find(({ id }) => `${id}` === call)?.isView ? writes : [])),
  );
  const isCompared = (line: Line): boolean => {
    const [id, data] = [callIdOf(line), [nameOfFact(line.fact)]];
    if (id !== undefined)
      return (
        (scope.comparedIds?.includes(id) ?? true) && !(differsInOrigin(line, all, reference.experiment) && excuses.allows('answer-origin'))
      );
    // Keys that views write are not compared, because a stale cache entry shows in the later answers.
    return !intersects(data, scope.ignoredData ?? []) && !(hasKeys(line.fact.store) && intersects(data, ofViews));
  };
  return keeping(all, isCompared);
}

/** Null if the replays agree. If a request has failed before any other difference, the objection is only about that request. */
export function* compareReplays(
  knowledge: Knowledge,
  [trial, reference]: readonly [Trial, Trial],
  scope: ReplayScope,
  excuses: Excuses,
): Work<ReplayDifference<Objection> | null> {
  if (isEmpty(differenceInScope(knowledge, trial, reference, scope, excuses))) return null;
  const twin = { ...reference.experiment, isTwin: true };
  knowledge.effects.learnNoise(reference, { experiment: twin, outcome: yield* knowledge.outcomes.of(twin) });
  const all = differenceInScope(knowledge, trial, reference, scope, excuses);
  const lines = [...all.extra, ...all.missing];
  if (lines.length === 0) return null;
  const wrongIds = [...new Set(lines.flatMap((line) => callIdOf(line) ?? []))].sort((a, b) => a - b);
  const first = lines.find((line) => callIdOf(line) === wrongIds[0] && wrongIds.length > 0);
  const hasFailed = first !== undefined && trial.outcome.answers.find(({ id }) => id === wrongIds[0])?.ok === false;
  const hasWrongData = !hasFailed && lines.some((line) => callIdOf(line) === undefined);
  const shown = hasWrongData ? all : keeping(all, (line) => (hasFailed ? callIdOf(line) === wrongIds[0] : callIdOf(line) !== undefined));
  const difference = hasWrongData || first === undefined ? shown : { ...shown, focus: { place: first.fact.place, columns: [] } };
  return {
    wrongIds,
    hasWrongData,
    places: [...new Set(lines.map(({ fact }) => fact.place))],
    objection: (remark) => ({ kind: 'effects', trial, order: reference, difference, ...(remark && { remark }) }),
  };
}
