/** One comparison from the survey to its result. */

import { hash } from 'node:crypto';
import { plural } from '../../../verdicts/report/index.ts';
import { describeReplayFailures, type Experiment, type ExperimentWorker, type Runner, type Work } from '../../experiments/index.ts';
import { faultOf } from '../../faults/index.ts';
import { parseFindingName, parseProgramName } from '../cases/named-finding.ts';
import { comparesRaces, listUnits, type Unit } from '../cases/units.ts';
import { Effects } from '../effects/effects.ts';
import { labelOfExperiment } from '../judge/finding.ts';
import type { Knowledge } from '../judge/judge.ts';
import { Outcomes } from '../judge/outcomes.ts';
import { acceptedReason, describeSharedNames } from '../report/acceptance.ts';
import type { Place } from '../report/places.ts';
import type { ComparedProgram, ComparisonCoverage, ComparisonOptions, ComparisonResult, Progress } from '../report/result.ts';
import { describeOnlyRefusals } from '../survey/lapses.ts';
import { Survey } from '../survey/survey.ts';
import { FixCheck } from './fix-check.ts';
import { runTasksInParallel } from './parallel.ts';
import { isFinished, type Visit } from './place-list.ts';
import { labelIn } from './place-races.ts';
import { describePlaces } from './place-states.ts';
import { type Extent, SearchOrder } from './search-order.ts';
import type { UnitReport } from './unit-report.ts';
import { listLabels, UnitRunner } from './unit-runner.ts';

const NO_EFFECT = 'no operation had an effect in a database, at a host or in later answers (files are not compared), so no race could show';
const ADD_WRITES = ': add operations that change data, or a `check`';

const NO_BLIND_SEARCH =
  'most races through what no statement shows, such as a variable of one process or the reads of a trigger: `--only race:A+B` tries them for one pair';

const LAST_QUICK_STEPS =
  'other users and values for the protected reads, shared connections, the confirmation of findings, and two instances';

const NONE: Progress = { done: 0, total: 0 };

/** The experiments that the parts of a comparison usually take. */
const USUAL_COST = { profile: 4, limits: 6, states: 3, unit: 5, unitsPerOperation: 3 };
/** Most triples are skipped or share their serial runs. */
const TRIPLE_WEIGHT = 0.125;

/** The "Not tested" line for places that were not reached, so that the verdict does not look complete. The list gives the reasons. */
function describeUnreached(places: readonly Place[]): readonly string[] {
  const unreached = places.filter(({ state }) => state === 'not-reached');
  const names = listLabels(new Set(unreached.flatMap(({ operations }) => operations)));
  return unreached.length === 0 ? [] : [`${plural(unreached.length, 'place')} of ${names} that the search did not reach`];
}

export class Comparison {
  readonly #program: ComparedProgram;
  readonly #request: ComparisonOptions;
  readonly #runner: Runner;
  readonly #knowledge: Knowledge;
  readonly #survey: Survey;
  readonly #units: UnitRunner;
  readonly #order: SearchOrder;
  readonly #fixCheck: FixCheck | null;

  constructor(program: ComparedProgram, runner: Runner, request: ComparisonOptions, extent: Extent = 'all') {
    this.#program = program;
    this.#request = request;
    this.#runner = runner;
    const { timing, abilities, instanceNames, isRealTime = false } = runner;
    this.#knowledge = {
      outcomes: new Outcomes(isRealTime),
      effects: new Effects(program.ignore, instanceNames, timing.setupDateMs),
      timing,
      operations: Object.keys(program.operations),
      abilities,
      isRealTime,
      isAccepted: (name) => acceptedReason(program.accept, name) !== undefined,
    };
    this.#survey = new Survey(this.#knowledge, runner, program, request);
    const named = parseFindingName(request.only, program) ?? parseProgramName(request.only);
    this.#fixCheck = named && new FixCheck(this.#survey, named);
    this.#units = new UnitRunner(this.#survey, request, this.#fixCheck);
    this.#order = new SearchOrder(this.#survey, this.#units, program, request, extent);
  }

  /** The finding of `only` has come, so nothing else is needed. */
  get #hasAnswer(): boolean {
    return this.#request.only !== undefined && this.hasToStop;
  }

  get #progressOfList(): Pick<ComparisonCoverage, 'places' | 'rounds' | 'hasEndedRounds'> {
    const [entries, { visits }] = [[...this.#order.visits.list.entries], this.#order.visits.list];
    const begun = entries.filter((entry) => isFinished(entry) || this.#order.visits.list.isBegun(entry));
    const countVisits = (...states: readonly Visit['state'][]): Progress => ({
      done: visits.filter(({ state }) => states.includes(state)).length,
      total: visits.length,
    });
    return {
      places: { begun: begun.length, done: begun.filter(isFinished).length, total: entries.length },
      rounds: !this.#order.hasList && !this.#order.hasEndedList ? [] : [countVisits('first-phase-done', 'done'), countVisits('done')],
      ...(this.#order.hasEndedList && { hasEndedRounds: true }),
    };
  }

  get coverage(): ComparisonCoverage {
    const { listed, isSurveyed, needless } = this.#order;
    const progressOf = (kind: Unit['kind']) => {
      const total = Math.max(
        this.#units.done[kind],
        listed.units.reduce((count, unit) => count + Number(unit.kind === kind), 0),
      );
      return { done: this.#hasAnswer && !isSurveyed && kind !== 'triples' ? total : this.#units.done[kind], total };
    };
    const known = this.#survey.profiles.size;
    const total = this.#hasAnswer && !isSurveyed ? known : Object.keys(this.#program.operations).length - needless;
    return {
      operations: { done: isSurveyed ? total : known, total },
      ...this.#progressOfList,
      pairs: progressOf('pairs'),
      skippedPairs: listed.skippedPairs,
      triples: progressOf('triples'),
      retries: progressOf('retries'),
      ...(this.#program.comparesRedelivery && { redeliveries: progressOf('redeliveries') }),
      experiments: this.#knowledge.outcomes.count,
    };
  }

  /** The estimated part of the work that is done, from 0 to 1. */
  get share(): number {
    const { isSurveyed, needless } = this.#order;
    const count = Object.keys(this.#program.operations).length - needless;
    const { profile, limits, states, unit, unitsPerOperation } = USUAL_COST;
    if (this.#order.isQuick) {
      const [first = 0, second = 0] = (this.coverage.rounds ?? []).map(({ done, total }) => done / Math.max(1, total));
      return ((this.#survey.profiles.size / Math.max(1, count)) * (1 + first + second)) / 3;
    }
    const ofSurvey = count * (profile + limits + states);
    const surveyed = [...this.#survey.profiles.values()].reduce(
      (sum, { nearLimit, predecessors }) => sum + profile + (nearLimit === undefined ? 0 : limits) + (predecessors ? states : 0),
      0,
    );
    const { pairs, triples, retries, redeliveries = NONE } = this.coverage;
    const sumOf = (part: keyof Progress): number => pairs[part] + retries[part] + redeliveries[part] + TRIPLE_WEIGHT * triples[part];
    const [compared, units] = [sumOf('done'), Math.max(sumOf('total'), isSurveyed ? 0 : unitsPerOperation * count)];
    return Math.min(1, ((isSurveyed ? ofSurvey : surveyed) + unit * compared) / Math.max(1, ofSurvey + unit * units));
  }

  get result(): ComparisonResult {
    return this.#fixCheck?.conclude(this.#resultOfUnits) ?? this.#resultOfUnits;
  }

  /** The places that `only` does not need are left out. */
  get #places(): readonly Place[] {
    const { findings, unconfirmed, withdrawn } = this.#units;
    const stop = this.#order.isBroken ? 'breakdown' : this.hasToStop ? 'first-finding' : 'out-of-time';
    const end = this.#order.hasEndedList ? null : stop;
    const state = { findings: findings.all, doubted: new Set([...withdrawn, ...Array.from(unconfirmed.keys(), labelIn)]), end } as const;
    if (this.#hasAnswer) return [];
    // If the search was cut short, a difference may not have been examined yet.
    const isInDoubt = (name: string): boolean => unconfirmed.has(name) || this.#unfinishedParts.length > 0;
    const ofFaults = this.#units.faultPlaces.describe(this.#survey, findings.all, findings.review, isInDoubt);
    return describePlaces(this.#survey, this.#order.visits.list, {
      ...state,
      review: findings.review,
      isQuick: this.#order.isQuick,
      ofFaults,
    });
  }

  /** The parts of the search that have not been done. */
  get #unfinishedParts(): readonly string[] {
    const [{ coverage }, { isQuick, hasEndedList }] = [this, this.#order];
    const parts = [
      [coverage.operations, 'operation', ''],
      [hasEndedList ? NONE : (coverage.places ?? NONE), 'place', ''],
      [coverage.redeliveries ?? NONE, 'operation', 'the redeliveries of '],
      [coverage.pairs, 'pair', ''],
      [coverage.triples, 'three-request case', ''],
      [coverage.retries, 'operation', 'the retries of '],
    ] as const;
    const left = parts.flatMap(([{ done, total }, noun, what]) => (done < total ? `${what}${total - done} of ${plural(total, noun)}` : []));
    if (this.#units.done.timers === 0 && this.#order.listed.units.some(({ kind }) => kind === 'timers')) left.push('periodic work');
    if (this.#units.done.replays === 0 && this.#order.listed.units.some(({ kind }) => kind === 'replays'))
      left.push('the replays of the whole recording');
    if (!hasEndedList && !isQuick && left.length > 0) left.push('all later experiments');
    return left;
  }

  get #resultOfUnits(): ComparisonResult {
    const places = this.#places;
    const { coverage } = this;
    const { failures, profiles, withUnreachedSteps } = this.#survey;
    const { idlePlaces, unstableTexts, unusedPatterns } = this.#knowledge.effects.exclusions;
    const { isQuick } = this.#order;
    const left = this.#unfinishedParts;
    const describeFailure = ([operation, error]: readonly [string, string]): string =>
      `${operation}, which never succeeded alone or after other operations (${error})`;
    const never = [...failures].map(describeFailure);
    const neverRepeated = [...failures].filter(([operation]) => this.#program.atLeastOnce.includes(operation)).map(describeFailure);
    const hasRaces = comparesRaces(this.#program);
    const { refusedElsewhere } = this.#knowledge.outcomes.preparedRuns;
    const isComplete = !isQuick && this.#order.isSurveyed && left.length === 0 && this.#request.only === undefined;
    const withHeldJobs = new Set(this.#order.isQuick ? this.#survey.operationsWithHeldJobs : []);
    const queued = [...profiles.values()].flatMap(({ paths }) => paths.flat().flatMap(({ queues }) => queues?.name ?? []));
    const waitingJobs = new Set(queued.filter((name) => !this.#knowledge.effects.startedJobs.has(name)));
    const findings = this.#units.findings.all;
    return {
      findings,
      review: this.#units.findings.review,
      coverage,
      places,
      left: this.#hasAnswer ? [] : !this.#order.isSurveyed && left.length === 0 ? [isQuick ? LAST_QUICK_STEPS : 'all pairs'] : left,
      ...(isQuick && { leftOut: this.#leftOut }),
      gaps: [
        ...describeReplayFailures(this.#knowledge.outcomes.replayFailures, this.#survey.starts.recorded),
        ...this.#units.gaps,
        ...this.#units.doubtsAboutOnly,
        ...(this.#order.isSurveyed && profiles.size === 0
          ? [`nothing was compared: ${never.join('; ') || 'no recorded request replays'}`]
          : neverRepeated.map((operation) => `\`atLeastOnce\` was not compared for ${operation}`)),
        ...(this.#order.isSurveyed && !this.#fixCheck?.namesFinding ? describeOnlyRefusals(this.#survey) : []),
        ...(this.#lacksEffects ? [NO_EFFECT + (never.length === 0 ? ADD_WRITES : `: mend ${never.join('; ')}`)] : []),
      ],
      notTested: [
        ...describeUnreached(places),
        ...this.#units.notTested,
        ...this.#limitsOfRecording,
        ...(withHeldJobs.size > 0 ? [`races of the jobs of ${listLabels(withHeldJobs)}: run without --quick`] : []),
        ...(waitingJobs.size > 0
          ? [`the jobs ${listLabels(waitingJobs)}, which never started: they are delayed, or no worker takes them`]
          : []),
        ...(withUnreachedSteps.size > 0
          ? [`the statements of ${listLabels(withUnreachedSteps)} that come only after several other operations`]
          : []),
        ...(unstableTexts.size > 0 ? [`races in ${[...unstableTexts].join(', ')}, where serial runs also differ from each other`] : []),
        ...(this.#lacksBlindSearch && !this.#knowledge.isRealTime ? [NO_BLIND_SEARCH] : []),
        ...[...profiles.values()].flatMap(({ untriedChoices }) => untriedChoices ?? []),
        ...never.map((operation) => `${hasRaces ? 'the races of' : 'repetitions after'} ${operation}`),
        ...(idlePlaces.length > 0
          ? [
              `${hasRaces ? 'races' : 'what repetitions change'} in ${idlePlaces.join(', ')}, which the services also write without any operation`,
            ]
          : []),
        ...(refusedElsewhere.length > 0
          ? [`races of ${refusedElsewhere.join(', ')} between instances, because only the first accepts the login of \`prepare\``]
          : []),
      ],
      generalLimits: this.#generalLimits,
      notes: [
        ...describeSharedNames([...Object.keys(this.#program.accept), this.#request.only ?? ''], findings),
        ...(isComplete ? unusedPatterns.map((pattern) => `\`ignore\` has ${JSON.stringify(pattern)}, which matched nothing`) : []),
      ],
    };
  }

  get #lacksBlindSearch(): boolean {
    return comparesRaces(this.#program) && !this.#order.isQuick && !this.#survey.searchesBlindly && this.#request.only === undefined;
  }

  get #generalLimits(): readonly string[] {
    const { abilities, timing, isRealTime } = this.#runner;
    return [
      ...(abilities.includes('skip-time') || this.#order.isQuick ? [] : [`work over ${timing.longWaitMs / 1000} s after an answer`]),
      ...(this.#lacksBlindSearch && isRealTime ? ['most races in memory (`--only race:A+B` tries them)'] : []),
    ];
  }

  get #leftOut(): string {
    return [
      'other orders and starting states',
      'three requests at once',
      'deadlocks between single statements',
      'races in memory',
      'races and failures of jobs',
      ...(this.#request.interruptions.length > 0 ? ['retries after faults'] : []),
      ...(this.#program.comparesRedelivery ? ['redeliveries'] : []),
    ].join(', ');
  }

  get #limitsOfRecording(): readonly string[] {
    const { ineffective } = this.#survey;
    const unused =
      ineffective.size === 0
        ? []
        : [`the requests ${listLabels(ineffective)}, which fail or change no data without the request before them`];
    return [...unused, ...(this.#program.recorded?.notTested ?? [])];
  }

  /** Without a `check`, only effects can be compared. */
  get #lacksEffects(): boolean {
    const profiles = [...this.#survey.profiles.values()];
    const isSurveyed = this.#order.isSurveyed && profiles.length > 0;
    return (
      isSurveyed &&
      this.#program.check === undefined &&
      this.#units.findings.all.length === 0 &&
      !profiles.some(({ hasEffect }) => hasEffect)
    );
  }

  get hasToStop(): boolean {
    return this.#units.findings.hasToStop;
  }

  get isFinished(): boolean {
    return this.#order.isFinished;
  }

  /** Runs one task after the other. Once `pauses` is true, it returns between two tasks, and can be called again. */
  *run(pauses = () => false): Work<void> {
    this.#knowledge.outcomes.switchTo(0);
    while (!pauses()) {
      const task = this.#order.take(0);
      if (task === null) return;
      yield* task;
    }
  }

  /**
   * Runs the remaining tasks on workers, each of which joins when it has started. In real time, the first worker has the processes
   * that `run` has used. `goesOn` is called after each experiment, and false ends the comparison. `pauses` is as in `run`.
   */
  runInParallel(
    workers: readonly Promise<ExperimentWorker | null>[],
    goesOn: () => boolean | Promise<boolean>,
    pauses = () => false,
  ): Promise<void> {
    const tasks = {
      isFinished: () => this.isFinished,
      take: (worker: number) => (pauses() ? null : this.#order.take(worker)),
      switchTo: (worker: number) => this.#knowledge.outcomes.switchTo(worker),
    };
    return runTasksInParallel(tasks, workers, goesOn);
  }

  /** Ends the comparison. Afterwards only the findings of `result` hold, because its other fields count the trials too. */
  async tryRemedies(goesOn: () => boolean): Promise<void> {
    const { findings } = this.#units;
    try {
      await this.#runner.run(findings.tryRemedies(), goesOn);
    } catch (error) {
      // The search is complete, so its verdict stands.
      const [message] = String((error as Error).message ?? error).split('\n', 1);
      findings.giveUpRemedies(`The trials ended early (${message}).`);
    }
  }

  /** Empty until the survey has ended. */
  get units(): readonly Unit[] {
    return this.#order.isSurveyed ? this.#order.listed.units : [];
  }

  /** Equal on two machines if their units are the same. */
  get surveyDigest(): string {
    const profiles = [...this.#survey.profiles.values()].map((each) => [
      each.operation,
      each.needs,
      each.nearLimit,
      each.choices,
      each.predecessors,
      each.isCached,
    ]);
    return hash('sha256', JSON.stringify([profiles, this.units.map(({ kind, label }) => [kind, label])]));
  }

  skips(unit: Unit): boolean {
    return this.#units.skips(unit);
  }

  /** On a worker of a queue: compares a unit as if no other unit had found anything. */
  report(unit: Unit): Work<UnitReport> {
    return new UnitRunner(this.#survey, this.#request).report(unit);
  }

  merge(unit: Unit, report: UnitReport | null): Work<void> {
    return this.#units.merge(unit, report);
  }

  /** Judges a single experiment after a survey of its operations. If the service no longer takes its step, its operations are compared anew. */
  *repeat(experiment: Experiment): Work<void> {
    this.#survey.confineTo([...experiment.prefix, ...experiment.calls, ...experiment.probes].map(({ operation }) => operation));
    yield* this.run();
    this.#order.listed = { units: [], skippedPairs: 0 };
    if (!this.#order.isSurveyed || (yield* this.#units.repeat(experiment))) return;
    const only = `${faultOf(experiment)?.findingKind ?? 'race'}:${labelOfExperiment(experiment)}`;
    this.#order.listed = listUnits(this.#survey, this.#program, { ...this.#request, only });
    for (const unit of this.units) yield* this.#units.compare(unit);
  }
}
