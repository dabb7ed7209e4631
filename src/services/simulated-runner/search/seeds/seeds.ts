/** Runs the seeds of a program in this thread. */
import { checkFields, type OptionFields } from '../../../../base/core/index.ts';
import type { SearchOptions } from '../../../../clusters/suites/index.ts';
import {
  type CampaignResult,
  type Failure,
  joinResults,
  noResults,
  type Plan,
  type RunResult,
  replayOf,
  simulate,
} from '../../../../simulator/index.ts';
import { allProgramFaults, type ProgramFault } from '../../../definition/index.ts';
import { acceptedReason } from '../../../race-search/index.ts';
import { isPossible } from '../../faults/kinds.ts';
import { isDeadlockGoal } from '../../run/deadlocks/deadlock-goals.ts';
import { settingsOf, withSettings } from '../../run/settings.ts';
import { inTurn, type SimulatedProgram } from '../../run/simulation.ts';
import { faultTargetsOf } from '../../run/subject.ts';
import { endingAt, factsOf, type SeenViolation, surviving, violationsOf } from '../../run/violations.ts';
import { controlCalendar } from '../controls/calendar.ts';
import { runPlan, type SeedRun } from '../controls/control-runs.ts';
import { controlPeriodicWork } from '../controls/periodic.ts';
import { failsWithoutFaults } from '../controls/probe.ts';
import { classifyViolation, nameOfViolation } from '../findings/seed-findings.ts';
import { drawKeyValuePlan } from '../plans/key-value-plan.ts';
import { drawRedeliveries } from '../redelivery/draw-redeliveries.ts';
import { countRedeliveries } from '../redelivery/redelivery-coverage.ts';
import { RolloutSeeds } from '../rollouts/rollout-seeds.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { disturbed } from './disturbance.ts';
import { aimGoals, findingGoal, withoutSearchGoals } from './seed-goals.ts';

export interface SeedRange extends Pick<SearchOptions, 'onSeed'> {
  readonly firstSeed: number;
  readonly seeds: number;
  /** Called after each seed, in order. True ends the search at exactly this seed, whatever other threads have run beyond it. */
  readonly isCovered?: (sofar: CampaignResult) => boolean;
  /** @internal A deadlock on only these tables is reported already, and is no failure of a seed. */
  readonly reportedDeadlockTables?: readonly string[] | undefined;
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
  /** What would be listed under "To review" is a finding. */
  readonly strict?: boolean | undefined;
}

export const RUN_FIELDS: OptionFields<RunOptions> = {
  nodes: 'refuse',
  faults: 'refuse',
  jitter: 'refuse',
  keepGoing: 'refuse',
  strict: 'refuse',
};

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

/** Each kind of fault that can happen to the program, whatever its definition names. One that a stand-in prevents stays, and is listed as not tested. */
export function applicableFaults({ program }: SearchedProgram, nodes = program.nodes): readonly ProgramFault[] {
  const targets = faultTargetsOf(program, nodes);
  return allProgramFaults.filter((kind) => isPossible(kind, { ...targets, realDatabases: targets.databases }));
}

export function keepsGoing(simulated: SearchedProgram, { keepGoing }: RunOptions): boolean {
  const definition = ownOperationsOf(simulated);
  return keepGoing ?? (definition !== null && definition.check === undefined);
}

/** The same plan, whose run also judges the deadlocks that a database reports. Its events stay the same. */
export function watchingDeadlocks(simulated: SearchedProgram, { strict }: RunOptions, plan: Plan): Plan {
  if (ownOperationsOf(simulated)?.databases.some((name) => name === 'postgres' || name === 'mysql') !== true) return plan;
  return withSettings(plan, { failsAtDeadlocks: strict === true ? ['failed', 'unclear', 'retried'] : ['failed'] });
}

/** Draws the plan of a seed, within a turn. The probe does not blame the operations in `excused`. */
export function drawSeedPlan(simulated: SearchedProgram, options: RunOptions, seed: number, excused: readonly string[] = []): Plan {
  const { program, subject, plan, rollouts } = simulated;
  const { nodes = program.nodes, faults = faultsOf(program) } = options;
  if (plan === undefined) return drawKeyValuePlan({ program, subject }, seed, nodes, faults);
  const acceptsAny = Object.keys(ownOperationsOf(simulated)?.accept ?? {}).length > 0;
  const complete = (bare: Plan): Plan => {
    // The results of a rollout's script are known only without repetitions.
    const repeated = settingsOf(bare).rollout?.script === undefined ? (ownOperationsOf(simulated)?.atLeastOnce ?? []) : [];
    const repeating = drawRedeliveries(bare, repeated);
    return simulated.awaitingJobs?.(repeating, nodes, faults) ?? repeating;
  };
  const drawOrdinary = (own: number): Plan =>
    withSettings(simulated.periodicPlan?.(own, nodes, faults) ?? complete(plan(own, nodes, faults)), { probe: { excused } });
  const drawn = rollouts === undefined ? drawOrdinary(seed) : rollouts.plan({ seed, nodes, faults, drawOrdinary, complete });
  return watchingDeadlocks(simulated, options, acceptsAny || keepsGoing(simulated, options) ? surviving(drawn) : drawn);
}

class SeedRunner {
  readonly #simulated: SearchedProgram;
  readonly #options: RunOptions;
  /** For each finding, the lowest seed that gave a failure. A seed may run after higher ones, if its own thread has died. */
  readonly #reported = new Map<string, number>();
  /** The result of the control, for each operation that the probe has blamed. */
  readonly #failsWithoutFaults = new Map<string, boolean>();
  readonly #rollouts: RolloutSeeds | null;

  constructor(simulated: SearchedProgram, options: RunOptions) {
    this.#simulated = simulated;
    this.#options = options;
    this.#rollouts = simulated.rollouts === undefined ? null : new RolloutSeeds(simulated.subject);
  }

  /** Its `failures` are those that are neither accepted nor reported already. */
  async run(seed: number, needsFailures = true, reportedTables: readonly string[] = []): Promise<SeedsResult> {
    const drawPlan = (): Plan => drawSeedPlan(this.#simulated, this.#options, seed);
    const { plan, run, results } = await controlCalendar(this.#simulated, () => this.#runSeed(seed), drawPlan);
    if (this.#simulated.firstSeed !== undefined) this.#simulated.firstSeed.run ??= run;
    const names = new Set<string>();
    const failures: Failure[] = [];
    for (const violation of violationsOf(run)) {
      const { name: ownName, aliases = [], deadlockTables = [] } = classifyViolation(violation);
      const name = [ownName, ...aliases].find((each) => this.#isAccepted(each)) ?? ownName;
      const isReported = deadlockTables.length > 0 && deadlockTables.every((table) => reportedTables.includes(table));
      if (needsFailures && !isReported && !names.has(name) && this.#needsFailure(name, seed))
        failures.push(violation === run.violation ? (results.failures[0] as Failure) : await this.#failureAt(violation, plan));
      names.add(name);
    }
    if (keepsGoing(this.#simulated, this.#options))
      for (const name of names) this.#reported.set(name, Math.min(seed, this.#reported.get(name) ?? seed));
    const found = [...names].filter((name) => this.#rollouts?.isOfPrevious(name) !== true);
    const deadlocks = [...results.coverage.keys()].filter(isDeadlockGoal);
    const goals = [...aimGoals(plan), ...deadlocks, ...found.map(findingGoal), ...(this.#rollouts?.goalsOf([...names]) ?? [])];
    const redeliveries = countRedeliveries(run, ownOperationsOf(this.#simulated)?.atLeastOnce ?? []);
    const coverage = new Map([...withoutSearchGoals(results.coverage), ...redeliveries, ...goals.map((goal) => [goal, 1] as const)]);
    return {
      ...results,
      failures,
      coverage,
      evidence: this.#evidenceOf(run, results),
      ...(!(await this.#isSteady(plan, run)) && { unsteady: seed }),
    };
  }

  /** If the probe blames an operation that also fails without faults, the seed runs again with that operation excused. */
  async #runSeed(seed: number): Promise<SeedRun> {
    const { subject, program } = this.#simulated;
    this.#rollouts?.beginSeed();
    for (;;) {
      const excused = [...this.#failsWithoutFaults].flatMap(([name, fails]) => (fails ? [name] : []));
      const drawn = await inTurn(() => {
        const plan = drawSeedPlan(this.#simulated, this.#options, seed, excused);
        return runPlan(subject, this.#rollouts?.excuse(plan) ?? plan);
      });
      const ran = await controlPeriodicWork(this.#simulated, drawn);
      if ((await this.#rollouts?.holds(ran)) === false) continue;
      const facts = ran.run.violation && factsOf(ran.run.violation);
      if (facts?.kind !== 'broken' || this.#failsWithoutFaults.has(facts.operation)) return ran;
      const fails = await failsWithoutFaults(this.#simulated, this.#options.nodes ?? program.nodes, facts.operation);
      this.#failsWithoutFaults.set(facts.operation, fails);
      if (!fails) return ran;
    }
  }

  #needsFailure(name: string, seed: number): boolean {
    return seed <= (this.#reported.get(name) ?? seed) && !this.#isAccepted(name);
  }

  #isAccepted(name: string): boolean {
    if (this.#rollouts?.isOfPrevious(name) === true) return true;
    return acceptedReason(ownOperationsOf(this.#simulated)?.accept ?? {}, name) !== undefined;
  }

  /** A run that ended at an accepted violation has tested nothing, unless only the probe was left. */
  #evidenceOf({ violation }: RunResult, { evidence }: SeedRun['results']): SeedRun['results']['evidence'] {
    if (violation === null || !this.#isAccepted(nameOfViolation(violation))) return evidence;
    if (violation.invariant === 'broken') return { ...evidence, passed: 1 };
    return { ...evidence, empty: new Map([[`the accepted finding ${nameOfViolation(violation)} ended the run`, 1]]) };
  }

  /** Runs the plan again up to the violation. If it does not come again, the failure still says what was seen. */
  async #failureAt(seen: SeenViolation, survivingPlan: Plan): Promise<Failure> {
    const { subject } = this.#simulated;
    const plan = endingAt(survivingPlan, seen);
    const run = await inTurn(() => simulate(subject, plan));
    const hasRepeated = run.violation !== null && nameOfViolation(run.violation) === nameOfViolation(seen);
    const result = hasRepeated ? run : { ...run, violation: { ...seen, step: run.steps, timeUs: run.timeUs } };
    return { seed: plan.seed, plan, result, replay: replayOf(subject.name, plan, result) };
  }

  async #isSteady(plan: Plan, { hash }: RunResult): Promise<boolean> {
    return this.#options.jitter !== true || (await inTurn(() => disturbed(() => simulate(this.#simulated.subject, plan)))).hash === hash;
  }
}

/** Runs a seed without anything that other seeds have shown. The result has no `failures`, but its goals name the findings. */
export const runSeedAlone = (simulated: SearchedProgram, options: RunOptions, seed: number): Promise<SeedsResult> =>
  new SeedRunner(simulated, options).run(seed, false);

export function seedsInThisThread(simulated: SimulatedProgram | SearchedProgram, options: RunOptions): RunSeeds {
  checkFields('seedsInThisThread', options, RUN_FIELDS);
  const runner = new SeedRunner(simulated, options);
  return async ({ firstSeed, seeds, onSeed, isCovered, reportedDeadlockTables }) => {
    let total: CampaignResult = noResults(simulated.subject);
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const result = await runner.run(seed, true, reportedDeadlockTables);
      total = joinResults(total, result);
      if (result.unsteady !== undefined) return { ...total, unsteady: seed };
      const goesOn = (await onSeed?.(total)) !== false;
      if (!goesOn || isCovered?.(total) === true || (result.failures.length > 0 && !keepsGoing(simulated, options))) break;
    }
    return total;
  };
}
