/** What the seeds of a program tested, and what they did not. */
import { type CampaignResult, evidenceIn, type Subject } from '../../../../simulator/index.ts';
import { defaultFaults, type ProgramFault } from '../../../definition/index.ts';
import { type FaultCoverage, goalsWith, isSentGoal, requestsSent, splitCoverage } from '../../faults/fault-coverage.ts';
import type { FaultTargets } from '../../faults/fault-kind.ts';
import { CALENDAR, edgesOfProgram } from '../../faults/kinds/calendar.ts';
import { knownZoneOf } from '../../faults/kinds/calendar-edges.ts';
import { isPossible, isReplicaFault } from '../../faults/kinds.ts';
import { describeUnreached } from '../../faults/periodic/periodic-work.ts';
import type { Place } from '../../faults/survey.ts';
import { EXCUSED_GOAL } from '../../run/operations/probe.ts';
import { faultTargetsOf } from '../../run/subject.ts';
import { untestedInLatestRun } from '../../runtime/container/untested.ts';
import type { Surveyed } from '../plans/survey-run.ts';
import { targetsWithTimeZones } from '../plans/time-zones.ts';
import { isRolloutGoal } from '../rollouts/rollout-coverage.ts';
import type { SearchedProgram } from '../searched-program.ts';
import { withoutSearchGoals } from './seed-goals.ts';
import { faultsOf, type RunOptions } from './seeds.ts';

/** Those of the survey come first. A restart repeats the requests of the first start, which do not count. */
function allRequests({ places, jobs }: Surveyed, coverage: CampaignResult['coverage']): readonly string[] {
  const keysOf = (some: readonly Place[]): readonly string[] => some.map(({ key }) => key);
  const ofStart = new Set(keysOf(places.filter(({ isOfStart }) => isOfStart)));
  const ofJobs = keysOf(jobs.flatMap((job) => job.places));
  return [...new Set([...keysOf(places), ...ofJobs, ...requestsSent(coverage)])].filter((key) => !ofStart.has(key) || ofJobs.includes(key));
}

/** Empty if no edge was met, which the verdict says already, or if all were. */
function describeEdgesNotMet(targets: FaultTargets, { effects }: FaultCoverage): readonly string[] {
  const met = effects[CALENDAR];
  const missed = new Set(edgesOfProgram(targets).flatMap(({ name }) => (met === undefined || Object.hasOwn(met, name) ? [] : [name])));
  return missed.size === 0 ? [] : [`these edges of the calendar, which need more seeds: ${[...missed].join('; ')}`];
}

/** A kind of fault counts as tested in the runs in which it took effect. */
export function withFaultEvidence(
  { program, surveyed, timeZones }: SearchedProgram,
  { nodes = program.nodes, faults }: RunOptions,
  result: CampaignResult,
): CampaignResult & { readonly faultCoverage: FaultCoverage } {
  const survey = surveyed?.(nodes);
  const { coverage, faultCoverage } = splitCoverage(
    withoutSearchGoals(result.coverage),
    survey === undefined || (faults ?? faultsOf(program)).length === 0 ? [] : allRequests(survey, result.coverage),
    program.clusters?.map(({ database }) => database),
  );
  const targets = faultTargetsOf(program, nodes);
  // Of the default kinds, one that cannot happen to this program is not missed, unless that is due to a stand-in.
  const withRealServers = { ...targets, realDatabases: targets.databases };
  // A list that is made from `defaultFaults` has those of replicas, whether the program has any or not.
  const hasAllDefaults = program.hasDefaultFaults === true || defaultFaults.every((kind) => faultsOf(program).includes(kind));
  const isOptional = (kind: ProgramFault): boolean => hasAllDefaults || (isReplicaFault(kind) && !faultsOf(program).every(isReplicaFault));
  const wanted = faults ?? faultsOf(program).filter((kind) => !isOptional(kind) || isPossible(kind, withRealServers));
  const runsOf = (kind: string): number => Math.max(0, ...Object.values(faultCoverage.effects[kind] ?? {}));
  const workNotReached = survey?.notReached ?? [];
  const zones = timeZones?.(nodes) ?? targetsWithTimeZones(program, nodes, wanted).timeZones;
  const edges = wanted.includes(CALENDAR) ? describeEdgesNotMet({ ...targets, timeZones: zones }, faultCoverage) : [];
  const unknownZones = wanted.includes(CALENDAR) ? [...new Set(zones)].filter((zone) => knownZoneOf(zone) === undefined) : [];
  const ofZones = unknownZones.map((zone) => `the calendar of TZ=${zone}, which names no known time zone, so UTC took its place`);
  const limits = [...evidenceIn(result).limits, ...new Set(workNotReached.map(describeUnreached)), ...edges, ...ofZones];
  const evidence = { ...evidenceIn(result), limits, faults: new Map(wanted.map((kind) => [kind, runsOf(kind)])) };
  return { ...result, coverage, evidence, faultCoverage: { ...faultCoverage, ...(workNotReached.length > 0 && { workNotReached }) } };
}

/** An operation that was never acknowledged, and a database or host that no service used, was not tested. */
export function withUnreached({ goals, model }: Subject, result: CampaignResult): CampaignResult {
  const { reads, ...withoutReads } = evidenceIn(result);
  // One of the user's own operations may be named `read`, but has no written value to find.
  const evidence = model === null ? withoutReads : evidenceIn(result);
  const never = result.failures.length > 0 || result.runs === 0 ? [] : goals.filter(({ name }) => result.coverage.get(name) === 0);
  const excused = goalsWith(EXCUSED_GOAL, result.coverage).sort();
  const limits = [
    ...evidence.limits,
    ...untestedInLatestRun(),
    ...never.map(({ about }) => `runs in which ${about}`),
    ...excused.map((name) => `whether ${name} works after the heal, because it also gets server errors or timeouts without any fault`),
  ];
  const coverage = new Map([...result.coverage].filter(([goal]) => !goal.startsWith(EXCUSED_GOAL) && !isRolloutGoal(goal)));
  return { ...result, coverage, evidence: { ...evidence, limits } };
}

/** For a verdict that has a better reason than theirs. */
export const withoutEmptyRuns = (result: CampaignResult): CampaignResult => ({
  ...result,
  coverage: new Map([...result.coverage].filter(([goal]) => !isSentGoal(goal))),
  evidence: { ...evidenceIn(result), empty: new Map() },
});
