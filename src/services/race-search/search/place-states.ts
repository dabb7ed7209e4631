/** Gives each entry of the list its state: a race, tried without a race, or not reached. When in doubt, a place is not reached. */

import { groupBy } from '../../../base/core/index.ts';
import type { PredictedCycle, Use } from '../../dependencies/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { isSqlServer } from '../../stores/index.ts';
import { routeOf } from '../confirmation/requests.ts';
import { type ComparisonFinding, type ReviewItem, withAliases } from '../judge/finding.ts';
import { OBSTACLES, type Obstacle, type ObstacleId, type Place } from '../report/places.ts';
import type { Profile, Survey } from '../survey/survey.ts';
import { swappingEdits } from '../survey/values/other-values.ts';
import { inOneTransaction, isSameStatement, statementOf } from '../terms/statements.ts';
import { type Entry, isFinished, type PlaceList } from './place-list.ts';
import { addCauseOf, labelIn, racesOf } from './place-races.ts';

export interface SearchState {
  readonly findings: readonly ComparisonFinding[];
  readonly review: readonly ReviewItem[];
  /** The labels of the pairs with a suspected race that was not confirmed. */
  readonly doubted: ReadonlySet<string>;
  readonly isQuick: boolean;
  /** The places at which faults were tried. */
  readonly ofFaults?: readonly Place[];
  /** Why the search stopped before the end of the list. Null if it finished the list. */
  readonly end: 'out-of-time' | 'first-finding' | 'breakdown' | null;
}

const STATES: readonly Place['state'][] = ['race', 'not-reached', 'tried'];

/** A place describes code, so it omits the values of a run, which may be credentials. */
const withoutValues = ({ statement, text }: ServiceStep): string => statement ?? text;

/** A request that needs the row which the other request creates cannot come first. */
const needsCreatedRow = ({ first, rival, closing }: PredictedCycle): boolean =>
  closing.data === rival.data &&
  ((closing.access.action === 'insert' && rival.access.action === 'delete') ||
    (rival.access.action === 'insert' && closing.access.action !== 'insert' && !first.step.isEmpty));

function obstacleOf(id: ObstacleId, label = '', rival = ''): Obstacle {
  const { reason, action } = OBSTACLES[id];
  return { reason: reason.replace('RIVAL', () => rival), action: action.replace('PAIR', () => label) };
}

/** The obstacle for the first rival statement that no pair managed to overlap with this place. */
function missedRivalOf({ cycles }: Survey, { overlaps, rivals, step }: Entry): Obstacle | undefined {
  for (const alike of groupBy([...overlaps.values()], ({ cycle }) => cycle && statementOf(cycle.rival.step)).values()) {
    const tries = alike.flatMap(({ visits, cycle }) => visits.map(({ label }) => ({ label, cycle, id: cycles.obstacleAt(label, step) })));
    const missed = tries.find(({ id, cycle }) => id === 'missed-step' || cycle === undefined || !needsCreatedRow(cycle));
    if (tries.length === 0) return obstacleOf('not-held', [...rivals.keys()][0]);
    if (missed?.id !== undefined && tries.every(({ id }) => id !== undefined))
      return obstacleOf(missed.id, missed.label, rivals.get(missed.label));
  }
  const tries = [...rivals].map(([label, rival]) => ({ label, rival, id: cycles.obstacleAt(label, step) }));
  return tries[0]?.id !== undefined && tries.every(({ id }) => id !== undefined)
    ? obstacleOf(tries[0].id, tries[0].label, tries[0].rival)
    : undefined;
}

const rowOf = (step?: ServiceStep): string => JSON.stringify([step?.signature, step?.accesses[0]?.where]);

/** Finds a statement that a loop repeats within one transaction, locking a different row each time. Returns its first execution. */
function lockInLoopOf({ trace: { uses, steps } }: Profile): ServiceStep | undefined {
  const locks = uses.filter(
    ({ step, access, isAssumed }) =>
      isSqlServer(step.peer) && !isAssumed && !access.isImplied && !step.isEmpty && ['lock', 'update'].includes(access.action),
  );
  const isRepeated = ({ step, index }: Use): boolean =>
    locks.some(
      (later) =>
        later.index > index &&
        later.step.signature === step.signature &&
        rowOf(later.step) !== rowOf(step) &&
        inOneTransaction(steps, step, later.step),
    );
  return locks.find(isRepeated)?.step;
}

/** Adds the reads seen only with other states or values. Returns the obstacles met while trying variations and limits. */
function addLaterReads(survey: Survey, list: PlaceList): ReadonlyMap<Entry, Obstacle> {
  const entryIn = (label: string, step: ServiceStep, held?: string): Entry => {
    const pair = label.split('+');
    const sends = (name: string): boolean => survey.profiles.get(name)?.trace.steps.some((each) => isSameStatement(each, step)) === true;
    const operation = held ?? pair.find(sends) ?? (pair[0] as string);
    return list.entryOf('read', [operation, pair.find((name) => name !== operation) ?? operation], step);
  };
  for (const { label, read, operation } of survey.cycles.reads.values()) entryIn(label, read.step, operation);
  const obstacles = new Map<Entry, Obstacle>();
  for (const { label, read, reason } of survey.cycles.abandoned.values()) {
    const entry = entryIn(label, read.step);
    obstacles.set(entry, obstacleOf(reason, label, entry.rivals.get(label)));
  }
  for (const profile of survey.profiles.values()) {
    const { operation, found } = profile;
    // The variations swap two fields, but do not reorder a list.
    const sendsList = found.outcome.answers.some(({ requests }) => requests.some((request) => /\[|%5B/i.test(request)));
    const isOpen = survey.starts.isRecorded(operation) && (sendsList || swappingEdits(survey, profile).length === 0);
    const step = isOpen ? lockInLoopOf(profile) : undefined;
    // Another recorded request for the same rows shows whether the order changes.
    const isRepeated = (other: Profile): boolean => other !== profile && other.trace.steps.some((each) => rowOf(each) === rowOf(step));
    if (step === undefined || [...survey.profiles.values()].some(isRepeated)) continue;
    const entry = list.entryOf('lock-order', [operation, operation], step);
    if (entry.overlaps.size === 0) obstacles.set(entry, obstacleOf('one-order'));
  }
  for (const { operation, unreachedLimit } of survey.profiles.values())
    if (unreachedLimit?.reads[0] !== undefined) {
      const entry = list.entryOf('read', [operation, operation], unreachedLimit.reads[0].step);
      if (obstacles.get(entry)?.reason !== OBSTACLES['random-amount'].reason)
        obstacles.set(entry, { reason: unreachedLimit.reason, action: unreachedLimit.action });
    }
  return obstacles;
}

/** The races come first, and then the places that were not reached. */
export function describePlaces(survey: Survey, list: PlaceList, state: SearchState): readonly Place[] {
  const { findings, review, doubted, end, isQuick, ofFaults = [] } = state;
  const obstacles = addLaterReads(survey, list);
  for (const finding of findings) addCauseOf(finding, list);
  const entries = [...list.entries];
  const races = racesOf(survey, entries, findings);
  const obstacleInPair = (entry: Entry): Obstacle | undefined => {
    const [missed, met] = [missedRivalOf(survey, entry), obstacles.get(entry)];
    if (met !== undefined && (entry.overlaps.size === 0 || met.reason === OBSTACLES['one-item'].reason)) return met;
    // The usual advice, to drop `--quick`, does not apply to a whole search.
    return missed?.action === OBSTACLES['not-held'].action && !isQuick
      ? { ...missed, action: OBSTACLES['idle-rival'].action }
      : (missed ?? met);
  };
  const obstacleAt = (entry: Entry): Obstacle | undefined => {
    if (end !== null && !(entry.overlaps.size > 0 && isFinished(entry)))
      return obstacleOf(end === 'out-of-time' && list.isBegun(entry) ? 'partly-tried' : end);
    const label = [...entry.rivals.keys()].find((each) => doubted.has(each));
    const hasAddedRows = (name: string): boolean =>
      survey.profiles.get(name)?.nearLimit?.repetitions.some((each) => each.extrapolation) === true;
    return label === undefined
      ? obstacleInPair(entry)
      : obstacleOf(label.split('+').some(hasAddedRows) ? 'made-rows' : 'unconfirmed', label);
  };
  const stateOf = (entry: Entry): Pick<Place, 'state' | 'finding' | 'review' | 'obstacle'> => {
    const finding = races.get(entry);
    if (finding !== undefined && !finding.isUnconfirmed) return { state: 'race', finding: finding.name };
    const obstacle = finding === undefined ? obstacleAt(entry) : obstacleOf('unconfirmed', labelIn(finding.name));
    if (obstacle !== undefined) return { state: 'not-reached', obstacle };
    const item = review.find((each) => withAliases(each).some((name) => entry.rivals.has(labelIn(name))));
    return { state: 'tried', ...(item && { review: item.name }) };
  };
  const places = entries.map((entry): Place => {
    const { kind, step, overlaps } = entry;
    const operations = survey.knowledge.operations.filter((name) => entry.operations.has(name));
    const following = [...overlaps.values()].flatMap(({ cycle }) => (cycle === undefined ? [] : withoutValues(cycle.closing.step)));
    return {
      kind,
      operations,
      request: routeOf(survey, operations[0] as string),
      statement: withoutValues(step),
      source: step.line ?? null,
      following: [...new Set(following)],
      rivals: [...new Set(entry.rivals.values())].sort(),
      ...stateOf(entry),
    };
  });
  const indexOf = ({ operations }: Place): number => survey.knowledge.operations.indexOf(operations[0] as string);
  return [...places, ...ofFaults].sort((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state) || indexOf(a) - indexOf(b));
}
