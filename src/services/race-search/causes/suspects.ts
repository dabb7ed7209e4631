/**
 * The cycles of a failed run that may have caused its damage, at most one for each step that opens a cycle. A real request has many
 * harmless cycles too, as on its session. The order here decides only where a hold cannot tell (`earliest-hold.ts`).
 */

import { groupBy } from '../../../base/core/index.ts';
import {
  type Cycle,
  callsOfSteps,
  cyclesOf,
  type Edge,
  edgesOf,
  isWriting,
  overlapInTable,
  type Use,
  usesOf,
} from '../../dependencies/index.ts';
import type { Work } from '../../experiments/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { outlineOfStep } from '../../stores/index.ts';
import type { Trial } from '../effects/effects.ts';
import { hasFlows } from '../judge/flow-damage.ts';
import type { Objection } from '../judge/judge.ts';
import { retimings, serialRun } from '../judge/serial-orders.ts';
import type { Survey } from '../survey/survey.ts';
import { EXCUSES } from '../terms/excuse-table.ts';
import { statementOf } from '../terms/statements.ts';
import { changesState, isDamaged } from './damage.ts';

type EdgeTest = (edge: Edge) => boolean;

export interface Suspect extends Cycle {
  /** The serial run in which the stale call comes last. It shows what that call does after seeing the other call's writes. */
  readonly serial: Trial;
  readonly hasDamage: boolean;
  /** The read guards the write: when the stale call runs second in a serial run, it skips the write of this cycle. */
  readonly isCheck: boolean;
  /** The statements of the stale call from the beginning of the cycle to its end. */
  readonly window: string;
  /** How many times the stale call executes its read statement within `window`. */
  readonly readCount: number;
  /** The statements at both ends of `opening` and of `closing`, each with the number of equal statements before it in its call. */
  readonly positions: readonly string[];
}

/** The steps of each call, without polls. */
export function pathsOf(survey: Survey, { experiment, outcome }: Trial): ReadonlyMap<string | undefined, readonly ServiceStep[]> {
  const [calls, steps] = [new Map(callsOfSteps(experiment, outcome)), survey.stepsOf(outcome)];
  // The hold of a request does not stop its job, so the jobs of two calls may seem to be one. A cycle between instances tells them apart.
  const holdsRequest = experiment.schedule.kind === 'overlap' && experiment.calls.length === 2 && outcome.hit?.step.isBackground === false;
  const ofJobs = steps.filter(({ isBackground, kind }) => holdsRequest && isBackground && kind !== 'job' && kind !== 'script');
  const uses = usesOf(outcome, new Map(ofJobs.map((step) => [step, String(step.node)]))).filter(({ isAssumed }) => !isAssumed);
  const stale = [...cyclesOf(edgesOf(uses)).keys()].find(({ kind }) => kind === 'rw');
  const other = stale && experiment.calls.find(({ id }) => [stale.from, stale.to].every(({ step }) => calls.get(step) !== String(id)));
  if (other) for (const step of ofJobs) if (step.node === stale.to.step.node) calls.set(step, String(other.id));
  return groupBy(steps, (step) => calls.get(step));
}

/** The first criterion in which two items differ decides. True comes first, and so does the greater number. */
type Criteria = { readonly [name: string]: boolean | number };

function orderBy<T>(items: readonly T[], criteriaOf: (item: T) => Criteria): readonly T[] {
  const rated = items.map((item) => ({ item, criteria: Object.values(criteriaOf(item)).map(Number) }));
  return rated.sort((a, b) => b.criteria.map((each, i) => each - (a.criteria[i] as number)).find(Boolean) ?? 0).map(({ item }) => item);
}

function* serialRunEndingWith(survey: Survey, { trial, order }: Objection, call: string): Work<Trial> {
  const { calls } = trial.experiment;
  const turns = orderBy(calls, ({ id }) => ({ isOtherCall: String(id) !== call })).map(({ id }) => ({ id }));
  if (calls.length === 1 || String(turns.at(-1)?.id) !== call) return order;
  const plain = serialRun(trial.experiment, turns);
  const hasJobs = survey.stepsOf(trial.outcome).some(({ isBackground }) => isBackground);
  return yield* survey.runUnlessKnown((hasJobs && retimings(trial, plain, false)[0]) || plain);
}

/** For each step of `path`, the step of `others` that stands in its place. */
export function counterpartsOf(
  path: readonly ServiceStep[],
  others: readonly ServiceStep[],
): ReadonlyMap<ServiceStep, ServiceStep | undefined> {
  const unmatched = groupBy(others, statementOf);
  return new Map(path.map((step) => [step, unmatched.get(statementOf(step))?.shift()]));
}

/**
 * A short cycle stays in one table, and the shortest has only two statements, which both calls send. But its write has to follow from
 * the read: it does damage, or the call leaves it out when it comes second.
 */
function shortestCycle(opening: Edge, closings: readonly Edge[], hasDamage: EdgeTest, isLeftOut: EdgeTest): Cycle {
  const [closing] = orderBy(closings, (edge) => {
    const { kind, from, to, data, isCertain } = edge;
    const isMirrored = statementOf(from.step) === statementOf(opening.from.step) && statementOf(to.step) === statementOf(opening.to.step);
    const writesTable = data === opening.data && isWriting(to.access);
    const isChecked = writesTable && opening.kind === 'rw' && to.index >= opening.from.index && isLeftOut(edge);
    return {
      failsOrDamagesReadTable: hasDamage(edge) && (writesTable || to.step.errorCode !== undefined),
      damagesReadRows: hasDamage(edge) && writesTable && overlapInTable(opening.from.access, to.access)?.isCertain === true,
      isSameCheckInBothCalls: isChecked && isMirrored,
      isDamageMissedByOtherCall: hasDamage(edge) && kind === 'rw' && !from.isAssumed,
      isPreventedByCheck: isChecked,
      carriesValueToOtherTable: hasDamage(edge) && isWriting(to.access) && !from.isAssumed && !to.isAssumed,
      // Otherwise the cycle with the fewest tables, guesses and steps.
      writesReadTable: writesTable && opening.kind === 'rw',
      isSameWriteInBothCalls: isMirrored && writesTable,
      hasDamage: hasDamage(edge),
      hasKnownRows: isCertain,
      followsRead: to.index > opening.from.index,
      isMissedByOtherCall: kind === 'rw',
      nearnessToRead: -Math.abs(to.index - opening.from.index),
    };
  });
  return { opening, closing: closing as Edge };
}

/** The likeliest comes first. */
export function* suspectsOf(survey: Survey, objection: Objection): Work<readonly Suspect[]> {
  const { trial } = objection;
  const paths = pathsOf(survey, trial);
  const calls = new Map([...paths].flatMap(([call = '', path]) => path.map((step) => [step, call] as const)));
  const isOnDamage = isDamaged(objection);
  const alikeInCall = groupBy(calls.keys(), (step) => `${calls.get(step)} ${statementOf(step)}`);
  const positionOf = ({ step, call }: Use): string =>
    `${alikeInCall.get(`${call} ${statementOf(step)}`)?.indexOf(step)} ${statementOf(step)}`;
  const criteria = new Map<Suspect, Criteria>();
  for (const [call, cycles] of groupBy(cyclesOf(edgesOf(usesOf(trial.outcome, calls))), ([{ from }]) => from.call)) {
    const serial = yield* serialRunEndingWith(survey, objection, call);
    const [path = [], serialPath = []] = [paths.get(call), trial.experiment.calls.length > 1 ? pathsOf(survey, serial).get(call) : []];
    const counterparts = counterpartsOf(path, serialPath);
    const isLeftOut: EdgeTest = ({ to }) => counterparts.get(to.step) === undefined;
    for (const [opening, closings] of cycles) {
      const { step, index } = opening.from;
      // A read cannot have caused what was written before it.
      const hasDamage: EdgeTest = (edge) => (edge === opening || edge.to.index >= index) && isOnDamage(edge);
      const { closing } = shortestCycle(opening, closings, hasDamage, isLeftOut);
      const informed = counterparts.get(step);
      const isRead = opening.kind === 'rw';
      const hasSameAnswer = step.writes.length === 0 && step.checksum !== undefined && informed?.checksum === step.checksum;
      const staysInDamage = closing.data === opening.data && hasDamage(closing) && (objection.kind !== 'effects' || hasDamage(opening));
      if (isRead && hasSameAnswer && !staysInDamage) continue;
      const matters = hasDamage(opening) || changesState(objection, opening);
      const between = path.slice(path.indexOf(step), path.indexOf(closing.to.step) + 1);
      const suspect = {
        opening,
        closing,
        serial,
        positions: [opening.from, opening.to, closing.from, closing.to].map(positionOf),
        window: [...new Set(between.map(statementOf))].join('\n'),
        readCount: between.filter((each) => statementOf(each) === statementOf(step)).length,
        hasDamage: hasDamage(opening) || (matters && hasDamage(closing)),
        isCheck: informed !== undefined && !hasSameAnswer && isWriting(closing.to.access) && isLeftOut(closing),
      };
      criteria.set(suspect, {
        isObserved: !opening.from.isAssumed && !opening.to.isAssumed,
        getsOtherAnswerWhenSecond: isRead && (informed !== undefined || serialPath.length === 0) && !hasSameAnswer,
        staysInDamage,
        missesChangeOfState: matters,
        canCloseOnDamage: closings.some(hasDamage),
        hasKnownRows: opening.isCertain,
        // A check decides whether a write is sent, and a count or sum what it stores.
        decidesWrite: isLeftOut(closing) || outlineOfStep(step).isAggregate,
        precedesWrite: index <= closing.to.index,
        latenessOfRead: index,
        // The rest chooses among the cycles of one read.
        readsDamagedData: hasDamage(opening),
        writesAsRival: opening.to.access.action === closing.to.access.action,
        // Any of several harmless writes may be the write that the check was meant to see, and a lock has to reach the last.
        firstDamageOrLastWrite: suspect.hasDamage ? -closing.to.index : closing.to.index,
      });
    }
  }
  const ordered = orderBy([...criteria.keys()], (suspect) => criteria.get(suspect) ?? {});
  // Each flow carries its result in its own session.
  const isOfData = ({ opening }: Suspect): boolean => !EXCUSES['session-store'].words.place.test(opening.data.replace(/^\S+ /, ''));
  const possible = hasFlows(trial.experiment) && ordered.some(isOfData) ? ordered.filter(isOfData) : ordered;
  return Array.from(groupBy(possible, ({ opening }) => opening.from.step).values(), ([first]) => first as Suspect);
}
