/** Runs and judges the experiments of units, and keeps what they have shown: findings, gaps, and what was not tested. */

import { getOrCreate } from '../../../base/core/index.ts';
import { plural } from '../../../verdicts/report/index.ts';
import { type Experiment, hasMissedAim, type Outcome, type Runner, SKIPPED_TIME_ABILITIES, type Work } from '../../experiments/index.ts';
import { faultOf, interruptedJobOf, needsOfExperiment, OVERLAP_FAULTS } from '../../faults/index.ts';
import { cannotBeHeld } from '../../stores/index.ts';
import type { CaseContext } from '../cases/context.ts';
import type { Unit } from '../cases/units.ts';
import { Findings } from '../confirmation/findings.ts';
import { deadlockTablesIn } from '../judge/deadlocks.ts';
import { Examiner, findingOfBreakdown, isOfData } from '../judge/examiner.ts';
import { labelOf, labelOfExperiment, nameOf, withAliases } from '../judge/finding.ts';
import type { Knowledge, Objection } from '../judge/judge.ts';
import { lockFailureIn } from '../judge/locked-database.ts';
import { BrokenRun } from '../judge/outcomes.ts';
import { MOST_POINTS } from '../reduction/hold-points.ts';
import type { ComparisonOptions } from '../report/result.ts';
import type { Survey } from '../survey/survey.ts';
import { crashName } from '../terms/name-words.ts';
import { FaultPlaces } from './fault-places.ts';
import type { FixCheck } from './fix-check.ts';
import type { UnitReport } from './unit-report.ts';

const MOST_LABELS = 4;

const PAIR_LIMITS = {
  'no-state': ', whose requests succeed together in no state of the recording',
  'one-instance': ' on two instances, because only the first has the logins or files of the replay',
  'many-steps': ` at every conflicting statement: there are more than ${MOST_POINTS}, so only the likeliest were tried`,
} as const;

export interface Manner {
  /** False: objections are only collected in `postponed`. */
  mayExamine?(): boolean;
  /** True: the objection is left for the second phase, and only collected in `deferred`. */
  defers?(objection: Objection): boolean;
  /** The cases belong to a visit, so their gaps are reported in the list of places. */
  readonly isPlaceVisit?: boolean;
  /** Gets the outcome of each case. True stops the unit, which then `hasGivenWay`. */
  givesWay?(outcome: Outcome): boolean;
}

/** What is known of the unit that is being tried. */
interface UnitState extends Manner {
  readonly label: string;
  /** The unit has an open finding. */
  hasFinding: boolean;
  /** The combinations of fault and job that have given a finding, as keys from `targetOf`. */
  readonly failedTargets: Set<string>;
  /** Wrong answers and errors. They are examined last, because wrong data would probably be their cause. */
  readonly lesser: Objection[];
  /** Some of its cases were left out, because another unit has a finding. */
  hasLeftOutCases?: boolean;
  readonly deferred: Objection[];
  readonly postponed: Objection[];
  /** The user has asked for one of its findings. */
  readonly isNamed?: boolean | undefined;
  hasGivenWay?: boolean;
}

const newState = ({ label, isNamed }: Pick<Unit, 'label' | 'isNamed'>, manner: Manner = {}): UnitState => ({
  label,
  isNamed,
  ...manner,
  deferred: [],
  hasFinding: false,
  failedTargets: new Set(),
  lesser: [],
  postponed: [],
});

/** Several triples may have the same label. */
const keyOfUnit = ({ kind, label }: Unit): string | null => (kind === 'triples' ? null : `${kind} ${label}`);

/** After a finding, a pair goes on in search of another cause. Further calls, interruptions and repetitions would only show the same. */
const mayShowAnotherCause = ({ calls, schedule }: Experiment): boolean =>
  (schedule.kind === 'overlap' || schedule.kind === 'together') && calls.length <= 2;

/** Returns a key for the fault and the job, since each combination may have its own cause. All other experiments share the empty key. */
function targetOf(experiment: Experiment): string {
  const job = interruptedJobOf(experiment);
  return job === undefined ? '' : `${faultOf(experiment)?.name} ${job}`;
}

const overlapsOnOneInstance = ({ calls }: Experiment): boolean =>
  calls.length > 1 && calls.every(({ instance }) => instance === calls[0]?.instance);

export function listLabels(labels: ReadonlySet<string>): string {
  const named = [...labels].slice(0, MOST_LABELS).join(', ');
  return labels.size > MOST_LABELS ? `${named} and ${labels.size - MOST_LABELS} more` : named;
}

function isAlike(a: Objection, b: Objection): boolean {
  const keyOf = (objection: Objection): string =>
    JSON.stringify([
      nameOf(objection),
      objection.excuse,
      deadlockTablesIn(objection.trial.outcome),
      lockFailureIn(objection.trial)?.reason,
      objection.trial.outcome.steps.find(({ collision }) => collision !== null)?.writes,
      'failure' in objection ? objection.failure : 'wrong' in objection && objection.wrong.id,
    ]);
  return keyOf(a) === keyOf(b);
}

export class UnitRunner {
  readonly findings: Findings;
  readonly gaps = new Set<string>();
  readonly done = { pairs: 0, triples: 0, retries: 0, redeliveries: 0, timers: 0, replays: 0 };
  readonly faultPlaces = new FaultPlaces();
  readonly #request: ComparisonOptions;
  readonly #runner: Runner;
  readonly #knowledge: Knowledge;
  readonly #survey: Survey;
  readonly #examiner: Examiner;
  readonly #fixCheck: FixCheck | null;
  /** The keys of the units that are done. */
  readonly #compared = new Set<string | null>();
  /** The names of the open findings that each unit has had, by its label. */
  readonly #racing = new Map<string, readonly string[]>();
  /** The names of the findings to which each objection has led. A unit that was brought forward meets its objections again. */
  readonly #examined = new Map<string, readonly string[]>();
  readonly #examinedCrashes = new Set<string>();
  /** For each gap that is due to an unconfirmed crash, the name of that crash. */
  readonly #crashOfGap = new Map<string, string>();
  readonly #limits = new Set<string>();
  /** In real time: the labels of the units that need an ability that the runner lacks, keyed by the phrase for that ability. */
  readonly #unarranged = new Map<string, Set<string>>();
  readonly #pairLimits = new Map<string, Set<string>>();
  /** The experiments whose step did not come, here and on other machines. */
  readonly #missedAims = new Set<string>();
  #missedElsewhere = 0;
  /** The labels of the units with an experiment that lost its login. */
  readonly #withoutLogin = new Set<string>();

  constructor(survey: Survey, request: ComparisonOptions, fixCheck: FixCheck | null = null) {
    this.#fixCheck = fixCheck;
    this.#survey = survey;
    this.#request = request;
    this.#runner = survey.runner;
    this.#knowledge = survey.knowledge;
    this.#examiner = new Examiner(survey.knowledge);
    this.findings = new Findings(survey, this.#examiner, request, fixCheck?.namesFinding === false ? undefined : request.only);
  }

  get hasToStop(): boolean {
    return this.findings.hasToStop;
  }

  get #limitsOfUnits(): readonly string[] {
    return [...this.#limits, ...[...this.#pairLimits].map(([why, labels]) => listLabels(labels) + why)];
  }

  /** Why each suspected race was not confirmed, by its name. */
  get unconfirmed(): ReadonlyMap<string, string> {
    const reported = new Set(this.findings.all.flatMap(withAliases));
    return new Map([...this.#examiner.unconfirmed].filter(([name]) => !reported.has(name)));
  }

  get notTested(): readonly string[] {
    const missed = this.#missedAims.size + this.#missedElsewhere;
    return [
      ...(this.withdrawn.size > 0 ? [`the cases of ${listLabels(this.withdrawn)} that were skipped for an unconfirmed finding`] : []),
      ...this.#limitsOfUnits,
      ...[...this.#unarranged].map(([words, labels]) => `${listLabels(labels)} ${words}, which this runner cannot arrange`),
      ...this.#examiner.limits,
      ...Array.from(this.unconfirmed, ([name, why]) => `${name}, ${why}`),
      ...(this.#withoutLogin.size > 0
        ? [`some cases of ${[...this.#withoutLogin].join(', ')}, in which a login of \`prepare\` expired or was lost with a process`]
        : []),
      ...(missed > 0 ? [`${plural(missed, 'step')} that did not come again when an operation was repeated`] : []),
    ];
  }

  /** Unconfirmed suspicions that keep `only` from passing. Their cause is unknown, so they match by kind and operations, not table. */
  get doubtsAboutOnly(): readonly string[] {
    const isAskedFor = ([name]: readonly [string, string]): boolean =>
      `${this.#request.only}:`.startsWith(`${name.split(':', 2).join(':')}:`);
    return this.hasToStop
      ? []
      : [...this.#examiner.unconfirmed].filter(isAskedFor).map(([name, why]) => `there is doubt about ${name}, ${why}`);
  }

  #isDone(unit: Unit): boolean {
    return keyOfUnit(unit) !== null && this.#compared.has(keyOfUnit(unit));
  }

  /** Whether the unit is done, or would only show the finding of another unit again. */
  skips(unit: Unit): boolean {
    return this.#isDone(unit) || unit.parts.some((part) => this.hasFinding(part));
  }

  /** Compares some cases of a unit, with what the survey knows so far. It is not done after that. */
  *compareEarly(unit: Unit, manner: Manner = {}): Work<UnitState> {
    const state = newState(unit, manner);
    if (!this.hasToStop && !this.skips(unit)) yield* this.guarded(this.#tryUnit(state, unit.cases(this.#contextOf(state))));
    return state;
  }

  /** The unit is done unless it has `postponed` objections, or `hasGivenWay`. */
  *compare(unit: Unit, manner: Manner = {}): Work<UnitState> {
    if (this.hasToStop || this.#isDone(unit)) return newState(unit);
    const state = yield* this.compareEarly(unit, manner);
    if (state.postponed.length > 0 || state.hasGivenWay === true) return state;
    this.#compared.add(keyOfUnit(unit));
    this.done[unit.kind]++;
    return state;
  }

  /** Confirms all waiting findings after one restart. Objections merged into a withdrawn finding are examined again. */
  *confirmWaiting(): Work<void> {
    while (this.findings.waitingCount > 0) {
      const orphans: Objection[] = [];
      yield* this.guarded(this.findings.confirmWaiting(orphans));
      if (orphans.length > 0) this.#examined.clear();
      for (const { trial } of orphans) {
        const state = newState({ label: labelOfExperiment(trial.experiment) });
        yield* this.guarded(this.#tryUnit(state, this.#attempt(state, trial.experiment)));
      }
    }
  }

  readonly #isStillFinding = (name: string): boolean => this.findings.all.some((finding) => finding.name === name);

  /** Also true while the finding waits for `confirmWaiting`. */
  hasFinding(label: string): boolean {
    return this.#racing.get(label)?.some(this.#isStillFinding) === true;
  }

  /** The labels of the units with a finding that `confirmWaiting` has withdrawn. Cases may have been skipped for that finding. */
  get withdrawn(): ReadonlySet<string> {
    return new Set([...this.#racing].flatMap(([label, names]) => (names.every(this.#isStillFinding) ? [] : label)));
  }

  /** Judges a single experiment. Returns false if its step did not come. */
  *repeat(experiment: Experiment): Work<boolean> {
    const state = newState({ label: '' });
    const work = experiment.schedule.kind === 'serial' ? this.#knowledge.outcomes.of(experiment, true) : this.#attempt(state, experiment);
    yield* this.guarded(this.#tryUnit(state, work));
    return this.#missedAims.size === 0;
  }

  /** On a worker of a queue: compares this runner's only unit. */
  *report(unit: Unit): Work<UnitReport> {
    const { outcomes, effects } = this.#knowledge;
    const earlier = outcomes.count;
    yield* this.compare(unit);
    return {
      findings: this.findings.all.map(({ name }) => name),
      hasReview: this.findings.review.length > 0,
      experiments: outcomes.count - earlier,
      missedSteps: this.#missedAims.size,
      hasLostLogin: this.#withoutLogin.size > 0,
      gaps: [...this.gaps].map((text) => ({ text, crash: this.#crashOfGap.get(text) ?? null })),
      limits: [...this.#limitsOfUnits, ...[...this.#examiner.unconfirmed].map((entry) => entry.join(', '))],
      unusedPatterns: effects.exclusions.unusedPatterns,
      refusals: outcomes.preparedRuns.usualRefusals,
    };
  }

  /**
   * On the asking machine: takes the report of the next unit. If the worker found anything new, the unit is compared here,
   * so that findings and their duplicates follow the same rules as without workers. So is a unit without a report, or of `only`.
   */
  *merge(unit: Unit, report: UnitReport | null): Work<void> {
    if (report === null || this.#fixCheck !== null || this.skips(unit)) return void (yield* this.compare(unit));
    for (const { text, crash } of report.gaps) if (crash === null || !this.findings.hasBreakdown(crash)) this.gaps.add(text);
    const isKnownCrash = (name: string): boolean => this.findings.hasBreakdown(name) && /^(crash|stays-down):/.test(name);
    if (!report.hasReview && report.findings.every(isKnownCrash)) return this.#adopt(unit, report);
    const { hasLeftOutCases } = yield* this.compare(unit);
    if (hasLeftOutCases === true || this.hasToStop || this.hasFinding(unit.label)) return;
    for (const name of report.findings)
      if (!this.findings.all.flatMap(withAliases).includes(name) && !this.#knowledge.isAccepted(name))
        this.gaps.add(`a worker found ${name}, which did not come again here`);
  }

  #adopt({ kind, label }: Unit, report: UnitReport): void {
    const { outcomes, effects } = this.#knowledge;
    outcomes.count += report.experiments;
    outcomes.preparedRuns.adoptRefusals(report.refusals);
    effects.exclusions.adoptUse(report.unusedPatterns);
    this.#missedElsewhere += report.missedSteps;
    if (report.hasLostLogin) this.#withoutLogin.add(label);
    for (const limit of report.limits) this.#limits.add(limit);
    this.done[kind]++;
  }

  #contextOf(state: UnitState): CaseContext {
    return {
      survey: this.#survey,
      outcomes: this.#knowledge.outcomes,
      instances: this.#runner.frontCount,
      servesInTurn: () => this.#runner.servesInTurn === true,
      hasSeveralInstances: this.#runner.hasSeveralInstances,
      addGap: (reason) => this.gaps.add(reason),
      addLimit: (limit) => this.#limits.add(limit),
      addPairLimit: (limit) => {
        const isAskedFor = limit === 'no-state' && this.#request.only?.split(':')[1] === state.label;
        if (isAskedFor) this.gaps.add(`nothing was compared for ${state.label}${PAIR_LIMITS[limit]}`);
        else if (limit === 'no-state' && state.isPlaceVisit) this.#survey.cycles.withoutState.add(state.label);
        else if (limit !== 'no-state' || !this.#survey.cycles.withoutState.has(state.label))
          getOrCreate(this.#pairLimits, PAIR_LIMITS[limit], () => new Set()).add(state.label);
      },
      searchesBlindly: this.#survey.searchesBlindly || state.isNamed === true,
      overlapFaults: OVERLAP_FAULTS.filter(({ name }) => this.#request.interruptions.includes(name)),
      hasFinding: (...operations) => {
        const hasFinding = this.hasFinding(labelOf(operations));
        state.hasLeftOutCases ||= hasFinding;
        return hasFinding;
      },
      isBlamed: (cycle) => this.findings.blames(cycle),
      isOver: () => this.hasToStop || state.hasGivenWay === true,
      attempt: (experiment) => this.#attempt(state, experiment),
    };
  }

  /** Returns false if a service has ended a run, which is then a finding. */
  *guarded(work: Work<void>): Work<boolean> {
    try {
      yield* work;
      yield* this.#examineCrashes();
      if (this.#request.isTimeShort?.(this.findings.waitingCount)) yield* this.confirmWaiting();
      return true;
    } catch (error) {
      if (!(error instanceof BrokenRun)) throw error;
      this.findings.addBreakdown(findingOfBreakdown(error.breakdown, error.evidence));
      return false;
    }
  }

  *#tryUnit(state: UnitState, cases: Work<unknown>): Work<void> {
    yield* cases;
    for (const objection of state.hasGivenWay === true ? [] : state.lesser) if (!this.hasToStop) yield* this.#examine(state, objection);
  }

  *#attempt(state: UnitState, experiment: Experiment): Work<Outcome | null> {
    const hasOwnCause = this.#runner.isRealTime === true && faultOf(experiment)?.placeKind !== undefined;
    const showsSameCause = state.failedTargets.has(targetOf(experiment)) && !hasOwnCause && !mayShowAnotherCause(experiment);
    if (this.hasToStop || state.hasGivenWay === true || showsSameCause) return null;
    const needs = needsOfExperiment(experiment);
    if (needs !== undefined && !this.#runner.abilities.includes(needs.ability)) {
      // The runner reports this limit itself, once for the whole search.
      if (this.#runner.isRealTime && SKIPPED_TIME_ABILITIES.includes(needs.ability)) return null;
      if (this.#runner.isRealTime) getOrCreate(this.#unarranged, needs.words, () => new Set()).add(state.label);
      else this.#limits.add(`${state.label} ${needs.words}, which this runner cannot arrange`);
      return null;
    }
    if (this.#runner.servesInTurn && faultOf(experiment) === undefined && overlapsOnOneInstance(experiment)) return null;
    const { outcome, verdict } = yield* this.#examiner.judge(experiment, this.findings.listedGuessesFor(experiment), true);
    this.#fixCheck?.record({ experiment, outcome });
    const hasLostLogin = this.#knowledge.outcomes.hasLostLogin(outcome);
    if (this.#runner.isRealTime) this.faultPlaces.note({ experiment, outcome }, verdict, hasLostLogin);
    if (hasMissedAim(experiment, outcome)) this.#missedAims.add(JSON.stringify(experiment));
    if (hasLostLogin) this.#withoutLogin.add(state.label);
    const overlapped = experiment.schedule.kind === 'together' ? outcome.steps.filter(cannotBeHeld) : (outcome.hit?.step ?? []);
    if (faultOf(experiment) === undefined)
      for (const step of [overlapped].flat()) this.#survey.cycles.noteOverlap(state.label, { step, cycles: [] });
    if (verdict.some(({ excuse }) => excuse === undefined)) this.#survey.cycles.unexplained.add(outcome);
    for (const objection of verdict) {
      if (state.defers?.(objection) === true) state.deferred.push(objection);
      else if (isOfData(objection)) yield* this.#examine(state, objection);
      else if (!state.lesser.some((other) => isAlike(other, objection))) state.lesser.push(objection);
    }
    yield* this.#examineCrashes();
    if (this.#request.isTimeShort?.(this.findings.waitingCount)) yield* this.confirmWaiting();
    state.hasGivenWay = state.givesWay?.(outcome) === true;
    return this.hasToStop || state.hasGivenWay ? null : outcome;
  }

  *#examine(state: UnitState, objection: Objection): Work<void> {
    if (state.postponed.length > 0 || state.mayExamine?.() === false) return void state.postponed.push(objection);
    const key = JSON.stringify([objection.trial.experiment, objection.excuse, nameOf(objection)]);
    const names = this.#examined.get(key) ?? (yield* this.findings.examine(objection));
    this.#examined.set(key, names);
    const open = names.filter((name) => this.findings.isOpen(name));
    state.hasFinding ||= open.length > 0;
    // A finding about a late job is no reason to skip the interruptions.
    if (open.length > 0 && faultOf(objection.trial.experiment)?.effect !== 'delays')
      state.failedTargets.add(targetOf(objection.trial.experiment));
    if (open.length > 0) this.#racing.set(state.label, [...new Set([...(this.#racing.get(state.label) ?? []), ...open])]);
  }

  *#examineCrashes(): Work<void> {
    for (const { service, error, experiment } of this.#knowledge.outcomes.crashes.splice(0)) {
      const name = crashName(service, error);
      if (this.findings.hasBreakdown(name) || this.#examinedCrashes.has(name + JSON.stringify(experiment))) continue;
      this.#examinedCrashes.add(name + JSON.stringify(experiment));
      const finding = yield* this.#examiner.confirmCrash(experiment);
      const gap = `a process that had served earlier experiments crashed (${error}), but a fresh one did not`;
      this.#crashOfGap.set(gap, name);
      if (finding !== null) this.findings.addBreakdown(finding);
      if (this.findings.hasBreakdown(name)) this.gaps.delete(gap);
      else if (!this.#knowledge.isAccepted(name)) this.gaps.add(gap);
    }
  }
}
