/** The parts of a comparison, in the order in which they are tried. */

import { conflicts } from '../../dependencies/index.ts';
import type { Work } from '../../experiments/index.ts';
import { CALL_FAULTS, isKindOfRepetition } from '../../faults/index.ts';
import { labelOf } from '../judge/finding.ts';
import { shareData } from '../reduction/commuting-pairs.ts';
import type { ComparedProgram, ComparisonOptions } from '../report/result.ts';
import type { Profile, Survey } from '../survey/survey.ts';
import type { CaseContext } from './context.ts';
import { faultCases } from './fault-cases.ts';
import { namesPeriodicWork, namesWholeProgram, parseFindingName } from './named-finding.ts';
import { pairCases, recordedPairCases, sharedVariableCases } from './pair-cases.ts';
import { tripleCases, triplesOf } from './triple-cases.ts';
import { mayMixValues, rollbackPairsOf } from './variable-cases.ts';

/** The experiments of one pair or triple, the retries or the redeliveries of one operation, all periodic work, or all replays. */
export interface Unit {
  readonly kind: 'pairs' | 'triples' | 'retries' | 'redeliveries' | 'timers' | 'replays';
  /** Its operations, as the names of its findings have them. */
  readonly label: string;
  /** It is left out if one of these units has a finding, which it would only show again. */
  readonly parts: readonly string[];
  /** The user has asked for one of its findings. */
  readonly isNamed?: boolean;
  cases(context: CaseContext): Work<void>;
}

/** False if the comparison runs only for `atLeastOnce`, because the program has a `check`. */
export const comparesRaces = ({ compare, comparesRedelivery }: ComparedProgram): boolean => compare || !comparesRedelivery;

const REPETITIONS = CALL_FAULTS.filter(({ effect }) => effect === 'repeats');

const labelOfProfiles = (...profiles: readonly Profile[]): string => labelOf(profiles.map(({ operation }) => operation));

export interface Units {
  readonly units: readonly Unit[];
  readonly skippedPairs: number;
}

/** The operations in the name of a finding. Empty if it has none, as for a crash. */
export const operationsNamedBy = (only: string | undefined, program: ComparedProgram): readonly string[] => [
  ...new Set(parseFindingName(only, program)?.operations),
];

function casesOfPair(survey: Survey, a: Profile, b: Profile, isBlind: boolean): typeof pairCases | null {
  const { starts } = survey;
  const sharesData = (a === b && (isBlind || !a.isReader)) || (isBlind ? conflicts(a.data, b.data) : shareData(a, b));
  if (starts.isRecorded(a.operation) || starts.isRecorded(b.operation))
    return sharesData && starts.candidatesOf(a.operation, b.operation).length > 0 ? recordedPairCases : null;
  if (sharesData) return pairCases;
  // A request that waits for nothing is never interrupted.
  const waits = ({ data }: Profile): boolean => data.reads.length + data.writes.length > 0;
  return waits(a) && waits(b) && (isBlind || mayMixValues(survey, a, b)) ? sharedVariableCases : null;
}

/** Null if the pair is skipped. `a` comes before `b` in the survey. */
export function pairUnit(survey: Survey, a: Profile, b: Profile, isBlind = survey.searchesBlindly): Unit | null {
  const cases = casesOfPair(survey, a, b, isBlind);
  return (
    cases && {
      kind: 'pairs',
      label: labelOfProfiles(a, b),
      parts: [],
      cases: (context) => cases({ ...context, searchesBlindly: isBlind }, a, b),
    }
  );
}

function listRaceUnits(survey: Survey, { interruptions, only }: ComparisonOptions, named: readonly string[], involving?: string): Units {
  const { starts, searchesBlindly } = survey;
  const profiles = [...survey.profiles.values()];
  // An operation with itself is the likeliest to race.
  const pairs = [
    ...profiles.map((each) => [each, each] as const),
    ...profiles.flatMap((a, i) => profiles.slice(i + 1).map((b) => [a, b] as const)),
  ];
  const blindGroups = [named, ...rollbackPairsOf(survey)];
  const sharing = pairs.flatMap(([a, b]) => {
    if (involving !== undefined && a.operation !== involving && b.operation !== involving) return [];
    const unit = pairUnit(
      survey,
      a,
      b,
      searchesBlindly || blindGroups.some((group) => group.includes(a.operation) && group.includes(b.operation)),
    );
    if (unit === null) return [];
    return { unit, comesLast: starts.comesLast(a.operation) || starts.comesLast(b.operation) };
  });
  sharing.sort((a, b) => Number(a.comesLast) - Number(b.comesLast));
  const singleUse = starts.recorded?.operations.flatMap(({ name, isSingleUse }) => (isSingleUse ? name : [])) ?? [];
  const asked = CALL_FAULTS.filter(({ name, effect }) => interruptions.includes(name) && (effect === 'interrupts' || effect === 'delays'));
  const ofKind = asked.filter(({ findingKind }) => only?.startsWith(`${findingKind}:`));
  const faults = ofKind.some(({ effect }) => effect === 'delays') ? ofKind : asked;
  const interrupted = faults.length === 0 ? [] : profiles.filter(({ isReader, operation }) => !isReader && !singleUse.includes(operation));
  const units = [
    ...sharing.map(({ unit }) => unit),
    ...interrupted.map(
      (each): Unit => ({ kind: 'retries', label: each.operation, parts: [], cases: (context) => faultCases(context, each, faults) }),
    ),
    ...triplesOf(survey, named).map((triple): Unit => {
      const [a, b, c] = triple;
      const parts = [labelOfProfiles(a, b), labelOfProfiles(a, c), labelOfProfiles(b, c), labelOfProfiles(...triple)];
      return { kind: 'triples', label: labelOfProfiles(...triple), parts, cases: (context) => tripleCases(context, triple) };
    }),
  ];
  return { units, skippedPairs: pairs.length - sharing.length };
}

/** Periodic work is compared once for the whole program, if the runner can let a day pass. */
function listPeriodicUnits(survey: Survey, { interruptions, only }: ComparisonOptions): readonly Unit[] {
  const { runner, profiles } = survey;
  const [profile] = profiles.values();
  const faults = CALL_FAULTS.filter(
    ({ name, effect, needs }) => effect === 'waits' && interruptions.includes(name) && runner.abilities.includes(needs.ability),
  );
  if (profile === undefined || faults.length === 0 || (only !== undefined && !namesPeriodicWork(only))) return [];
  return [{ kind: 'timers', label: 'periodic work', parts: [], cases: (context) => faultCases(context, profile, faults) }];
}

/** The replays of the whole recording and of the startup. With `isQuick`, only those of a quick comparison. */
export function listReplayUnits(survey: Survey, { interruptions, only }: ComparisonOptions, isQuick = false): readonly Unit[] {
  const { runner, profiles, starts } = survey;
  const [profile] = profiles.values();
  const faults = CALL_FAULTS.filter(({ name, effect, needs, findingKind }) => {
    const isAskedFor = interruptions.includes(name) && (only === undefined || only.split(':', 1)[0] === findingKind);
    return effect === 'replays' && isAskedFor && runner.abilities.includes(needs.ability);
  });
  const hasWork = starts.recorded?.whole !== undefined || faults.some(({ needs }) => needs.ability !== 'replay');
  if (profile === undefined || faults.length === 0 || !hasWork) return [];
  const extent = only !== undefined ? 'named' : isQuick ? 'quick' : 'all';
  return [{ kind: 'replays', label: 'the whole recording', parts: [], cases: (context) => faultCases(context, profile, faults, extent) }];
}

/** With `involving`, the pairs without that operation are left out. */
export function listUnits(survey: Survey, program: ComparedProgram, request: ComparisonOptions, involving?: string): Units {
  const { only } = request;
  const redelivered = program.comparesRedelivery ? program.atLeastOnce.flatMap((name) => survey.profiles.get(name) ?? []) : [];
  const allowed = REPETITIONS.filter(({ name, askedBy }) => askedBy.length === 0 || request.interruptions.includes(name));
  const ofKind = allowed.filter(({ findingKind }) => only?.startsWith(`${findingKind}:`));
  const repetitions = ofKind.length > 0 ? ofKind : allowed;
  const redeliveries = redelivered.map(
    (each): Unit => ({
      kind: 'redeliveries',
      label: each.operation,
      parts: [],
      cases: (context) => faultCases(context, each, repetitions),
    }),
  );
  const races = comparesRaces(program)
    ? listRaceUnits(survey, request, operationsNamedBy(only, program), involving)
    : { units: [], skippedPairs: 0 };
  const periodic = involving === undefined && comparesRaces(program) ? listPeriodicUnits(survey, request) : [];
  const replays = involving === undefined && comparesRaces(program) ? listReplayUnits(survey, request) : [];
  if (namesWholeProgram(only)) return { units: [...replays, ...periodic], skippedPairs: 0 };
  const units = [...redeliveries, ...replays, ...races.units, ...periodic];
  const asked = parseFindingName(only, program);
  // Other operations say nothing about one that does not work.
  if (asked?.operations.some((operation) => survey.failures.has(operation))) return { units: [], skippedPairs: 0 };
  const isNamed = ({ kind, label }: Unit): boolean =>
    asked !== null && isKindOfRepetition(asked.kind) === (kind === 'redeliveries') && label === labelOf(asked.operations);
  const named = units.filter(isNamed).map((unit) => ({ ...unit, isNamed: true }));
  return { units: named.length > 0 ? named : units, skippedPairs: races.skippedPairs };
}
