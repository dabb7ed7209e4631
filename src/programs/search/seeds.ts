/** Runs the seeds of a program in this thread. */
import { checkFields, type OptionFields } from '../../core/index.ts';
import type { SearchOptions } from '../../runner/index.ts';
import {
  type CampaignResult,
  type Failure,
  joinResults,
  noResults,
  type Plan,
  type RunResult,
  replayOf,
  runSeed,
  simulate,
} from '../../simulation/index.ts';
import type { ProgramFault } from '../faults/kinds.ts';
import { brokenOperation, withProbe } from '../run/operations/probe.ts';
import { endingAtCrash, type RecordedCrash, recordedCrashes, survivingCrashes } from '../run/recorded-crashes.ts';
import { inTurn, type SimulatedProgram } from '../run/simulation.ts';
import { acceptedReason } from './acceptance.ts';
import { crashName } from './crash-name.ts';
import { disturbed } from './disturbance.ts';
import { drawKeyValuePlan } from './plans/key-value-plan.ts';
import { failsWithoutFaults } from './probe-control.ts';
import { ownOperationsOf, type SearchedProgram } from './searched-program.ts';
import { findingOfSeed } from './seed-findings.ts';
import { aimGoals, findingGoal, withoutSearchGoals } from './seed-goals.ts';

export interface SeedRange extends Pick<SearchOptions, 'onSeed'> {
  readonly firstSeed: number;
  readonly seeds: number;
  /** Called after each seed, in order. True ends the search at exactly this seed, whatever other threads have run beyond it. */
  readonly isCovered?: (sofar: CampaignResult) => boolean;
}

/** How each seed is run. */
export interface RunOptions {
  /** The number of instances. The default is that of the definition. */
  readonly nodes?: number | undefined;
  readonly faults?: readonly ProgramFault[] | undefined;
  /** Each seed is run again under real delays and garbage collections, and has to give the same bytes. */
  readonly jitter?: boolean;
  /** The seeds go on after a violation, and `failures` has the first of each cause. The default is true for `operations` without `check`. */
  readonly keepGoing?: boolean | undefined;
}

export const RUN_FIELDS: OptionFields<RunOptions> = { nodes: 'refuse', faults: 'refuse', jitter: 'refuse', keepGoing: 'refuse' };

export interface SeedsResult extends CampaignResult {
  /** The seed whose repetition differed, which ended the search. */
  readonly unsteady?: number;
}

/** Runs seeds in order, up to the first violation unless `keepGoing`. */
export type RunSeeds = (range: SeedRange) => Promise<SeedsResult>;

export const faultsOf = ({ faults, productionFaults = [] }: SearchedProgram['program']): readonly ProgramFault[] => [
  ...faults,
  ...productionFaults,
];

export function keepsGoing(simulated: SearchedProgram, { keepGoing }: RunOptions): boolean {
  const definition = ownOperationsOf(simulated);
  return keepGoing ?? (definition !== null && definition.check === undefined);
}

/** Draws the plan of a seed, within a turn. The probe does not blame the operations in `excused`. */
export function drawSeedPlan(simulated: SearchedProgram, options: RunOptions, seed: number, excused: readonly string[] = []): Plan {
  const { program, subject, plan } = simulated;
  const { nodes = program.nodes, faults = faultsOf(program) } = options;
  if (plan === undefined) return drawKeyValuePlan({ program, subject }, seed, nodes, faults);
  const acceptsAny = Object.keys(ownOperationsOf(simulated)?.accept ?? {}).length > 0;
  const drawn = withProbe(plan(seed, nodes, faults), excused);
  return acceptsAny || keepsGoing(simulated, options) ? survivingCrashes(drawn) : drawn;
}

interface SeedRun {
  readonly plan: Plan;
  readonly run: RunResult;
  readonly results: CampaignResult;
}

class SeedRunner {
  readonly #simulated: SearchedProgram;
  readonly #options: RunOptions;
  /** The findings for which an earlier seed gave a failure. */
  readonly #reported = new Set<string>();
  /** The result of the control, for each operation that the probe has blamed. */
  readonly #failsWithoutFaults = new Map<string, boolean>();

  constructor(simulated: SearchedProgram, options: RunOptions) {
    this.#simulated = simulated;
    this.#options = options;
  }

  /** Its `failures` are those that are neither accepted nor reported already. */
  async run(seed: number): Promise<SeedsResult> {
    const { plan, run, results } = await this.#runSeed(seed);
    const names = new Set<string>();
    const failures: Failure[] = [];
    const isNew = (name: string): boolean => {
      const isFirstOfRun = !names.has(name);
      names.add(name);
      return isFirstOfRun && this.#needsFailure(name);
    };
    for (const failure of results.failures) if (isNew(findingOfSeed(this.#simulated, failure).name)) failures.push(failure);
    for (const crash of recordedCrashes(run.coverage))
      if (isNew(crashName(crash.service, crash.error))) failures.push(await this.#failureAt(crash, plan));
    if (keepsGoing(this.#simulated, this.#options)) for (const name of names) this.#reported.add(name);
    const goals = [...aimGoals(plan), ...[...names].map(findingGoal)];
    const coverage = new Map([...withoutSearchGoals(results.coverage), ...goals.map((goal) => [goal, 1] as const)]);
    return { ...results, failures, coverage, ...(!(await this.#isSteady(plan, run)) && { unsteady: seed }) };
  }

  /** If the probe blames an operation that also fails without faults, the seed runs again with that operation excused. */
  async #runSeed(seed: number): Promise<SeedRun> {
    const { subject, program } = this.#simulated;
    for (;;) {
      const excused = [...this.#failsWithoutFaults].flatMap(([name, fails]) => (fails ? [name] : []));
      const ran = await inTurn(() => {
        const plan = drawSeedPlan(this.#simulated, this.#options, seed, excused);
        return { plan, ...runSeed({ subject, draw: () => plan }, seed) };
      });
      const name = ran.run.violation?.invariant === 'broken' ? brokenOperation(ran.run.violation.message) : undefined;
      if (name === undefined || this.#failsWithoutFaults.has(name)) return ran;
      const fails = await inTurn(() => failsWithoutFaults(this.#simulated, this.#options.nodes ?? program.nodes, name));
      this.#failsWithoutFaults.set(name, fails);
      if (!fails) return ran;
    }
  }

  #needsFailure(name: string): boolean {
    return !this.#reported.has(name) && acceptedReason(ownOperationsOf(this.#simulated)?.accept ?? {}, name) === undefined;
  }

  /** Runs the plan again up to the crash. If the crash does not come again, the failure still says what was seen. */
  async #failureAt(crash: RecordedCrash, surviving: Plan): Promise<Failure> {
    const { subject, program } = this.#simulated;
    const plan = endingAtCrash(surviving, crash);
    const run = await inTurn(() => simulate(subject, plan));
    const instance = program.instances?.find(({ service }) => service === crash.service)?.name ?? program.name;
    const message = `program-ended: ${instance} ended by itself: ${crash.error}`;
    const seen = { invariant: 'program-ended', message, step: run.steps, timeUs: run.timeUs };
    const result = run.violation?.invariant === seen.invariant ? run : { ...run, violation: seen };
    return { seed: plan.seed, plan, result, replay: replayOf(subject.name, plan, result) };
  }

  async #isSteady(plan: Plan, { hash }: RunResult): Promise<boolean> {
    return this.#options.jitter !== true || (await inTurn(() => disturbed(() => simulate(this.#simulated.subject, plan)))).hash === hash;
  }
}

export function seedsInThisThread(simulated: SimulatedProgram | SearchedProgram, options: RunOptions): RunSeeds {
  checkFields('seedsInThisThread', options, RUN_FIELDS);
  const runner = new SeedRunner(simulated, options);
  return async ({ firstSeed, seeds, onSeed, isCovered }) => {
    let total: CampaignResult = noResults(simulated.subject);
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const result = await runner.run(seed);
      total = joinResults(total, result);
      if (result.unsteady !== undefined) return { ...total, unsteady: seed };
      const goesOn = (await onSeed?.(total)) !== false;
      if (!goesOn || isCovered?.(total) === true || (result.failures.length > 0 && !keepsGoing(simulated, options))) break;
    }
    return total;
  };
}
