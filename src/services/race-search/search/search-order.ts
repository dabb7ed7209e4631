/**
 * The order of a comparison's work, as the tasks of an agenda.
 *
 * 1. Each operation is traced, which gives the list of places.
 * 2. For each tier of that list, the visits run their first phase, variations and second phase. Replays follow, and `--quick` ends.
 * 3. The likely candidates of queued jobs are tried. The survey learns background work, jobs get their faults, and the survey ends.
 * 4. Each unit gets all its experiments. Those that have run before are not run again.
 *
 * A pass is planned when all earlier passes have ended, and its number is the stage of its tasks.
 */

import { intersects, joinUses } from '../../dependencies/index.ts';
import type { Outcome, RecordedOperation, Work } from '../../experiments/index.ts';
import { isKindOfRepetition, isKindOfReplay } from '../../faults/index.ts';
import type { Pair } from '../cases/candidate-cases.ts';
import { namesWholeProgram, parseFindingName } from '../cases/named-finding.ts';
import { comparesRaces, listReplayUnits, listUnits, operationsNamedBy, type Unit, type Units } from '../cases/units.ts';
import { labelOf } from '../judge/finding.ts';
import type { ComparedProgram, ComparisonOptions } from '../report/result.ts';
import { findFurtherStates, findUnrelatedStates } from '../survey/further-states.ts';
import { findLapses } from '../survey/lapses.ts';
import { findLimits } from '../survey/limits.ts';
import { findUsesOfMemory } from '../survey/memory.ts';
import { searchNeeds } from '../survey/needs.ts';
import { prepareForOverlaps, watchOperation } from '../survey/profiling.ts';
import { keepRecordedOrder, surveyRecorded, unlessStartIsLost } from '../survey/recorded.ts';
import type { Profile, Survey } from '../survey/survey.ts';
import { Agenda, type Task } from './agenda.ts';
import { TIERS, type Tier, type Visit } from './place-list.ts';
import { PlaceVisits } from './place-visits.ts';
import type { UnitRunner } from './unit-runner.ts';

/** `survey` overlaps nothing, and `likely` leaves the units to the caller. */
export type Extent = 'survey' | 'likely' | 'all';

/** If an operation of `--only` fails alone, this many of the operations defined before it are tried first as prerequisites. */
const NEAREST_NEEDS = 3;

/** In real time, a unit with more cases is finished after the other units. */
const MOST_CASES_IN_A_ROW = 40;

function pairsOf({ profiles }: Survey): readonly Pair[] {
  const names = [...profiles.keys()];
  // Neighbours in a recording or definition are the likeliest to work on the same rows.
  return names.flatMap((_, distance) => names.slice(distance).map((later, i): Pair => [names[i] as string, later]));
}

export class SearchOrder {
  /** Of the operations that are known so far. */
  listed: Units = { units: [], skippedPairs: 0 };
  isSurveyed = false;
  /** The operations have been traced, apart from page views. */
  hasList = false;
  hasEndedList = false;
  /** A service has failed without any overlap or fault. */
  isBroken = false;
  readonly visits: PlaceVisits;
  /** The number of recorded operations that `only` does not need. */
  needless = 0;
  readonly #agenda = new Agenda();
  readonly #survey: Survey;
  readonly #runner: UnitRunner;
  readonly #program: ComparedProgram;
  readonly #request: ComparisonOptions;
  readonly #extent: Extent;
  /** The operations of `only`. */
  readonly #named: readonly string[];
  #positions = 0;
  #passes = 0;
  /** The stage that finishes the units which were interrupted to let others run. */
  #longUnitsStage = 0;

  constructor(survey: Survey, runner: UnitRunner, program: ComparedProgram, request: ComparisonOptions, extent: Extent) {
    this.#survey = survey;
    this.#runner = runner;
    this.#program = program;
    this.#request = request;
    this.#extent = extent;
    this.#named = operationsNamedBy(request.only, program);
    const askedFor = parseFindingName(request.only, program);
    const isWanted = (pair: Pair): boolean =>
      extent !== 'survey' &&
      comparesRaces(program) &&
      !namesWholeProgram(request.only) &&
      (askedFor === null || (survey.starts.recorded !== undefined && labelOf(pair) === labelOf(askedFor.operations)));
    runner.findings.searchesPair = request.keepGoing && askedFor !== null && askedFor.operations.length > 1;
    this.visits = new PlaceVisits(survey, runner, isWanted);
    this.#addPass((stage) => this.#add(stage, () => this.#start()));
    this.#addPass((stage) => this.#addSteps(stage, searchNeeds(survey, survey.handWritten)));
    this.#addPass((stage) => this.#addRecorded(stage, false));
    this.#addPass((stage) => this.#addAfterRecording(stage));
    for (const tier of survey.starts.recorded?.isForwardOnly ? [] : TIERS) {
      if (tier === 'minor') this.#addPass((stage) => this.#addRecorded(stage, true));
      // Try early job starts first: they need few experiments, and in a large application the first phase may use up the time limit.
      if (tier === 'first') this.#addPass((stage) => this.#add(stage, () => this.visits.tryEarlyJobs()));
      this.#addPass((stage) => this.#addFirstPhase(stage, tier));
      this.#addPass((stage) => this.#addSecondPhase(stage, ({ deferred }) => deferred === 'suspicion', false));
      this.#addPass((stage) => this.#addVariations(stage, tier));
    }
    this.#addPass((stage) => this.#add(stage, () => this.#endList(stage)));
  }

  get isQuick(): boolean {
    return this.#request.quick === true && this.#request.only === undefined && this.#extent !== 'survey';
  }

  get isFinished(): boolean {
    return this.isBroken || this.#runner.hasToStop || this.#agenda.isEmpty;
  }

  /** Null if no task may begin now. */
  take(worker: number): Work<void> | null {
    return this.isFinished ? null : this.#agenda.take(worker);
  }

  /** Adds a task of the survey. A service that breaks down there ends the comparison. */
  #add(stage: number, work: Task['work'], waitsForTurn = false, place = this.#positions++): void {
    this.#agenda.add({ stage, place, waitsForTurn, work: (task) => this.#guard(work(task)) });
  }

  /** Adds a task about one operation. In real time, each worker has its own serial runs. */
  #addFor(operation: string, stage: number, work: Task['work'], place = this.#positions++): void {
    const subject = this.#survey.knowledge.isRealTime === true && !this.#survey.starts.isRecorded(operation) ? operation : undefined;
    this.#agenda.add({ stage, place, subject, work: (task) => this.#guard(work(task)) });
  }

  *#guard(work: Work<void>): Work<void> {
    if (yield* this.#runner.guarded(work)) return;
    this.isBroken = true;
    this.#runner.gaps.add(
      `nothing ${this.#runner.findings.all.length > 1 ? 'more ' : ''}was compared, because a service failed without any overlap or fault`,
    );
  }

  /** Adds a pass: `addTasks` is called when the earlier passes have ended. */
  #addPass(addTasks: (stage: number) => void): void {
    const stage = this.#passes++;
    // biome-ignore lint/correctness/useYield: this task needs no experiment.
    function* work(): Work<void> {
      addTasks(stage);
    }
    this.#add(stage, work, true);
  }

  /** Simulated findings are examined in the order of the tasks, so that their names do not depend on the speed of the workers. */
  #mayExamine(task: Task): boolean {
    return this.#survey.knowledge.isRealTime === true || this.#agenda.isTurnOf(task);
  }

  #list(): readonly Unit[] {
    this.listed = listUnits(this.#survey, this.#program, this.#request);
    return this.listed.units;
  }

  get #knowsNamed(): boolean {
    return this.#named.length > 0 && this.#named.every((name) => this.#survey.profiles.has(name));
  }

  *#start(): Work<void> {
    yield* this.#survey.learnRoutine(this.#survey.starts.recorded?.isForwardOnly);
    if (this.#named.length > 0 && this.#extent !== 'survey' && this.#survey.starts.recorded === undefined) yield* this.#tryNamedAlone();
  }

  /** Most findings of `only` need no other operations than their own and those just before them. Otherwise the survey begins anew. */
  *#tryNamedAlone(): Work<void> {
    const survey = this.#survey;
    for (const reach of [0, NEAREST_NEEDS]) {
      const isNear = (_: string, i: number): boolean =>
        survey.handWritten.slice(i, i + reach + 1).some((name) => this.#named.includes(name));
      const near = survey.handWritten.filter(isNear);
      if (this.#knowsNamed || near.length === survey.handWritten.length) break;
      survey.forgetProfiles();
      for (const step of searchNeeds(survey, near, true)) if (!this.#knowsNamed) yield* step;
    }
    for (const learn of this.#knowsNamed ? [prepareForOverlaps, findLimits] : []) {
      for (const name of this.#named) yield* watchOperation(survey, name, 'long');
      for (const name of this.#named) yield* learn(survey, name);
      for (const unit of this.#list()) if (unit.isNamed === true) yield* this.#runner.compareEarly(unit);
      this.#runner.findings.searchesPair = false;
      if (this.#runner.hasToStop) return;
    }
    survey.forgetProfiles();
  }

  /** Each step needs the results of those before it. */
  #addSteps(stage: number, steps: Iterator<Work<Profile | null>, void>): void {
    const step = steps.next();
    if (step.done !== true) this.#add(stage, () => this.#takeStep(stage, step.value, steps));
  }

  *#takeStep(stage: number, step: Work<Profile | null>, steps: Iterator<Work<Profile | null>, void>): Work<void> {
    const profile = yield* step;
    for (const visit of profile === null ? [] : this.visits.plan([[profile.operation, profile.operation]], 'first'))
      this.#addFor(visit.pair[0], stage, (task) => this.#takeTurn(task, visit));
    this.#addSteps(stage, steps);
  }

  /** Schedules round-robin: a place gets its next visit, and a visit its next turn, only after all others have had theirs. */
  #addTurn(stage: number, visit: Visit): void {
    const work = (task: Task): Work<void> => this.#takeTurn(task, visit, () => this.#addTurn(stage, visit));
    this.#addFor(visit.pair[0], stage + 1 - 1 / (1 + visit.rank + visit.turns), work, this.visits.list.visits.indexOf(visit));
  }

  #addFirstPhase(stage: number, tier: Tier): void {
    this.hasList = true;
    this.visits.plan(pairsOf(this.#survey), tier);
    for (const visit of this.visits.list.visits) if (visit.state === 'planned') this.#addTurn(stage, visit);
  }

  *#takeTurn(task: Task, visit: Visit, addNext?: () => void): Work<void> {
    const result = yield* this.visits.takeTurn(visit, () => this.#mayExamine(task));
    if (result === 'postponed') this.#add(task.stage, (again) => this.#takeTurn(again, visit, addNext), true, task.place);
    else if (result === 'unfinished') addNext?.();
  }

  /** A pair runs its second phase right after its variations, so that its places are finished while other places still wait. */
  #addVariations(stage: number, tier: Tier): void {
    const { list } = this.visits;
    const varied = this.visits.planVariations(pairsOf(this.#survey).filter((pair) => tier === 'minor' || !list.comesLast(pair)));
    // Each variation depends on the findings before it, so a simulated task cannot leave its objections for later.
    for (const pair of varied) {
      this.#add(stage, () => this.visits.vary(pair), this.#survey.knowledge.isRealTime !== true);
      this.#addSecondPhase(stage, ({ label }) => label === labelOf(pair), true);
    }
    const labels = new Set(varied.map((pair) => labelOf(pair)));
    this.#addSecondPhase(stage, ({ label }) => !labels.has(label), true);
  }

  #addSecondPhase(stage: number, isDue: (visit: Visit) => boolean, isLast: boolean): void {
    const { starts, knowledge } = this.#survey;
    for (const visit of this.visits.list.visits.filter((each) => each.state === 'first-phase-done' && isDue(each))) {
      const work = (task: Task): Work<void> => this.#revisit(task, visit, isLast);
      if (starts.recorded !== undefined && knowledge.isRealTime !== true) this.#add(stage, work, true);
      else this.#addFor(visit.pair[0], stage, work);
    }
  }

  *#revisit(task: Task, visit: Visit, isLast: boolean): Work<void> {
    const result = yield* this.visits.revisit(visit, () => this.#mayExamine(task));
    if (result === 'postponed') this.#add(task.stage, (again) => this.#revisit(again, visit, isLast), true, task.place);
    else if (isLast) visit.state = 'done';
  }

  *#endList(stage: number): Work<void> {
    const survey = this.#survey;
    const isForwardOnly = survey.starts.recorded?.isForwardOnly === true;
    if (!isForwardOnly) yield* this.visits.trySharedConnections(pairsOf(survey));
    yield* this.#runner.confirmWaiting();
    const triesReplays = this.#request.only === undefined && this.#extent !== 'survey' && comparesRaces(this.#program);
    for (const unit of triesReplays ? listReplayUnits(survey, this.#request, true) : []) yield* this.#runner.compareEarly(unit);
    this.hasEndedList = true;
    this.#runner.findings.searchesPair = false;
    this.isSurveyed = this.isQuick;
    if (!this.isQuick) yield* this.#addWholeSearch(stage, isForwardOnly);
    if (survey.knowledge.isRealTime && !isForwardOnly) this.#addPass((last) => this.#add(last, () => findLapses(survey)));
    if (!this.isQuick) this.#addPass((last) => this.#add(last, () => this.#runner.confirmWaiting()));
  }

  *#addWholeSearch(stage: number, isForwardOnly: boolean): Work<void> {
    const survey = this.#survey;
    this.#list();
    if (!isForwardOnly) yield* this.visits.tryJobs(survey.operationsWithHeldJobs, pairsOf(survey));
    if (survey.tellsTimersApart && survey.hasPeriodicWork && !isForwardOnly && !this.#runner.hasToStop) yield* survey.learnRoutine(true);
    for (const { operation, watch } of isForwardOnly ? [] : survey.profiles.values())
      if (watch !== 'long') this.#add(stage, () => watchOperation(survey, operation, 'long'));
    if (survey.knowledge.isRealTime && !isForwardOnly) this.#addPass((next) => this.#addJobFaults(next));
    // A replay of the whole recording needs no limits and no further starting states.
    if (!isKindOfReplay(this.#request.only?.split(':')[0])) {
      this.#addPass((next) => this.#addLimits(next));
      this.#addPass((next) => this.#add(next, () => this.#addStates(next)));
    }
    this.#addPass((next) => this.#addUnits(next));
    this.#longUnitsStage = this.#passes++;
  }

  /** A first view of a page often fills a cache, so page views are surveyed with the minor places. */
  #addRecorded(stage: number, arePageViews: boolean): void {
    const { operations = [], isForwardOnly } = this.#survey.starts.recorded ?? {};
    // The earlier actions of a session may belong to a flow.
    const named = this.#named.flatMap((name) => [name, ...(this.#survey.starts.optionsOf(name)?.earlier ?? [])]);
    // A replay waits for the jobs of a request only as long as its survey has shown them to take.
    const needsAll = this.#named.length === 0 || this.#survey.hasPeriodicWork || isKindOfRepetition(this.#request.only?.split(':')[0]);
    const needed = operations.filter(({ name }) => needsAll || named.includes(name));
    this.needless = operations.length - needed.length;
    for (const operation of needed.toSorted((a, b) => Number(a.isPageView === true) - Number(b.isPageView === true))) {
      const work = (task: Task): Work<void> => unlessStartIsLost(this.#survey, operation, this.#visitRecorded(task, operation));
      if (arePageViews === (operation.isPageView === true && !isForwardOnly))
        this.#add(stage, work, operation.winners !== undefined || operation.isPageView);
    }
  }

  /**
   * Races the operation against itself while its starting state is loaded. If that state cannot be restored later, all the operation's
   * experiments run now.
   */
  *#visitRecorded(task: Task, operation: RecordedOperation): Work<void> {
    const [survey, { name }] = [this.#survey, operation];
    if ((yield* surveyRecorded(survey, operation)) === null) return;
    if (operation.isPageView) keepRecordedOrder(survey);
    if (survey.starts.recorded?.isForwardOnly) {
      yield* this.visits.tryAtOnce(pairsOf(survey).filter((pair) => pair.includes(name)));
      if (!this.isQuick) yield* this.#finishRecorded(task, name);
    } else
      for (const visit of this.visits.plan([[name, name]], 'first'))
        this.#add(task.stage, (next) => this.#takeTurn(next, visit), false, task.place);
  }

  /** Compares the units that start from the state before this operation. */
  *#finishRecorded(task: Task, operation: string): Work<void> {
    const { starts } = this.#survey;
    if (this.#runner.hasToStop || (this.#named.length > 0 && !this.#named.includes(operation))) return;
    yield* watchOperation(this.#survey, operation, 'long');
    yield* findLimits(this.#survey, operation);
    if (this.#extent === 'survey' || starts.comesLast(operation) || (this.#named.length > 0 && !this.#knowsNamed)) return;
    const isDue = ({ label }: Unit): boolean =>
      starts.recorded?.isForwardOnly ? label.split('+').includes(operation) : label === labelOf([operation, operation]);
    for (const unit of listUnits(this.#survey, this.#program, this.#request, operation).units.filter(isDue))
      yield* this.#compare(task, unit);
  }

  /** Operations that were written by hand may need the recorded data. */
  #addAfterRecording(stage: number): void {
    const { starts, failures } = this.#survey;
    const end = starts.recorded?.end;
    keepRecordedOrder(this.#survey);
    if (end === undefined) return;
    for (const operation of failures.keys()) starts.choose([operation], end);
    this.#addSteps(stage, searchNeeds(this.#survey, [...failures.keys()]));
  }

  /** Late and interrupted jobs are tried before the remaining orders of pairs, because they give more findings per second. */
  #addJobFaults(stage: number): void {
    const hasJobs = ({ label }: Unit): boolean =>
      this.#survey.profiles.get(label)?.paths[0]?.some(({ job, queues }) => job ?? queues) === true;
    for (const unit of this.#extent === 'all' ? this.#list() : [])
      if (unit.kind === 'retries' && hasJobs(unit)) this.#addFor(unit.label, stage, (task) => this.#compare(task, unit));
  }

  #addLimits(stage: number): void {
    const survey = this.#survey;
    const { operations = [], isForwardOnly } = survey.starts.recorded ?? {};
    for (const { name } of isForwardOnly ? [] : operations)
      if (survey.profiles.has(name)) this.#add(stage, (task) => this.#finishRecorded(task, name));
    const profiles = survey.profilesOf(survey.handWritten);
    const { writes } = joinUses(survey.profilesOf(this.#named).map(({ data }) => data));
    const mayBeProbe = ({ isReader, data, operation }: Profile): boolean =>
      isReader && (intersects(data.reads, writes) || survey.knowledge.outcomes.statefulOperations.has(operation));
    for (const { operation } of profiles.filter((each) => this.#isWanted(each) || mayBeProbe(each)))
      this.#addFor(operation, stage, () => findLimits(survey, operation));
  }

  /** A request is delivered again after other operations too. */
  #isWanted({ operation }: Profile): boolean {
    return !this.#knowsNamed || this.#named.includes(operation) || isKindOfRepetition(this.#request.only?.split(':')[0]);
  }

  *#addStates(stage: number): Work<void> {
    const survey = this.#survey;
    yield* findUsesOfMemory(survey);
    // The blind search starts each pair after every writer anyway.
    const profiles = comparesRaces(this.#program) && !survey.searchesBlindly ? survey.profilesOf(survey.handWritten) : [];
    const guard = (work: Work<void>): Work<boolean> => this.#runner.guarded(work);
    for (const profile of profiles.filter((each) => this.#isWanted(each)))
      this.#addFor(profile.operation, stage, () => findFurtherStates(survey, profile, profiles, guard));
    if (profiles.length > 0) this.#add(stage, () => findUnrelatedStates(survey, guard), true);
  }

  #addUnits(stage: number): void {
    this.isSurveyed = true;
    for (const unit of this.#list())
      if (this.#extent === 'all') this.#addFor(unit.label.split('+', 1).join(), stage, (task) => this.#compare(task, unit));
  }

  /**
   * A unit that meets an objection before its turn runs again in its turn, from the remembered outcomes.
   * A unit whose calls wait for the lock of their common login is finished last, because they can race only outside that lock.
   */
  *#compare(task: Task, unit: Unit, isLast = false): Work<void> {
    const mayComeLast = this.#extent === 'all' && !isLast && this.#survey.starts.recorded?.isForwardOnly !== true;
    let casesLeft = this.#survey.knowledge.isRealTime === true && unit.isNamed !== true ? MOST_CASES_IN_A_ROW : Number.POSITIVE_INFINITY;
    const givesWay = ({ loginLock }: Outcome): boolean => mayComeLast && (loginLock === 'seen' || --casesLeft < 0);
    const { postponed, hasGivenWay } = yield* this.#runner.compare(unit, { mayExamine: () => this.#mayExamine(task), givesWay });
    if (hasGivenWay === true) this.#add(this.#longUnitsStage, (again) => this.#compare(again, unit, true));
    else if (postponed.length > 0) this.#add(task.stage, (again) => this.#compare(again, unit, isLast), true, task.place);
  }
}
