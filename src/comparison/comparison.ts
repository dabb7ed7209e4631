/** One comparison from the survey to its result: goes through the pairs and the retries, and collects the findings. */

import { hash } from 'node:crypto';
import { getOrCreate } from '../core/index.ts';
import { abilityNeededBy, type Experiment, hasMissedAim, type Outcome, type Runner, type Work } from '../experiments/index.ts';
import { plural } from '../report/index.ts';
import { acceptedReason } from './acceptance.ts';
import type { CaseContext } from './cases/context.ts';
import { Findings } from './causes/findings.ts';
import { crashName } from './crash-name.ts';
import { deadlockTablesIn } from './deadlocks.ts';
import { Effects } from './effects/effects.ts';
import { Examiner, findingOfBreakdown, isOfData } from './examiner.ts';
import { labelOf, labelOfExperiment, nameOf } from './finding.ts';
import type { Knowledge, Objection } from './judge.ts';
import { BrokenRun, Outcomes } from './outcomes.ts';
import type { ComparedProgram, ComparisonCoverage, ComparisonOptions, ComparisonResult } from './result.ts';
import { type RecordedWalk, Survey } from './survey/survey.ts';
import type { UnitReport } from './unit-report.ts';
import { comparesRaces, listUnits, type Unit } from './units.ts';

const NO_EFFECT = 'no operation had an effect in a database, at a host or in later answers (files are not compared), so no race could show';
const ADD_WRITES = ': add operations that change data, or a `check`';

const FEWER_CASES =
  'races within the memory of one instance, further starting states, and holds at the less likely statements, because the operations send many statements';
const MOST_LABELS = 4;

const ABILITY_WORDS = {
  together: 'with requests that begin together',
  'slow-rows': 'with single statements that overlap and may deadlock',
  kill: 'with a process that is killed',
  reset: 'with an answer that is lost',
  stall: 'with a step that stalls',
  lag: 'with replication lag',
  redelivery: 'with a repeated request',
} as const;

const PAIR_LIMITS = {
  'no-state': ', whose requests succeed together in no state of the recording',
  'one-instance': ' on two instances, because only the first has the logins or files of the replay',
} as const;

/** What is known of the unit that is being tried. */
interface UnitState {
  readonly label: string;
  /** It has a finding that the definition does not accept. */
  hasFinding: boolean;
  /** Wrong answers and errors. They are examined last, because wrong data would probably be their cause. */
  readonly lesser: Objection[];
  /** Some of its cases were left out, because another unit has a finding. */
  hasLeftOutCases?: boolean;
}

const newState = (label: string): UnitState => ({ label, hasFinding: false, lesser: [] });

/** After a finding, a pair goes on in search of another cause. Further calls, interruptions and repetitions would only show the same. */
const mayShowAnotherCause = ({ calls, schedule }: Experiment): boolean =>
  (schedule.kind === 'overlap' || schedule.kind === 'together') && calls.length <= 2;

const overlapsOnOneInstance = ({ calls, schedule }: Experiment): boolean =>
  schedule.kind !== 'redelivery' && calls.length > 1 && calls.every(({ instance }) => instance === calls[0]?.instance);

function listLabels(labels: ReadonlySet<string>): string {
  const named = [...labels].slice(0, MOST_LABELS).join(', ');
  return labels.size > MOST_LABELS ? `${named} and ${labels.size - MOST_LABELS} more` : named;
}

function isAlike(a: Objection, b: Objection): boolean {
  const keyOf = (objection: Objection): string =>
    JSON.stringify([
      nameOf(objection),
      objection.excuse,
      deadlockTablesIn(objection.trial.outcome),
      objection.trial.outcome.steps.find(({ collision }) => collision !== null)?.writes,
      'failure' in objection ? objection.failure : 'wrong' in objection && objection.wrong.id,
    ]);
  return keyOf(a) === keyOf(b);
}

export class Comparison {
  readonly #program: ComparedProgram;
  readonly #request: ComparisonOptions;
  readonly #runner: Runner;
  readonly #knowledge: Knowledge;
  readonly #survey: Survey;
  readonly #examiner: Examiner;
  #findings: Findings;
  /** The labels of the units that have a finding, also an accepted one. */
  readonly #racing = new Set<string>();
  readonly #examinedCrashes = new Set<string>();
  readonly #gaps = new Set<string>();
  /** For each gap that is due to an unconfirmed crash, the name of that crash. */
  readonly #crashOfGap = new Map<string, string>();
  readonly #done = { pairs: 0, triples: 0, retries: 0, redeliveries: 0 };
  readonly #limits = new Set<string>();
  /** In real time: for each ability that the runner lacks, the labels of the units that need it. */
  readonly #unarranged = new Map<keyof typeof ABILITY_WORDS, Set<string>>();
  readonly #pairLimits = new Map<string, Set<string>>();
  /** The kinds and labels of the units that were compared during the survey. */
  readonly #comparedEarly = new Set<string>();
  /** The recorded operations that `only` does not need, and those that came after the finding which has ended the comparison. */
  readonly #unsurveyed = { needless: 0, left: 0 };
  /** Null during the survey. */
  #units: readonly Unit[] | null = null;
  #skippedPairs = 0;
  #missedSteps = 0;
  /** The labels of the units with an experiment that lost its login. */
  readonly #withoutLogin = new Set<string>();

  constructor(program: ComparedProgram, runner: Runner, request: ComparisonOptions) {
    this.#program = program;
    this.#request = request;
    this.#runner = runner;
    const { timing, abilities, instanceNames, isRealTime = false } = runner;
    this.#knowledge = {
      outcomes: new Outcomes(isRealTime),
      effects: new Effects(program.ignore, instanceNames, timing.setupDateMs),
      timing,
      abilities,
      isRealTime,
      isAccepted: (name) => acceptedReason(program.accept, name) !== undefined,
    };
    this.#survey = new Survey(this.#knowledge, Object.keys(program.operations), program.settleMs, program.recorded);
    this.#examiner = new Examiner(this.#knowledge);
    this.#findings = new Findings(this.#survey, this.#examiner, request);
  }

  get coverage(): ComparisonCoverage {
    const progressOf = (kind: Unit['kind']) => ({
      done: this.#done[kind],
      total: this.#units?.filter((unit) => unit.kind === kind).length ?? this.#done[kind],
    });
    const total = Object.keys(this.#program.operations).length - this.#unsurveyed.needless;
    return {
      operations: { done: this.#units === null ? this.#survey.profiles.size : total - this.#unsurveyed.left, total },
      pairs: progressOf('pairs'),
      skippedPairs: this.#skippedPairs,
      triples: progressOf('triples'),
      retries: progressOf('retries'),
      ...(this.#program.comparesRedelivery && { redeliveries: progressOf('redeliveries') }),
      experiments: this.#knowledge.outcomes.count,
    };
  }

  /** The estimated part of the work that is done, from 0 to 1. */
  get share(): number {
    const { operations, pairs, triples, retries, redeliveries = { done: 0, total: 0 } } = this.coverage;
    const sum = (count: 'done' | 'total'): number => pairs[count] + triples[count] + retries[count] + redeliveries[count];
    // Until the units are listed, each operation is expected to have two.
    const units = this.#units === null ? Math.max(sum('total'), 2 * operations.total) : sum('total');
    return Math.min(1, (operations.done + sum('done')) / Math.max(1, operations.total + units));
  }

  get result(): ComparisonResult {
    const { coverage } = this;
    const { failures, profiles } = this.#survey;
    const { abilities, timing } = this.#runner;
    const { idlePlaces, unstableTexts, unusedPatterns } = this.#knowledge.effects.exclusions;
    const parts = [
      [coverage.operations, 'operation', ''],
      [coverage.redeliveries ?? { done: 0, total: 0 }, 'operation', 'the redeliveries of '],
      [coverage.pairs, 'pair', ''],
      [coverage.triples, 'triple', ''],
      [coverage.retries, 'operation', 'the retries of '],
    ] as const;
    const left = parts.flatMap(([{ done, total }, noun, what]) => (done < total ? `${what}${total - done} of ${plural(total, noun)}` : []));
    const describeFailure = ([operation, error]: readonly [string, string]): string =>
      `${operation}, which never succeeded alone or after other operations (${error})`;
    const never = [...failures].map(describeFailure);
    const neverRepeated = [...failures].filter(([operation]) => this.#program.atLeastOnce.includes(operation)).map(describeFailure);
    const hasRaces = comparesRaces(this.#program);
    const { refusedElsewhere } = this.#knowledge.outcomes.preparedRuns;
    const reported = new Set(this.#findings.all.flatMap(({ name, aliases = [] }) => [name, ...aliases]));
    const isComplete = left.length === 0 && this.#request.only === undefined;
    return {
      findings: this.#findings.all,
      review: this.#findings.review,
      coverage,
      left: this.#units === null && left.length === 0 ? ['all pairs'] : left,
      gaps: [
        ...this.#knowledge.outcomes.replayFailures.values(),
        ...this.#gaps,
        ...(this.#units !== null && profiles.size === 0
          ? [`nothing was compared: ${never.join('; ') || 'no recorded request replays'}`]
          : neverRepeated.map((operation) => `\`atLeastOnce\` was not compared for ${operation}`)),
        ...(this.#lacksEffects ? [NO_EFFECT + (never.length === 0 ? ADD_WRITES : `: mend ${never.join('; ')}`)] : []),
      ],
      notTested: [
        ...this.#limits,
        ...this.#limitsOfRecording,
        ...[...this.#unarranged].map(
          ([needed, labels]) => `${listLabels(labels)} ${ABILITY_WORDS[needed]}, which this runner cannot arrange`,
        ),
        ...this.#examiner.limits,
        ...[...this.#examiner.unconfirmed].flatMap(([name, why]) => (reported.has(name) ? [] : `${name}, ${why}`)),
        ...(unstableTexts.size > 0 ? [`races in ${[...unstableTexts].join(', ')}, where serial runs also differ from each other`] : []),
        ...(this.#survey.isCostly ? [FEWER_CASES] : []),
        ...[...profiles.values()].flatMap(({ untriedChoices }) => untriedChoices ?? []),
        ...(abilities.includes('skip-time') ? [] : [`work that begins more than ${timing.longWaitMs / 1000} s after an answer`]),
        ...never.map((operation) => `${hasRaces ? 'the races of' : 'repetitions after'} ${operation}`),
        ...(idlePlaces.length > 0
          ? [
              `${hasRaces ? 'races' : 'what repetitions change'} in ${idlePlaces.join(', ')}, which the services also write without any operation`,
            ]
          : []),
        ...(refusedElsewhere.length > 0
          ? [`races of ${refusedElsewhere.join(', ')} between instances, because only the first accepts the login of \`prepare\``]
          : []),
        ...(this.#withoutLogin.size > 0
          ? [`some cases of ${[...this.#withoutLogin].join(', ')}, in which a login of \`prepare\` expired or was lost with a process`]
          : []),
        ...(this.#missedSteps > 0 ? [`${plural(this.#missedSteps, 'step')} that did not come again when an operation was repeated`] : []),
      ],
      notes: isComplete ? unusedPatterns.map((pattern) => `\`ignore\` has ${JSON.stringify(pattern)}, which matched nothing`) : [],
    };
  }

  get #limitsOfPairs(): readonly string[] {
    return [...this.#pairLimits].map(([why, labels]) => listLabels(labels) + why);
  }

  get #limitsOfRecording(): readonly string[] {
    const { ineffective } = this.#survey;
    const unused =
      ineffective.size === 0
        ? []
        : [`the requests ${listLabels(ineffective)}, which fail or change no data without the request before them`];
    return [...this.#limitsOfPairs, ...unused, ...(this.#program.recorded?.notTested ?? [])];
  }

  /** Without a `check`, only effects can be compared. */
  get #lacksEffects(): boolean {
    const profiles = [...this.#survey.profiles.values()];
    const isSurveyed = this.#units !== null && profiles.length > 0;
    return (
      isSurveyed && this.#program.check === undefined && this.#findings.all.length === 0 && !profiles.some(({ hasEffect }) => hasEffect)
    );
  }

  get hasToStop(): boolean {
    return this.#findings.hasToStop;
  }

  *run(): Work<void> {
    const { only } = this.#request;
    const named =
      only
        ?.split(':')[1]
        ?.split('+')
        .filter((name) => Object.hasOwn(this.#program.operations, name)) ?? [];
    const wants = (operation: string): boolean => {
      // A replay waits for the jobs of a request only as long as its survey has shown them to take.
      const isNeeded = named.length === 0 || named.includes(operation) || this.#survey.hasPeriodicWork;
      if (!isNeeded) this.#unsurveyed.needless++;
      else if (this.hasToStop) this.#unsurveyed.left++;
      return isNeeded && !this.hasToStop;
    };
    yield* this.survey({ wants, visit: (operation) => this.#compareEarly(operation, named) });
    yield* this.#tryUnits();
  }

  /** Compares the units that start from the state before this recorded operation. `named` are the operations of `only`. */
  *#compareEarly(operation: string, named: readonly string[]): Work<void> {
    const { starts } = this.#survey;
    const needsRestarts = this.#runner.isRealTime === true && this.#knowledge.outcomes.statefulOperations.has(operation);
    if (!starts.recorded?.isForwardOnly && (needsRestarts || this.#runner.usesUpStart?.(operation))) starts.postpone(operation);
    if (starts.comesLast(operation) || !named.every((name) => this.#survey.profiles.has(name))) return;
    const isDue = ({ label }: Unit): boolean =>
      this.#program.recorded?.isForwardOnly ? label.split('+').includes(operation) : label === labelOf([operation, operation]);
    for (const unit of listUnits(this.#survey, this.#program, this.#request).units.filter(isDue)) {
      if (this.hasToStop) return;
      yield* this.#compare(unit);
      this.#comparedEarly.add(`${unit.kind} ${unit.label}`);
    }
  }

  /** Learns what the operations do, and lists the `units`. */
  *survey(walk?: RecordedWalk): Work<void> {
    if (yield* this.#guarded(this.#survey.run(walk))) this.#listUnits(this.#request);
    else this.#gaps.add('nothing was compared, because a service failed without any overlap or fault');
  }

  get units(): readonly Unit[] {
    return this.#units ?? [];
  }

  /** Equal on two machines if their units are the same. */
  get surveyDigest(): string {
    return hash('sha256', JSON.stringify([[...this.#survey.profiles.values()], this.units.map(({ kind, label }) => [kind, label])]));
  }

  #listUnits(request: ComparisonOptions): void {
    const { units, skippedPairs } = listUnits(this.#survey, this.#program, request);
    [this.#units, this.#skippedPairs] = [units, skippedPairs];
  }

  *#tryUnits(): Work<void> {
    for (const unit of this.units)
      if (!this.hasToStop && !this.#comparedEarly.has(`${unit.kind} ${unit.label}`)) yield* this.#compare(unit);
  }

  /** Whether the unit would only show the finding of another unit again. */
  skips({ parts }: Unit): boolean {
    return parts.some((part) => this.#racing.has(part));
  }

  *#compare(unit: Unit): Work<UnitState> {
    const state = newState(unit.label);
    if (!this.skips(unit)) yield* this.#guarded(this.#tryUnit(state, unit.cases(this.#contextOf(state))));
    this.#done[unit.kind]++;
    return state;
  }

  /** On a worker: compares a unit as if no other unit had found anything. The comparison has no `result` after that. */
  *report(unit: Unit): Work<UnitReport> {
    const { outcomes, effects } = this.#knowledge;
    this.#findings = new Findings(this.#survey, this.#examiner, this.#request);
    for (const said of [this.#racing, this.#examinedCrashes, this.#gaps, this.#limits, this.#pairLimits, this.#withoutLogin]) said.clear();
    this.#missedSteps = 0;
    outcomes.count = 0;
    yield* this.#compare(unit);
    return {
      findings: this.#findings.all.map(({ name }) => name),
      hasReview: this.#findings.review.length > 0,
      experiments: outcomes.count,
      missedSteps: this.#missedSteps,
      hasLostLogin: this.#withoutLogin.size > 0,
      gaps: [...this.#gaps].map((text) => ({ text, crash: this.#crashOfGap.get(text) ?? null })),
      limits: [...this.#limits, ...this.#limitsOfPairs],
      unusedPatterns: effects.exclusions.unusedPatterns,
      refusals: outcomes.preparedRuns.usualRefusals,
    };
  }

  /**
   * On the asking machine: takes the report of the next unit. If the worker found anything new, the unit is compared here,
   * so that findings and their duplicates follow the same rules as without workers. So is a unit without a report.
   */
  *merge(unit: Unit, report: UnitReport | null): Work<void> {
    if (report === null || this.skips(unit)) return void (yield* this.#compare(unit));
    for (const { text, crash } of report.gaps) if (crash === null || !this.#findings.has(crash)) this.#gaps.add(text);
    const isKnownCrash = (name: string): boolean => this.#findings.has(name) && /^(crash|stays-down):/.test(name);
    if (!report.hasReview && report.findings.every(isKnownCrash)) return this.#adopt(unit, report);
    const { hasLeftOutCases } = yield* this.#compare(unit);
    if (hasLeftOutCases === true || this.hasToStop || this.#racing.has(unit.label)) return;
    for (const name of report.findings)
      if (!this.#findings.all.some(({ name: own, aliases = [] }) => [own, ...aliases].includes(name)) && !this.#knowledge.isAccepted(name))
        this.#gaps.add(`a worker found ${name}, which did not come again here`);
  }

  #adopt({ kind, label }: Unit, report: UnitReport): void {
    const { outcomes, effects } = this.#knowledge;
    outcomes.count += report.experiments;
    outcomes.preparedRuns.adoptRefusals(report.refusals);
    effects.exclusions.adoptUse(report.unusedPatterns);
    this.#missedSteps += report.missedSteps;
    if (report.hasLostLogin) this.#withoutLogin.add(label);
    for (const limit of report.limits) this.#limits.add(limit);
    this.#done[kind]++;
  }

  /** Judges a single experiment. If the service no longer takes its step, its operations are compared anew. */
  *repeat(experiment: Experiment): Work<void> {
    if (!(yield* this.#guarded(this.#survey.run()))) return;
    const state = newState('');
    const work = experiment.schedule.kind === 'serial' ? this.#knowledge.outcomes.of(experiment, true) : this.#attempt(state, experiment);
    yield* this.#guarded(this.#tryUnit(state, work));
    const kind = experiment.schedule.kind === 'redelivery' ? 'redelivery' : 'race';
    if (this.#missedSteps === 0) return;
    this.#listUnits({ ...this.#request, only: `${kind}:${labelOfExperiment(experiment)}` });
    yield* this.#tryUnits();
  }

  #contextOf(state: UnitState): CaseContext {
    return {
      survey: this.#survey,
      outcomes: this.#knowledge.outcomes,
      instances: this.#runner.frontCount,
      servesInTurn: () => this.#runner.servesInTurn === true,
      hasSeveralInstances: this.#runner.hasSeveralInstances,
      addGap: (reason) => this.#gaps.add(reason),
      addLimit: (limit) => this.#limits.add(limit),
      addPairLimit: (limit) => {
        const isAskedFor = limit === 'no-state' && this.#request.only?.split(':')[1] === state.label;
        if (isAskedFor) this.#gaps.add(`nothing was compared for ${state.label}${PAIR_LIMITS[limit]}`);
        else getOrCreate(this.#pairLimits, PAIR_LIMITS[limit], () => new Set()).add(state.label);
      },
      mayStall: this.#request.interruptions.includes('stall'),
      hasFinding: (...operations) => {
        const hasFinding = this.#racing.has(labelOf(operations));
        state.hasLeftOutCases ||= hasFinding;
        return hasFinding;
      },
      isOver: () => this.hasToStop,
      attempt: (experiment) => this.#attempt(state, experiment),
    };
  }

  /** Returns false if a service has ended a run, which is then a finding. */
  *#guarded(work: Work<void>): Work<boolean> {
    try {
      yield* work;
      yield* this.#examineCrashes();
      return true;
    } catch (error) {
      if (!(error instanceof BrokenRun)) throw error;
      this.#findings.addBreakdown(findingOfBreakdown(error.breakdown, error.evidence));
      return false;
    }
  }

  *#tryUnit(state: UnitState, cases: Work<unknown>): Work<void> {
    yield* cases;
    for (const objection of state.lesser) if (!this.hasToStop) yield* this.#examine(state, objection);
  }

  *#attempt(state: UnitState, experiment: Experiment): Work<Outcome | null> {
    if (this.hasToStop || (state.hasFinding && !mayShowAnotherCause(experiment))) return null;
    const needed = abilityNeededBy(experiment);
    if (needed !== null && !this.#runner.abilities.includes(needed)) {
      const limit = `${state.label} ${ABILITY_WORDS[needed]}, which this runner cannot arrange`;
      if (this.#runner.isRealTime) getOrCreate(this.#unarranged, needed, () => new Set()).add(state.label);
      else this.#limits.add(limit);
      return null;
    }
    if (this.#runner.servesInTurn && overlapsOnOneInstance(experiment)) return null;
    const { outcome, verdict } = yield* this.#examiner.judge(experiment, this.#findings.listedGuessesFor(experiment));
    if (hasMissedAim(experiment, outcome)) this.#missedSteps++;
    if (this.#knowledge.outcomes.hasLostLogin(outcome)) this.#withoutLogin.add(state.label);
    for (const objection of verdict) {
      if (isOfData(objection)) yield* this.#examine(state, objection);
      else if (!state.lesser.some((other) => isAlike(other, objection))) state.lesser.push(objection);
    }
    yield* this.#examineCrashes();
    return this.hasToStop ? null : outcome;
  }

  *#examine(state: UnitState, objection: Objection): Work<void> {
    const names = yield* this.#findings.examine(objection);
    if (names.length > 0) this.#racing.add(state.label);
    state.hasFinding ||= names.some((name) => this.#findings.isOpen(name));
  }

  *#examineCrashes(): Work<void> {
    for (const { service, error, experiment } of this.#knowledge.outcomes.crashes.splice(0)) {
      const name = crashName(service, error);
      if (this.#findings.has(name) || this.#examinedCrashes.has(name + JSON.stringify(experiment))) continue;
      this.#examinedCrashes.add(name + JSON.stringify(experiment));
      const finding = yield* this.#examiner.confirmCrash(experiment);
      const gap = `a process that had served earlier experiments crashed (${error}), but a fresh one did not`;
      this.#crashOfGap.set(gap, name);
      if (finding !== null) this.#findings.addBreakdown(finding);
      if (this.#findings.has(name)) this.#gaps.delete(gap);
      else if (!this.#knowledge.isAccepted(name)) this.#gaps.add(gap);
    }
  }
}
