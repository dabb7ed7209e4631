/** The parts of a comparison, in the order in which they are tried. */
import type { Work } from '../experiments/index.ts';
import type { CaseContext } from './cases/context.ts';
import { conflicts } from './cases/data-use.ts';
import { pairCases, recordedPairCases, sharedVariableCases } from './cases/pair-cases.ts';
import { retryCases } from './cases/retry-cases.ts';
import { tripleCases, triplesOf } from './cases/triple-cases.ts';
import { labelOf } from './finding.ts';
import { redeliveryCases } from './redelivery/redelivery-cases.ts';
import type { ComparedProgram, ComparisonOptions } from './result.ts';
import type { Profile, Survey } from './survey/survey.ts';

/** The experiments of one pair or triple, or the retries or the redeliveries of one operation. */
export interface Unit {
  readonly kind: 'pairs' | 'triples' | 'retries' | 'redeliveries';
  /** Its operations, as the names of its findings have them. */
  readonly label: string;
  /** It is left out if one of these units has a finding, which it would only show again. */
  readonly parts: readonly string[];
  cases(context: CaseContext): Work<void>;
}

/** False if the comparison runs only for `atLeastOnce`, because the program has a `check`. */
export const comparesRaces = ({ compare, comparesRedelivery }: ComparedProgram): boolean => compare || !comparesRedelivery;

const labelOfProfiles = (...profiles: readonly Profile[]): string => labelOf(profiles.map(({ operation }) => operation));

interface Units {
  readonly units: readonly Unit[];
  readonly skippedPairs: number;
}

function listRaceUnits(survey: Survey, { interruptions }: ComparisonOptions): Units {
  const profiles = [...survey.profiles.values()];
  // An operation with itself is the likeliest to race.
  const pairs = [
    ...profiles.map((each) => [each, each] as const),
    ...profiles.flatMap((a, i) => profiles.slice(i + 1).map((b) => [a, b] as const)),
  ];
  const rankOf = (pair: readonly Profile[]): number => Number(pair.some(({ operation }) => survey.starts.comesLast(operation)));
  pairs.sort((a, b) => rankOf(a) - rankOf(b));
  const sharesData = (a: Profile, b: Profile): boolean => conflicts(a.data, b.data) || (a === b && survey.isSmall);
  // A request that waits for nothing is never interrupted.
  const waits = ({ data }: Profile): boolean => survey.isSmall && data.reads.length + data.writes.length > 0;
  const isRecorded = ({ operation }: Profile): boolean => survey.starts.isRecorded(operation);
  const casesOf = (a: Profile, b: Profile): typeof pairCases | null => {
    if (isRecorded(a) || isRecorded(b))
      return sharesData(a, b) && survey.starts.candidatesOf(a.operation, b.operation).length > 0 ? recordedPairCases : null;
    return sharesData(a, b) ? pairCases : waits(a) && waits(b) ? sharedVariableCases : null;
  };
  const sharing = pairs.flatMap(([a, b]) => {
    const cases = casesOf(a, b);
    return cases === null ? [] : { a, b, cases };
  });
  const interrupted = interruptions.length === 0 ? [] : profiles.filter(({ isReader }) => !isReader);
  const units = [
    ...sharing.map(
      ({ a, b, cases }): Unit => ({
        kind: 'pairs',
        label: labelOfProfiles(a, b),
        parts: [],
        cases: (context) => cases(context, a, b),
      }),
    ),
    ...interrupted.map(
      (each): Unit => ({ kind: 'retries', label: each.operation, parts: [], cases: (context) => retryCases(context, each, interruptions) }),
    ),
    ...triplesOf(profiles.filter((each) => !isRecorded(each))).map((triple): Unit => {
      const [a, b, c] = triple;
      const parts = [labelOfProfiles(a, b), labelOfProfiles(a, c), labelOfProfiles(b, c), labelOfProfiles(...triple)];
      return { kind: 'triples', label: labelOfProfiles(...triple), parts, cases: (context) => tripleCases(context, triple) };
    }),
  ];
  return { units, skippedPairs: pairs.length - sharing.length };
}

export function listUnits(survey: Survey, program: ComparedProgram, request: ComparisonOptions): Units {
  const { only } = request;
  const redelivered = program.comparesRedelivery ? program.atLeastOnce.flatMap((name) => survey.profiles.get(name) ?? []) : [];
  const redeliveries = redelivered.map(
    (each): Unit => ({ kind: 'redeliveries', label: each.operation, parts: [], cases: (context) => redeliveryCases(context, each) }),
  );
  const races = comparesRaces(program) ? listRaceUnits(survey, request) : { units: [], skippedPairs: 0 };
  const units = [...redeliveries, ...races.units];
  const isNamed = ({ kind, label }: Unit): boolean =>
    only !== undefined &&
    only.startsWith('redelivery:') === (kind === 'redeliveries') &&
    `${only.slice(only.indexOf(':') + 1)}:`.startsWith(`${label}:`);
  const named = units.filter(isNamed);
  return { units: named.length > 0 ? named : units, skippedPairs: races.skippedPairs };
}
