/**
 * The search for a seed at which a program breaks its promise, for the command and for tests. Nothing that happens only
 * sometimes is a verdict: one seed is run again after all others, and has to give the same bytes.
 */

import { checkFields, type OptionFields, pickFields } from '../../core/index.ts';
import { type SearchOptions, search } from '../../runner/index.ts';
import {
  type CampaignResult,
  concludeCampaign,
  evidenceIn,
  type Failure,
  type JudgedCampaign,
  type Plan,
  type RunResult,
  type Subject,
  simulate,
} from '../../simulation/index.ts';
import { type FaultCoverage, splitCoverage } from '../faults/fault-coverage.ts';
import type { ProgramFault } from '../faults/kinds.ts';
import { isPossible, isReplicaFault } from '../faults/kinds.ts';
import { Complaints } from '../run/complaints.ts';
import { uncheckedSeed } from '../run/operations/clients.ts';
import { inTurn, type SimulatedProgram } from '../run/simulation.ts';
import { faultTargetsOf } from '../run/subject.ts';
import { deniedCalls } from '../runtime/container/denials.ts';
import { disturbed } from './disturbance.ts';
import { whyNothing } from './nothing-acknowledged.ts';
import { drawKeyValuePlan } from './plans/key-value-plan.ts';
import { whyNotRepeated, whyStateLeaks, whyUnsteady } from './repetition.ts';
import type { SearchedProgram } from './searched-program.ts';

/** The default number of seeds. One seed takes some hundred milliseconds. */
export const PROGRAM_SEEDS = 200;

export interface SeedRange extends Pick<SearchOptions, 'onSeed'> {
  readonly firstSeed: number;
  readonly seeds: number;
}

/** How each seed is run. */
export interface RunOptions {
  /** The number of instances. The default is that of the definition. */
  readonly nodes?: number | undefined;
  readonly faults?: readonly ProgramFault[] | undefined;
  /** Each seed is run again under real delays and garbage collections, and has to give the same bytes. */
  readonly jitter?: boolean;
}

const RUN_FIELDS: OptionFields<RunOptions> = { nodes: 'refuse', faults: 'refuse', jitter: 'refuse' };

export interface SeedsResult extends CampaignResult {
  /** The seed whose repetition differed, which ended the search. */
  readonly unsteady?: number;
}

/** Runs seeds in order, up to the first violation. */
export type RunSeeds = (range: SeedRange) => Promise<SeedsResult>;

export interface ProgramSearch extends SeedRange, RunOptions {
  /** Default: one after the other in this thread. */
  readonly runSeeds?: RunSeeds;
}

const SEARCH_FIELDS: OptionFields<ProgramSearch> = {
  ...RUN_FIELDS,
  firstSeed: { otherNames: ['seed'] },
  seeds: 'refuse',
  onSeed: 'refuse',
  runSeeds: 'refuse',
};

export type ProgramVerdict = { readonly result: CampaignResult } & (
  | { readonly verdict: 'pass' }
  | { readonly verdict: 'violation'; readonly seed: number; readonly failure: Failure }
  | { readonly verdict: 'unknown'; readonly seed: number; readonly reason: string }
);

/** Its `result` also lists what was not tested. */
type JudgedProgram = { readonly result: JudgedCampaign; readonly faultCoverage?: FaultCoverage } & ProgramVerdict;

const faultsOf = ({ faults, productionFaults = [] }: SearchedProgram['program']): readonly ProgramFault[] => [
  ...faults,
  ...productionFaults,
];

const planner =
  ({ program, subject, plan }: SearchedProgram, { nodes = program.nodes, faults = faultsOf(program) }: RunOptions) =>
  (seed: number): Plan =>
    plan?.(seed, nodes, faults) ?? drawKeyValuePlan({ program, subject }, seed, nodes, faults);

export function seedsInThisThread(simulated: SimulatedProgram | SearchedProgram, options: RunOptions): RunSeeds {
  checkFields('seedsInThisThread', options, RUN_FIELDS);
  const { subject } = simulated;
  const plan = planner(simulated, options);
  return async ({ firstSeed, seeds, onSeed }) => {
    let hash = '';
    let unsteady: number | undefined;
    const repeats = async (seed: number): Promise<boolean> =>
      options.jitter !== true || (await inTurn(() => disturbed(() => simulate(subject, plan(seed))))).hash === hash;
    const result = await search({
      subject,
      firstSeed,
      seeds,
      turn: inTurn,
      draw: (_, seed) => plan(seed),
      onRun: (_, run) => {
        hash = run.hash;
        return undefined;
      },
      async onSeed(sofar) {
        const seed = firstSeed + sofar.runs - 1;
        if (await repeats(seed)) return onSeed?.(sofar);
        unsteady = seed;
        return false;
      },
    });
    return unsteady === undefined ? result : { ...result, unsteady };
  };
}

/** For a verdict that has a better reason than theirs. */
const withoutEmptyRuns = (result: CampaignResult): CampaignResult => ({ ...result, evidence: { ...evidenceIn(result), empty: new Map() } });

/** Before hundreds of seeds run: what is wrong with the definition itself shows in one. `judged` is null where nothing is. */
async function tryOnce(
  { subject, complaints }: SearchedProgram,
  seed: number,
  draw: () => Plan,
): Promise<{ run: RunResult; judged: JudgedProgram | null }> {
  const runs: RunResult[] = [];
  const result = await search({ subject, firstSeed: seed, seeds: 1, turn: inTurn, draw, onRun: (_, run) => void runs.push(run) });
  const run = runs[0] as RunResult;
  const reason = whyNothing(subject, run, complaints?.() ?? new Complaints());
  return {
    run,
    judged: reason === null ? null : verdictOf(withoutEmptyRuns(result), seed, [reason], false),
  };
}

/** `seed` is the one to run again. */
function verdictOf(results: CampaignResult, seed: number, gaps: readonly string[], needsFaults: boolean): JudgedProgram {
  const { runs, steps, acknowledged, simulatedUs, coverage, stalled } = results;
  // A violation that does not repeat is none.
  const failures = gaps.length > 0 ? [] : results.failures;
  const plain = { runs, steps, acknowledged, simulatedUs, coverage, stalled, evidence: evidenceIn(results), failures };
  const result = { ...plain, ...concludeCampaign(plain, { needsFaults, gaps }) };
  const [failure] = failures;
  if (failure !== undefined) return { result, verdict: 'violation', seed, failure };
  return result.reason === undefined ? { result, verdict: 'pass' } : { result, verdict: 'unknown', seed, reason: result.reason };
}

/** Rejects with LC_NOT_SIMULATED or a related code if the program uses an API that is not simulated. */
export async function searchProgram(simulated: SimulatedProgram | SearchedProgram, asked: ProgramSearch): Promise<JudgedProgram> {
  checkFields('searchProgram', asked, SEARCH_FIELDS);
  const { subject } = simulated;
  const { runSeeds = seedsInThisThread(simulated, pickFields(asked, RUN_FIELDS)), ...range } = asked;
  const calm = (): Plan => planner(simulated, { ...asked, faults: [] })(range.firstSeed);
  const tried = await tryOnce(simulated, range.firstSeed, calm);
  if (tried.judged !== null) return tried.judged;
  const seeds = await runSeeds(range);
  const { faultCoverage, ...result } = withFaultEvidence(simulated, asked, seeds);
  return { ...(await judge(simulated, asked, withUnreached(subject, result), { calm, run: tried.run })), faultCoverage };
}

/** `first` is the very first run, which had no faults. */
async function judge(
  simulated: SearchedProgram,
  asked: ProgramSearch,
  result: SeedsResult,
  first: { calm(): Plan; readonly run: RunResult },
): Promise<JudgedProgram> {
  const { subject } = simulated;
  const plan = planner(simulated, asked);
  const needsFaults = (asked.faults?.length ?? 0) > 0;
  const { unsteady } = result;
  if (unsteady !== undefined) return verdictOf(result, unsteady, [await whyUnsteady(subject, unsteady, () => plan(unsteady))], needsFaults);
  const [failure] = result.failures;
  // A service that keeps `check` from ending may be broken, so other seeds do not make up for such a run.
  const unchecked = failure === undefined ? [...evidenceIn(result).empty.keys()].find((reason) => uncheckedSeed(reason)) : undefined;
  if (unchecked !== undefined) return verdictOf(withoutEmptyRuns(result), Number(uncheckedSeed(unchecked)), [unchecked], needsFaults);
  const seed = failure?.seed ?? asked.firstSeed;
  const unrepeated = await whyNotRepeated(subject, seed, () => plan(seed), failure?.result);
  if (unrepeated !== null) return verdictOf(result, seed, [unrepeated], needsFaults);
  const leak =
    failure === undefined || subject.model !== null ? null : await whyStateLeaks(subject, asked.firstSeed, first.calm, first.run);
  return verdictOf(result, seed, leak === null ? [] : [leak], needsFaults);
}

/** A kind of fault counts as tested in the runs in which it took effect. */
function withFaultEvidence(
  { program, places }: SearchedProgram,
  { nodes = program.nodes, faults }: RunOptions,
  result: SeedsResult,
): SeedsResult & { readonly faultCoverage: FaultCoverage } {
  const { coverage, faultCoverage } = splitCoverage(
    result.coverage,
    places?.(nodes) ?? [],
    program.clusters?.map(({ database }) => database),
  );
  const targets = faultTargetsOf(program, nodes);
  // Of the default kinds, one that cannot happen to this program is not missed, unless that is due to a stand-in.
  const withRealServers = { ...targets, realDatabases: targets.databases };
  // A list that is made from `defaultFaults` has those of replicas, whether the program has any or not.
  const isOptional = (kind: ProgramFault): boolean =>
    program.hasDefaultFaults === true || (isReplicaFault(kind) && !faultsOf(program).every(isReplicaFault));
  const wanted = faults ?? faultsOf(program).filter((kind) => !isOptional(kind) || isPossible(kind, withRealServers));
  const runsOf = (kind: string): number => Math.max(0, ...Object.values(faultCoverage.effects[kind] ?? {}));
  const evidence = { ...evidenceIn(result), faults: new Map(wanted.map((kind) => [kind, runsOf(kind)])) };
  return { ...result, coverage, evidence, faultCoverage };
}

/** An operation that was never acknowledged, and a database or host that no service used, was not tested. */
function withUnreached({ goals, model }: Subject, result: SeedsResult): SeedsResult {
  const { reads, ...withoutReads } = evidenceIn(result);
  // One of the user's own operations may be named `read`, but has no written value to find.
  const evidence = model === null ? withoutReads : evidenceIn(result);
  const never = result.failures.length > 0 ? [] : goals.filter(({ name }) => result.coverage.get(name) === 0);
  return {
    ...result,
    evidence: { ...evidence, limits: [...evidence.limits, ...deniedCalls(), ...never.map(({ about }) => `runs in which ${about}`)] },
  };
}
