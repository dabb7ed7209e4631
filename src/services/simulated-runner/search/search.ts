/**
 * The search for the bugs of a program, for the command and for tests: one run without faults, the serial comparison, then the seeds.
 * With many operations, the comparison comes before that first run.
 */

import { checkFields, LightconeError, type OptionFields, pickFields } from '../../../base/core/index.ts';
import { type CampaignResult, evidenceIn, noResults, type Plan, type RunResult } from '../../../simulator/index.ts';
import { plural } from '../../../verdicts/report/index.ts';
import { hasComparison } from '../../definition/index.ts';
import { causeKeyOf, describeProgress, FindingList, type RolloutCoverage } from '../../findings/index.ts';
import { type ComparisonCoverage, hasPendingRemedy } from '../../race-search/index.ts';
import { statusOfCode } from '../../wire/index.ts';
import { Complaints } from '../run/complaints.ts';
import type { UpgradedProgram } from '../run/releases/release.ts';
import { inTurn, type SimulatedProgram } from '../run/simulation.ts';
import { type ComparisonRequest, compareWithSerialRuns, type SimulatedComparisonResult } from './comparison/compare.ts';
import { runPlan } from './controls/control-runs.ts';
import { endingsOf } from './endings.ts';
import type { Finding } from './finding.ts';
import { Confirmations, type FirstRun } from './findings/confirmations.ts';
import { FirstCalls } from './findings/first-calls.ts';
import type { JudgedProgram } from './findings/outcome.ts';
import { findingOfSeed } from './findings/seed-findings.ts';
import { judgeSearch, verdictOf } from './findings/verdict.ts';
import { whyNothing } from './nothing-acknowledged.ts';
import { compareReleases } from './rollouts/mixed-comparison.ts';
import { rolloutCoverageOf } from './rollouts/rollout-coverage.ts';
import { ownOperationsOf, type SearchedProgram } from './searched-program.ts';
import { CoverageGoal, tooFewSeeds } from './seeds/coverage-goal.ts';
import { addSeedDeadlocks } from './seeds/seed-deadlocks.ts';
import { withoutEmptyRuns } from './seeds/seed-evidence.ts';
import { seedsByFinding } from './seeds/seed-goals.ts';
import {
  drawSeedPlan,
  faultsOf,
  keepsGoing,
  RUN_FIELDS,
  type RunOptions,
  type RunSeeds,
  type SeedRange,
  type SeedsResult,
  seedsInThisThread,
  watchingDeadlocks,
} from './seeds/seeds.ts';

/** The default number of seeds of a key-value program. One seed takes some hundred milliseconds. */
export const PROGRAM_SEEDS = 200;

export interface ProgramSearch extends Omit<SeedRange, 'isCovered' | 'reportedDeadlockTables'>, RunOptions {
  /** Default: one after the other in this thread. */
  readonly runSeeds?: RunSeeds;
  /** True leaves out the serial comparison of a program that has one. */
  readonly skipComparison?: boolean;
  /** The name of a finding of the serial comparison. Only its operations are compared, and no seeds run. */
  readonly only?: string | undefined;
  /** The seeds of a program with `operations` end when they have covered each request and family of faults. Less is no pass. */
  readonly untilCovered?: boolean;
  /**
   * Called after each experiment and each seed, with a line that shows the progress. False stops the search.
   * `share` estimates how much of the comparison, or of the seeds, is done: from 0 to 1.
   */
  readonly onProgress?: (progress: string, share?: number) => boolean;
  /** Called for each finding that is not accepted, as soon as it is seen. */
  readonly onFinding?: (finding: Finding) => void;
  /** Called with the result so far whenever its findings change, and before `onFinding`. Those of seeds have not been repeated yet. */
  readonly onPartialResult?: (sofar: JudgedProgram) => void;
}

export interface PausingSearch extends ProgramSearch, Pick<ComparisonRequest, 'createThreads' | 'quick'> {
  /** Of the seeds, only the first runs, without faults. */
  readonly skipSeeds?: boolean;
  /** Called after each experiment. */
  readonly onCoverage?: (coverage: ComparisonCoverage) => void;
  /** Called once for each finding that is confirmed while the search goes on. The search waits for it, so it may run the program. */
  readonly onConfirmed?: (finding: Finding, sofar: JudgedProgram) => Promise<void>;
  /** Asked when the search has ended, and after each experiment that tries a remedy. Absent: no remedy is tried. */
  readonly triesRemedies?: () => boolean;
}

const SEARCH_FIELDS: OptionFields<ProgramSearch> = {
  ...RUN_FIELDS,
  firstSeed: { otherNames: ['seed'] },
  seeds: 'refuse',
  onSeed: 'refuse',
  runSeeds: 'refuse',
  skipComparison: 'refuse',
  only: 'refuse',
  untilCovered: 'refuse',
  onProgress: 'refuse',
  onFinding: 'refuse',
  onPartialResult: 'refuse',
};

/** The parts of a search that other machines do, apart from `runSeeds`. */
export interface Elsewhere {
  /** Called once the first run has shown that the program works. */
  begin(first: FirstRun): void;
  compare: typeof compareWithSerialRuns;
  /** Why the search is no pass. */
  readonly gaps: readonly string[];
}

interface JudgedFirstRun extends FirstRun {
  readonly findings: readonly Finding[];
  /** The verdict of the search, if no operation has succeeded. */
  readonly nothingWorks?: JudgedProgram;
}

/** The first run has a round for each operation. With more than these, it would take longer than the likeliest experiments. */
const FEW_OPERATIONS = 8;

/** A `check` may fail in the first run, and a rollout begins with its seeds. */
function comparesFirst(simulated: SearchedProgram, { skipComparison }: ProgramSearch): boolean {
  const program = ownOperationsOf(simulated);
  if (program === null || !hasComparison(program) || skipComparison === true) return false;
  return !program.check && simulated.rollouts === undefined && Object.keys(program.operations).length > FEW_OPERATIONS;
}

class Search {
  readonly #simulated: SearchedProgram;
  readonly #asked: PausingSearch;
  #first: JudgedFirstRun | undefined;
  /** Present if the comparison comes before the first run. */
  readonly #firstCalls: FirstCalls | undefined;
  readonly #confirmations: Confirmations;
  /** The causes that have not been passed to `onConfirmed`. */
  readonly #newCauses = new Set<string>();
  #isPauseDue = false;
  readonly #elsewhere: Elsewhere | undefined;
  readonly #keepGoing: boolean;
  readonly #findings: FindingList<Finding>;
  /** Null for a key-value program. */
  readonly #goal: CoverageGoal | null;
  #comparison: SimulatedComparisonResult | undefined;
  #seeds: SeedsResult;
  #isStopped = false;
  #runTrials: ((goesOn: () => boolean) => Promise<void>) | undefined;
  /** What the latest partial result had, as JSON. Empty until there is a finding. */
  #published = '';

  constructor(simulated: SearchedProgram, asked: PausingSearch, elsewhere?: Elsewhere) {
    const { experiments } = simulated;
    // Other machines need the hash of the first run.
    if (experiments !== undefined && elsewhere === undefined && comparesFirst(simulated, asked))
      this.#firstCalls = new FirstCalls(experiments);
    this.#confirmations = new Confirmations(simulated.subject, () => this.#runFirst(), this.#firstCalls);
    this.#simulated = simulated;
    this.#elsewhere = elsewhere;
    this.#asked = asked;
    this.#keepGoing = keepsGoing(simulated, asked);
    this.#findings = new FindingList(simulated, (finding) => {
      this.#publish();
      asked.onFinding?.(finding);
      this.#newCauses.add(causeKeyOf(finding));
      this.#isPauseDue = true;
    });
    this.#goal = ownOperationsOf(simulated) === null ? null : new CoverageGoal(simulated, asked);
    this.#seeds = noResults(simulated.subject);
  }

  /** Runs only once. */
  async #runFirst(): Promise<JudgedFirstRun> {
    if (this.#first !== undefined) return this.#first;
    const first = await judgeFirstRun(this.#simulated, this.#asked);
    this.#first = first;
    if (this.#nothingWorks !== undefined) return first;
    this.#elsewhere?.begin({ plan: first.plan, run: first.run });
    // A deadlock waits for the comparison, which may report the same cause.
    if (this.#keepGoing && this.#asked.only === undefined)
      for (const finding of first.findings) if (finding.deadlockTables === undefined) this.#findings.add(finding);
    return first;
  }

  get #nothingWorks(): JudgedProgram | undefined {
    return this.#findings.isEmpty ? this.#first?.nothingWorks : undefined;
  }

  async run(): Promise<JudgedProgram> {
    const findings = this.#findings;
    const needsFirstRun = this.#asked.only === undefined;
    const needsSeeds = needsFirstRun && this.#asked.skipSeeds !== true;
    let error: string | undefined;
    if (this.#firstCalls === undefined) await this.#runFirst();
    if (this.#nothingWorks !== undefined) return this.#nothingWorks;
    try {
      await this.#passOnConfirmed();
      const compares = hasComparison(ownOperationsOf(this.#simulated)) && this.#asked.skipComparison !== true;
      const isRollout = this.#simulated.rollouts !== undefined;
      if (compares && !isRollout) await this.#compare();
      const mayPass = !this.#isStopped || (!needsSeeds && this.#comparison?.left.length === 0);
      if (mayPass && (findings.isEmpty || (needsFirstRun && this.#keepGoing))) await this.#runFirst();
      if (this.#nothingWorks !== undefined) return this.#nothingWorks;
      await this.#passOnConfirmed();
      if (needsSeeds && isRollout) this.#goesOn('running each release alone');
      if (needsSeeds && !this.#isStopped && !this.#endsAtFinding) await this.#runSeeds();
      // Releases that cannot run side by side have no serial runs to compare with.
      if (compares && isRollout && !this.#endsAtFinding && !findings.sorted.some(({ kind }) => kind === 'upgrade')) await this.#compare();
      if (this.#keepGoing && needsFirstRun) for (const finding of this.#first?.findings ?? []) findings.add(finding);
      if (needsFirstRun && !this.#endsAtFinding && this.#first !== undefined)
        await addSeedDeadlocks(this.#simulated, this.#asked, { seeds: this.#seeds, firstRun: this.#first.run }, findings);
      await this.#tryRemedies();
    } catch (thrown) {
      if (findings.isEmpty) throw thrown;
      error = thrown instanceof LightconeError ? `${thrown.code}: ${thrown.message}` : String((thrown as Error).stack ?? thrown);
    }
    if (findings.isEmpty && needsFirstRun) for (const finding of this.#first?.findings ?? []) findings.add(finding);
    this.#publish();
    return judgeSearch(this.#simulated, {
      options: this.#asked,
      firstSeed: this.#asked.firstSeed,
      confirmations: this.#confirmations,
      seeds: this.#seeds,
      needsSeeds,
      gapsElsewhere: this.#elsewhere?.gaps ?? [],
      findings: findings.sorted,
      review: findings.review,
      accepted: findings.accepted,
      acceptedNotSeen: error === undefined && this.#isComplete ? findings.acceptedNotSeen : [],
      comparison: this.#comparison,
      rollouts: needsSeeds ? await this.#rolloutCoverage() : undefined,
      left: this.#endsAtFinding ? [] : [...(this.#comparison?.left ?? []), ...(needsSeeds ? this.#seedsLeft : [])],
      error,
    });
  }

  async #rolloutCoverage(): Promise<RolloutCoverage | undefined> {
    const { program, rollouts } = this.#simulated;
    const { nodes = program.nodes, faults = faultsOf(program) } = this.#asked;
    const baseline = rollouts && (await inTurn(() => rollouts.baseline(nodes)));
    return baseline && rolloutCoverageOf(program as UpgradedProgram, baseline, { ...this.#seeds, faults });
  }

  get #endsAtFinding(): boolean {
    return !this.#keepGoing && !this.#findings.isEmpty;
  }

  get #seedsLeft(): readonly string[] {
    if (this.#asked.untilCovered !== true) return this.#seeds.runs === 0 ? ['all seeds'] : [];
    return this.#goal?.left ?? tooFewSeeds(this.#seeds.runs, this.#asked.seeds);
  }

  /** Whether the search has covered the program as it is defined. */
  get #isComplete(): boolean {
    const isCompared = !hasComparison(ownOperationsOf(this.#simulated)) || this.#comparison?.left.length === 0;
    const { faults, nodes, quick } = this.#asked;
    return isCompared && this.#goal?.isReached === true && faults === undefined && nodes === undefined && !quick;
  }

  /** Passes on the result so far if it has changed. The comparison may add to a finding after it has confirmed it. */
  #publish(): void {
    const { onPartialResult } = this.#asked;
    if (onPartialResult === undefined || (this.#findings.isEmpty && this.#published === '')) return;
    const { sorted: findings, review, accepted } = this.#findings;
    const state = JSON.stringify([findings.map(({ failure: _, ...described }) => described), review, accepted, this.#comparison?.coverage]);
    if (state === this.#published) return;
    this.#published = state;
    onPartialResult(this.#resultSoFar);
  }

  get #resultSoFar(): JudgedProgram {
    const { sorted: findings, review, accepted } = this.#findings;
    const left = ['the rest of the search, which was cut off'];
    const outcome = { findings, review, accepted, left, comparison: this.#comparison, unconfirmed: [], acceptedNotSeen: [] };
    return verdictOf(this.#seeds, outcome, { seed: this.#asked.firstSeed, gaps: left, needsFaults: false, needsSeeds: false });
  }

  /** A search that is about to end leaves its new findings to the verdict, unless the trials of remedies come before that. */
  async #passOnConfirmed(goesOn = this.#keepGoing && !this.#isStopped): Promise<void> {
    const { onConfirmed } = this.#asked;
    this.#isPauseDue = false;
    if (onConfirmed === undefined || !goesOn) return;
    const fresh = this.#findings.sorted.filter((finding) => this.#newCauses.has(causeKeyOf(finding)));
    this.#newCauses.clear();
    const unconfirmed = await this.#confirmations.unconfirmedAmong(fresh);
    for (const each of fresh) if (!unconfirmed.some(({ finding }) => finding === each)) await onConfirmed(each, this.#resultSoFar);
  }

  #goesOn(progress: string, share?: number): boolean {
    this.#publish();
    const found = this.#findings.isEmpty ? '' : `; ${plural(this.#findings.sorted.length, 'finding')}`;
    this.#isStopped ||= this.#asked.onProgress?.(progress + found, share) === false;
    return !this.#isStopped;
  }

  async #compare(): Promise<void> {
    const { program, rollouts } = this.#simulated;
    const { nodes = program.nodes, faults = faultsOf(program), only, quick, strict, createThreads } = this.#asked;
    const compare = this.#elsewhere?.compare ?? (rollouts === undefined ? compareWithSerialRuns : compareReleases);
    const experiments = this.#firstCalls?.record.bind(this.#firstCalls);
    this.#comparison = await compare(experiments === undefined ? this.#simulated : { ...this.#simulated, experiments }, {
      nodes,
      faults,
      keepGoing: this.#keepGoing,
      only,
      quick,
      strict,
      createThreads,
      onProgress: (coverage, share) => {
        this.#asked.onCoverage?.(coverage);
        return this.#goesOn(describeProgress(coverage), share);
      },
      onFinding: (finding) => this.#findings.add(finding),
      offerTrials: (runTrials) => {
        this.#runTrials = runTrials;
      },
      // It pauses without `onConfirmed` too, so that a test and the command have the same runs.
      pause: { isDue: () => this.#isPauseDue, take: () => this.#passOnConfirmed() },
    });
    const { leftOut } = this.#comparison;
    if (leftOut !== undefined && this.#asked.skipSeeds) this.#comparison = { ...this.#comparison, leftOut: `all seeds, ${leftOut}` };
    for (const finding of this.#comparison.findings) this.#findings.add(finding);
    for (const item of this.#comparison.review ?? []) this.#findings.addToReview(item);
    this.#publish();
    await this.#passOnConfirmed();
  }

  /** All findings are reported first. */
  async #tryRemedies(): Promise<void> {
    const goesOn = (): boolean => {
      this.#publish();
      return this.#asked.triesRemedies?.() === true;
    };
    if (!this.#findings.sorted.some(hasPendingRemedy) || !goesOn()) return;
    await this.#passOnConfirmed(true);
    await this.#runTrials?.(goesOn);
  }

  async #runSeeds(): Promise<void> {
    const { firstSeed, seeds, onSeed, untilCovered = false } = this.#asked;
    const { runSeeds = seedsInThisThread(this.#simulated, pickFields(this.#asked, RUN_FIELDS)) } = this.#asked;
    const expectedSeeds = Math.min(seeds, (untilCovered ? this.#goal?.usualSeeds : undefined) ?? seeds);
    const result = await runSeeds({
      firstSeed,
      seeds,
      reportedDeadlockTables: this.#findings.comparedDeadlockTables,
      isCovered: () => untilCovered && this.#goal?.isReached === true,
      onSeed: async (sofar) => {
        this.#noteSeeds(sofar);
        this.#goal?.update(sofar);
        const covered = this.#goal?.describeProgress() || `${plural(sofar.acknowledged, 'operation')} acknowledged`;
        const goesOn = this.#goesOn(`${plural(sofar.runs, 'seed')}, ${covered}`, Math.min(1, sofar.runs / expectedSeeds));
        await this.#passOnConfirmed();
        return (await onSeed?.(sofar)) !== false && goesOn;
      },
    });
    this.#noteSeeds(result);
  }

  #noteSeeds(sofar: CampaignResult): void {
    const failures = sofar.failures.slice(this.#seeds.failures.length);
    this.#seeds = sofar;
    for (const failure of failures) this.#findings.add(findingOfSeed(failure));
    for (const name of seedsByFinding(sofar.coverage).keys()) this.#findings.noteIfAccepted(name);
  }
}

/** Runs the first seed without faults, which shows mistakes in the definition early. `reason` is set if no operation succeeded. */
export function runWithoutFaults(simulated: SearchedProgram, asked: RunOptions & Pick<ProgramSearch, 'firstSeed'>) {
  const { firstSeed: seed } = asked;
  const { program, subject, complaints, plan: draw } = simulated;
  const { nodes = program.nodes, faults = faultsOf(program) } = asked;
  const run = (plan: Plan) => {
    const ran = runPlan(subject, watchingDeadlocks(simulated, asked, plan));
    return { ...ran, reason: whyNothing(subject, ran.run, complaints?.() ?? new Complaints()) };
  };
  return inTurn(() => {
    // It has no probe, and a crash ends it. A crash that it survived would look like a mistake of the definition.
    const runFirst = () => run(draw?.(seed, nodes, []) ?? drawSeedPlan(simulated, { ...asked, faults: [] }, seed));
    const first = simulated.measurements?.runFirst(seed, nodes, runFirst) ?? runFirst();
    if (first.reason !== null || first.run.violation?.invariant !== 'check') return first;
    // `check` may be waiting for periodic work, of which only the survey knows.
    const awaiting = simulated.awaitingJobs?.(first.plan, nodes, faults) ?? first.plan;
    return awaiting === first.plan ? first : run(awaiting);
  });
}

/** One operation can make the service refuse all others, as wrong passwords do. The comparison runs each operation alone, and so finds out. */
function mayHaveRefusedEachOther(simulated: SearchedProgram, { skipComparison }: ProgramSearch, run: RunResult): boolean {
  const { compare = false, operations = {} } = ownOperationsOf(simulated) ?? {};
  const isRefusal = String(statusOfCode(endingsOf(run)[0]?.code ?? null)).startsWith('4');
  return compare && skipComparison !== true && Object.keys(operations).length > 1 && isRefusal;
}

/** Rejects with LC_NOT_SIMULATED or a related code if the program uses an API that is not simulated. */
export async function searchProgram(simulated: SimulatedProgram | SearchedProgram, asked: ProgramSearch): Promise<JudgedProgram> {
  checkFields('searchProgram', asked, SEARCH_FIELDS);
  return await searchWith(simulated, asked);
}

export async function searchWith(simulated: SearchedProgram, asked: PausingSearch, elsewhere?: Elsewhere): Promise<JudgedProgram> {
  return await new Search(simulated, asked, elsewhere).run();
}

async function judgeFirstRun(simulated: SearchedProgram, asked: ProgramSearch): Promise<JudgedFirstRun> {
  const { plan, run, results, reason } = await runWithoutFaults(simulated, asked);
  const early = results.failures.map(findingOfSeed);
  if (reason === null || mayHaveRefusedEachOther(simulated, asked, run)) return { plan, run, findings: early };
  const outcome = { findings: [], unconfirmed: early.map((finding) => ({ finding, reason })), accepted: [], acceptedNotSeen: [], left: [] };
  // The run had no faults on purpose, and its evidence lists the simulator's kinds instead of the program's.
  const calm = withoutEmptyRuns({ ...results, evidence: { ...evidenceIn(results), faults: new Map() } });
  const nothingWorks = verdictOf(calm, outcome, { seed: asked.firstSeed, gaps: [reason], needsFaults: false, needsSeeds: true });
  return { plan, run, findings: early, nothingWorks };
}
