/**
 * Tries one remedy, from the databases' state after `prepare`.
 *
 * 1. The serial runs of the finding have to end as they did without the remedy.
 * 2. The calls overlap as in the finding, and at their other statements, and the judge compares that with serial runs, as in the search.
 * 3. A migration must not refuse what other operations write into its table.
 * 4. The pair runs from its other starting states, as far as the budget allows, and so do other pairs with the same cause.
 * 5. A recording is replayed to its end.
 * The control run repeats the finding without the remedy, if need be by steps 1 and 2. A serial run that changes gets its own control run.
 */

import { plural } from '../../../verdicts/report/index.ts';
import { callsOfSteps, intersects } from '../../dependencies/index.ts';
import {
  EMPTY_PATCH,
  type Experiment,
  hasMissedAim,
  LostStart,
  type OperationCall,
  type Outcome,
  type Patch,
  type Work,
} from '../../experiments/index.ts';
import { needsOfExperiment } from '../../faults/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { hasKeys, remediesOf, shapeOfStep } from '../../stores/index.ts';
import { type CaseContext, mergeActions } from '../cases/context.ts';
import { overlapCases } from '../cases/pair-cases.ts';
import { pairUnit } from '../cases/units.ts';
import { damageIn, damageOf, differingFacts } from '../causes/damage.ts';
import { type Suspect, suspectsOf } from '../causes/suspects.ts';
import { isEmpty } from '../effects/difference.ts';
import { answerOf, operationOf, type Trial } from '../effects/effects.ts';
import { deadlockIn } from '../judge/deadlocks.ts';
import { Examiner, isOfData } from '../judge/examiner.ts';
import { labelOfExperiment, nameOf, placeOf, withoutFocus } from '../judge/finding.ts';
import type { Objection } from '../judge/judge.ts';
import { isLockedOut, lockFailureIn } from '../judge/locked-database.ts';
import { BrokenRun } from '../judge/outcomes.ts';
import { serialRun, soloRun } from '../judge/serial-orders.ts';
import { actionsOf, needsOf, type Survey } from '../survey/survey.ts';
import { Excuses } from '../terms/excuse-table.ts';
import { isSameStatement } from '../terms/statements.ts';
import type { Advice, TrialResult } from './advice.ts';
import { retryAfter } from './lock-remedies.ts';
import { insertsDespiteMatch } from './schema-remedies.ts';

/** The other writers of the table that a trial runs, because an index or a constraint could refuse them. */
const MOST_OTHER_WRITERS = 3;
/** The other pairs with the same cause that a trial repeats. The result names the rest as not tried. */
const MOST_RELATED_PAIRS = 3;
/** Longer calls, and calls that share no memory, are held only at the statements that conflict. */
const MOST_STEPS_FOR_ALL_HOLDS = 16;
const OTHER_WRITERS = 'It was not tried with all other operations, whose writes it may refuse.';
const NO_REPLAY = 'the requests no longer work as in the search even without it, as when a code or a login has expired';

/** Ends a trial early. */
class Ending extends Error {
  readonly result: TrialResult;

  /** `insufficient`: the remedy does not fix this race, but does no harm. */
  constructor(status: 'fails' | 'insufficient' | 'not-tried', clause: string) {
    super(clause);
    const result = `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`;
    this.result = { status: status === 'insufficient' ? 'fails' : status, result, isHarmful: status === 'fails' };
  }
}

function resultOf(error: unknown): TrialResult {
  if (error instanceof BrokenRun) return new Ending('fails', `with it, ${error.message}`).result;
  if (error instanceof LostStart) return new Ending('not-tried', error.message).result;
  if (error instanceof Ending) return error.result;
  throw error;
}

const errorCodesIn = ({ steps }: Pick<Outcome, 'steps'>): readonly string[] => steps.flatMap(({ errorCode }) => errorCode ?? []);

const serializationCodeOf = (step: ServiceStep | undefined) => remediesOf(step?.peer).locks?.serializable?.errorCode;

/** Whether some call has given up after a serialization failure, without repeating a statement. Undefined if no call had such a failure. */
function lacksRetry(experiment: Experiment, outcome: Outcome): boolean | undefined {
  const [{ steps }, calls] = [outcome, callsOfSteps(experiment, outcome)];
  const failures = steps.filter((step) => step.errorCode !== undefined && step.errorCode === serializationCodeOf(step));
  const isRetried = (failure: ServiceStep): boolean => {
    const own = steps.filter((step) => calls.get(step) === calls.get(failure));
    const [earlier, later] = [own.slice(0, own.indexOf(failure) + 1), own.slice(own.indexOf(failure) + 1)];
    const retry = later.filter((_, i) => later.slice(0, i + 1).some(({ isInTransaction }) => !isInTransaction));
    return retry.some((step) => step.accesses.length > 0 && earlier.some((each) => isSameStatement(each, step)));
  };
  return failures.length === 0 ? undefined : !failures.every(isRetried);
}

/** The length of a hold makes no other order. */
const keyOfOrder = ({ prefix, calls, probes, schedule }: Experiment): string =>
  JSON.stringify([prefix, calls, probes, schedule.kind === 'overlap' ? { ...schedule, hold: schedule.hold.aim } : schedule]);

function serialPairOf(experiment: Experiment): Experiment {
  const turns = experiment.calls.slice(0, 2).map(({ id }) => ({ id }));
  return serialRun(experiment, turns);
}

export class RemedyTrial {
  readonly #survey: Survey;
  readonly #examiner: Examiner;
  readonly #advice: Advice;
  /** The other findings of the same operations. They remain, whatever this remedy does. */
  readonly #others: readonly Advice[];
  /** The errors that the operations also get without the remedy. */
  readonly #usualErrors: ReadonlySet<string>;
  readonly #orders = new Map<string, Outcome>();
  /** The new errors of the call that loses the race, unless the service handles them already. */
  readonly #loserErrors = new Set<string>();
  #hasRetried = false;
  #skippedOrders = 0;
  /** A sentence if the order of the finding still ends with the damage of another finding. */
  #remainder = '';
  /** The remedy on trial. Undefined in the control run, which has no remedy. */
  #patch: Patch | undefined;

  constructor(survey: Survey, advice: Advice, all: readonly Advice[]) {
    const labelOf = ({ conflict }: Advice): string => labelOfExperiment(conflict.objection.trial.experiment);
    const paths = [...survey.profiles.values()].flatMap((profile) => profile.paths.flat());
    this.#survey = survey;
    this.#examiner = new Examiner(survey.knowledge);
    this.#advice = advice;
    this.#others = all.filter((other) => other !== advice && (labelOf(other) === labelOf(advice) || other.related.has(labelOf(advice))));
    this.#usualErrors = new Set(errorCodesIn({ steps: [...paths, ...advice.conflict.objection.order.outcome.steps] }));
  }

  /** Returns null if a trial can tell whether a remedy works: without any, the serial runs still work and the race still shows. */
  *runControl(): Work<TrialResult | null> {
    let isOverlapping = false;
    try {
      if (yield* this.#repeatsExactly()) return null;
      this.#survey.knowledge.outcomes.usePatch(undefined);
      yield* this.#repeatSerialRuns();
      isOverlapping = true;
      yield* this.#repeatOverlaps();
      return new Ending('not-tried', 'the race did not show in a control run without it, so a trial would prove nothing').result;
    } catch (error) {
      const result = resultOf(error);
      if (result.status !== 'fails') return result;
      return isOverlapping && error instanceof Ending ? null : new Ending('not-tried', NO_REPLAY).result;
    }
  }

  /** Whether the order of the finding leaves the same wrong data again. No serial run is then needed to judge it. */
  *#repeatsExactly(): Work<boolean> {
    const { kind, trial, order } = this.#advice.conflict.objection;
    const { effects, isRealTime } = this.#survey.knowledge;
    if (kind !== 'effects') return false;
    // A trial overlaps its calls on used processes, and only in real time has the finding been confirmed on those.
    if (isRealTime !== true) yield* this.#survey.run(order.experiment);
    const now = yield* this.#survey.run(trial.experiment);
    const endsAs = (other: Trial): boolean => isEmpty(effects.differenceOf(now, other, { excuses: new Excuses(() => false) }));
    const hasSameAnswers = trial.outcome.answers.every(({ id, status }) => answerOf(now, id)?.status === status);
    return !hasMissedAim(now.experiment, now.outcome) && hasSameAnswers && endsAs(trial) && !endsAs(order);
  }

  /**
   * The other starting states are left out once the trial has had `budget` experiments. `brokenRequests` collects the recorded requests
   * that fail without any remedy.
   */
  *run(patch: Patch, budget: number, brokenRequests: Set<string>): Work<TrialResult> {
    const { outcomes } = this.#survey.knowledge;
    const end = outcomes.count + budget;
    this.#patch = patch;
    outcomes.usePatch(patch);
    try {
      for (const { operation, paths } of patch.kind === 'migration' ? this.#survey.profiles.values() : [])
        if (paths.some((path) => insertsDespiteMatch(this.#advice.diagnosis, path)))
          throw new Ending('fails', `${operation} adds a second row with the same key in a serial run`);
      yield* this.#repeatSerialRuns();
      yield* this.#whileRequestsWork(this.#repeatOverlaps());
      const coversWriters = patch.kind !== 'migration' || (yield* this.#runOtherWriters());
      yield* this.#whileRequestsWork(this.#runOtherStates(() => outcomes.count >= end));
      const success = `Tried in ${plural(this.#orders.size, 'order')}: ${this.#describeSuccess()}${this.#remainder}`;
      const notes = [...(yield* this.#repeatRelated()), ...(yield* this.#replayToEnd(brokenRequests))];
      const result = [success, ...(coversWriters ? [] : [OTHER_WRITERS]), ...notes].join(' ');
      if (this.#loserErrors.size > 0) return { status: 'works', result, followUp: this.#describeHandling() };
      return { status: 'works', result, ...(this.#hasRetried && { followUp: '' }) };
    } catch (error) {
      return resultOf(error);
    }
  }

  /** A code may expire in the middle of a trial. So a failure counts only if the serial run still works afterwards. */
  *#whileRequestsWork(work: Work<void>): Work<void> {
    try {
      yield* work;
    } catch (error) {
      const { order } = this.#advice.conflict.objection;
      if (error instanceof Ending) yield* this.#expectSameEnd(yield* this.#survey.run(order.experiment), order);
      throw error;
    }
  }

  /** May need a restart. No experiment with the remedy may run afterwards. */
  *#runWithoutRemedy(experiment: Experiment): Work<Trial> {
    this.#survey.knowledge.outcomes.usePatch(EMPTY_PATCH);
    return yield* this.#survey.run(experiment);
  }

  /** Ends the trial unless the run is as expected. The remedy is blamed only if that run is still as expected without it. */
  *#expect(trial: Trial, isExpected: (trial: Trial) => boolean, failure: string): Work<void> {
    if (isExpected(trial)) return;
    const isDueToRemedy = this.#patch !== undefined && isExpected(yield* this.#runWithoutRemedy(trial.experiment));
    throw isDueToRemedy ? new Ending('fails', failure) : new Ending('not-tried', NO_REPLAY);
  }

  /** Returns a sentence if some requests fail with and without the remedy. */
  *#replayToEnd(brokenRequests: Set<string>): Work<readonly string[]> {
    const start = this.#survey.starts.recorded?.end;
    if (start === undefined) return [];
    const experiment = { ...this.#survey.experimentOf([], []), start };
    const failuresIn = ({ outcome }: Trial): readonly string[] => Object.keys(outcome.replayFailures ?? {});
    const failed = failuresIn(yield* this.#survey.run(experiment));
    if (failed.some((name) => !brokenRequests.has(name)))
      for (const name of failuresIn(yield* this.#runWithoutRemedy(experiment))) brokenRequests.add(name);
    const refused = failed.find((name) => !brokenRequests.has(name));
    if (refused !== undefined) throw new Ending('fails', `it breaks the recorded request ${refused}`);
    return failed.length === 0 ? [] : [`It was not tried with ${plural(failed.length, 'recorded request')} that failed without it too.`];
  }

  #describeSuccess(): string {
    const skipped =
      this.#skippedOrders === 0 ? '' : ` (in ${plural(this.#skippedOrders, 'further order')} the remedy could not be applied)`;
    return `${this.#others.length > 0 ? 'this race was gone' : 'the race was gone, with no wrong data'}${skipped}.`;
  }

  #describeHandling(): string {
    const { kind, harmful } = this.#advice.diagnosis;
    const errors = [...this.#loserErrors].filter((error, _, all) => error !== 'an error' || all.length === 1).join(' or ');
    const failure = `error ${serializationCodeOf(harmful)}`;
    if (this.#loserErrors.has(failure)) return retryAfter(failure);
    const reaction = kind === 'duplicate number' ? 'retry with a new number' : 'send your usual response for that case';
    return `The later write then fails with ${errors}: catch it, ${harmful?.isInTransaction === true ? 'roll back, ' : ''}and ${reaction}.`;
  }

  #newErrorsIn(outcome: Pick<Outcome, 'steps'>): readonly string[] {
    // A lock error of SQLite that matters makes the remedy fail. The service has ignored or retried the others.
    const steps = outcome.steps.filter((step) => !isLockedOut(step));
    return errorCodesIn({ steps }).flatMap((code) => (this.#usualErrors.has(code) ? [] : `error ${code}`));
  }

  /** With `tables`, errors count only there. */
  *#runSerially(experiment: Experiment, tables?: readonly string[]): Work<Trial> {
    const trial = yield* this.#survey.runUnlessKnown(experiment);
    const { obstacle = null } = trial.outcome.patchReport ?? {};
    // SET TRANSACTION is refused after an ORM's schema query. That does not fail the remedy: real code would set the level earlier.
    const isRefused = this.#patch?.kind === 'migration' || /^the database has refused (?!SET TRANSACTION)/.test(obstacle ?? '');
    if (obstacle !== null) throw new Ending(isRefused ? 'fails' : 'not-tried', obstacle);
    const [error] = this.#newErrorsIn({
      steps: trial.outcome.steps.filter(({ reads }) => tables === undefined || intersects(reads, tables)),
    });
    const operations = [...experiment.prefix.slice(-2), ...experiment.calls].map(({ operation }) => operation).join(', then ');
    if (error !== undefined) throw new Ending('fails', `it breaks a serial run with ${error} (${operations})`);
    return trial;
  }

  /**
   * New processes generate other ids and times, so only statuses and the numbers of rows are compared. A deletion and an insertion
   * cancel out: an update shows as both in a table without a key, and as neither if it stores the same second again.
   */
  #expectSameEnd(now: Trial, before: Trial): Work<void> {
    const endOf = (trial: Trial): string => {
      const added = this.#survey.knowledge.effects.factsOf(trial).filter(({ kind, store }) => kind !== 'updated' && !hasKeys(store));
      const growth = new Map<string, number>();
      for (const { kind, place } of added) growth.set(place, (growth.get(place) ?? 0) + (kind === 'deleted' ? -1 : 1));
      const answers = [...trial.outcome.prefixAnswers, ...trial.outcome.answers];
      return JSON.stringify([answers.map(({ status }) => status), [...growth].filter(([, count]) => count !== 0).sort()]);
    };
    return this.#expect(now, (trial) => endOf(trial) === endOf(before), 'it changes the answers or rows of a serial run');
  }

  *#repeatSerialRuns(): Work<void> {
    const { solos, conflict } = this.#advice;
    let isApplied = this.#patch === undefined;
    for (const before of [...solos.slice(0, 2), conflict.objection.order]) {
      const now = yield* this.#runSerially(before.experiment);
      isApplied ||= now.outcome.patchReport?.isApplied === true;
      yield* this.#expectSameEnd(now, before);
    }
    if (!isApplied) throw new Ending('not-tried', 'the proxy could not tell which request sends these statements');
    this.#orders.set(keyOfOrder(conflict.objection.order.experiment), conflict.objection.order.outcome);
  }

  *#repeatOverlaps(): Work<void> {
    const { conflict, diagnosis } = this.#advice;
    const { experiment } = conflict.objection.trial;
    const decisive = yield* this.#withCurrentAim(conflict.objection.trial);
    const outcome = yield* this.#attempt(decisive, true);
    if (!this.#orders.has(keyOfOrder(decisive)))
      throw new Ending('not-tried', outcome?.patchReport?.obstacle ?? 'the order of the finding could not be forced again');
    const pair = serialPairOf(experiment);
    const mayShareMemory = pair.calls[0]?.instance === pair.calls[1]?.instance || this.#survey.knowledge.outcomes.needsFreshProcesses(pair);
    const isShort = diagnosis.party.path.length + diagnosis.other.path.length <= MOST_STEPS_FOR_ALL_HOLDS;
    yield* overlapCases(this.#contextOf(), pair, mayShareMemory && isShort);
  }

  /** A read with FOR UPDATE has another signature. */
  *#withCurrentAim({ experiment, outcome: { hit } }: Trial): Work<Experiment> {
    const [{ schedule }, held] = [experiment, hit?.step];
    if (schedule.kind !== 'overlap' || held === undefined) return experiment;
    const { outcome } = yield* this.#survey.runUnlessKnown(soloRun(experiment, experiment.calls[0] as OperationCall));
    const { signature } = outcome.steps.find((step) => shapeOfStep(step) === `${shapeOfStep(held)} for update`) ?? held;
    return { ...experiment, schedule: { ...schedule, hold: { ...schedule.hold, aim: { ...schedule.hold.aim, signature } } } };
  }

  /**
   * Each other writer alternates with the racing operation, as when a subscription is cancelled and begun again. An operation that was not
   * surveyed, as with `only`, may be a writer too. Returns false if some possible writers were left out.
   */
  *#runOtherWriters(): Work<boolean> {
    const survey = this.#survey;
    const { party, harmful } = this.#advice.diagnosis;
    const tables = harmful?.writes ?? [];
    const mayWrite = (operation: string): boolean =>
      operation !== party.operation && intersects(survey.profiles.get(operation)?.data.writes ?? tables, tables);
    const writers = survey.starts.isRecorded(party.operation) ? [] : survey.handWritten.filter(mayWrite);
    for (const writer of writers.slice(0, MOST_OTHER_WRITERS)) {
      const needs = survey.profilesOf([party.operation, writer]).map((profile) => needsOf(profile));
      const before = [...mergeActions(survey, ...needs, actionsOf([party.operation]))];
      for (const action of actionsOf([writer, party.operation, writer])) {
        yield* this.#runSerially(survey.experimentOf(before, [survey.callOf(action, 1)]), tables);
        before.push(action);
      }
    }
    const { operations = [], isForwardOnly = false } = survey.starts.recorded ?? {};
    // The replay sees only answers, and a service may answer with a success although its write was refused.
    const recorded = isForwardOnly ? [] : operations.filter(({ name, winners }) => !winners && survey.profiles.has(name) && mayWrite(name));
    for (const { name } of recorded.slice(-MOST_OTHER_WRITERS)) {
      const trial = yield* this.#runSerially(survey.soloAfter([], name), tables);
      yield* this.#expect(trial, (each) => survey.starts.whyNotReplayed(each) === null, `it breaks the recorded request ${name}`);
    }
    const tried = writers.slice(0, MOST_OTHER_WRITERS).filter((writer) => survey.profiles.has(writer));
    return !isForwardOnly && tried.length === survey.handWritten.filter(mayWrite).length;
  }

  /** Each further state of a recording would need a replay. */
  *#runOtherStates(isOver: () => boolean): Work<void> {
    const { party, other } = this.#advice.diagnosis;
    const [first, second = first] = this.#survey.profilesOf([party.operation, other.operation]);
    const unit = first && second && this.#survey.starts.recorded === undefined ? pairUnit(this.#survey, first, second, false) : null;
    if (unit !== null) yield* unit.cases(this.#contextOf(isOver));
  }

  /** Returns a sentence for the other pairs that remain, and a sentence for those that were not tried. */
  *#repeatRelated(): Work<readonly string[]> {
    const [remaining, untried] = [[] as string[], [] as string[]];
    const most = this.#survey.starts.recorded === undefined ? MOST_RELATED_PAIRS : 0;
    for (const [i, objection] of [...this.#advice.related.values()].entries()) {
      try {
        const experiment = i < most ? yield* this.#withCurrentAim(objection.trial) : null;
        yield* this.#attempt(experiment);
        if (experiment === null || !this.#orders.has(keyOfOrder(experiment))) untried.push(nameOf(objection));
      } catch (error) {
        if (!(error instanceof Ending)) throw error;
        remaining.push(nameOf(objection));
      }
    }
    const ended = [...this.#advice.related.values()].map(nameOf).filter((name) => ![...remaining, ...untried].includes(name));
    // A patch changes a statement wherever it is sent, and the advice names only the lines of this pair.
    const isShared = ended.length > 0 && this.#patch?.kind === 'statements';
    return [
      ...(isShared ? [`For ${ended.join(', ')}, also change any copies of these statements.`] : []),
      ...(remaining.length === 0 ? [] : [`It does not end ${remaining.join(', ')}: --only with that name gives its remedy.`]),
      ...(untried.length === 0
        ? []
        : [`It was not tried for ${untried[0]}${untried.length > 1 ? ` and ${untried.length - 1} more` : ''}.`]),
    ];
  }

  #contextOf(isOver = () => false): CaseContext {
    const { runner, knowledge } = this.#survey;
    const ignore = (): void => undefined;
    return {
      survey: this.#survey,
      outcomes: knowledge.outcomes,
      instances: runner.frontCount,
      servesInTurn: () => runner.servesInTurn === true,
      hasSeveralInstances: runner.hasSeveralInstances,
      overlapFaults: [],
      searchesBlindly: false,
      hasFinding: () => false,
      isBlamed: () => false,
      isOver,
      addGap: ignore,
      addLimit: ignore,
      addPairLimit: ignore,
      attempt: (experiment) => this.#attempt(isOver() || experiment.calls.length !== 2 ? null : experiment),
    };
  }

  *#attempt(experiment: Experiment | null, isDecisive = false): Work<Outcome | null> {
    const needed = experiment && needsOfExperiment(experiment);
    if (experiment === null || (needed && !this.#survey.runner.abilities.includes(needed.ability))) return null;
    const { outcomes } = this.#survey.knowledge;
    const known = this.#orders.get(keyOfOrder(experiment));
    if (known !== undefined) return known;
    const outcome = yield* outcomes.of(experiment);
    const { obstacle = null } = outcome.patchReport ?? {};
    if (obstacle !== null) this.#skippedOrders++;
    if (obstacle !== null || hasMissedAim(experiment, outcome) || outcomes.hasLostLogin(outcome)) return outcome;
    const errors = this.#newErrorsIn(outcome);
    const isControl = this.#patch === undefined;
    if (outcome.crashes.length > 0 && !isControl)
      throw new Ending('fails', `with it, the service crashes${errors[0] ? ` after ${errors[0]}` : ''}`);
    const stuck = outcome.answers.find(({ error }) => error === 'LC_TIMEOUT');
    if (stuck !== undefined && !isControl) throw new Ending('fails', `with it, ${operationOf(experiment, stuck)} gets no answer`);
    const { verdict } = yield* this.#examiner.judge(experiment);
    for (const objection of verdict)
      if (!isControl || damageOf(objection).some((name) => this.#advice.conflict.damage.includes(name)))
        yield* this.#weigh(objection, isDecisive);
    // An error that the same calls get one after the other is not that of a loser.
    if (errors.length > 0 && this.#patch?.kind === 'migration') yield* this.#runSerially(serialPairOf(experiment));
    // The simulator does not see SQLite's errors.
    const hasServerError = outcome.answers.some(({ status }) => status === 500);
    const givesUp = lacksRetry(experiment, outcome);
    this.#hasRetried ||= givesUp === false;
    if (givesUp ?? (hasServerError || verdict.length > 0))
      for (const error of errors.length === 0 && hasServerError ? ['an error'] : errors) this.#loserErrors.add(error);
    this.#orders.set(keyOfOrder(experiment), outcome);
    return outcome;
  }

  *#isOfOtherFinding(objection: Objection): Work<boolean> {
    const own = this.#advice.conflict;
    const others = this.#others.map(({ conflict }) => conflict);
    const hasName = (conflict: typeof own): boolean => nameOf(withoutFocus(conflict.objection)) === nameOf(objection);
    if (objection.kind !== 'effects') return !hasName(own) && others.some(hasName);
    const damage = damageIn(objection.difference);
    if (damage.length === 0 || !damage.every((name) => others.some((other) => other.damage.includes(name)))) return false;
    if (!damage.some((name) => own.damage.includes(name))) return true;
    // Both findings do this damage, so the stale read decides.
    const reads = (yield* suspectsOf(this.#survey, objection)).filter(({ opening }) => opening.kind === 'rw');
    const isOtherRead = ({ positions: [read] }: Suspect): boolean =>
      read !== own.cycle?.positions[0] && others.some(({ cycle }) => cycle?.positions[0] === read);
    return reads.length > 0 && reads.every(isOtherRead);
  }

  /** Throws unless the objection is only that the loser fails, or was there without the remedy too. */
  *#weigh(objection: Objection, isDecisive: boolean): Work<void> {
    const own = withoutFocus(this.#advice.conflict.objection);
    if (yield* this.#isOfOtherFinding(objection)) {
      if (!isDecisive || objection.kind !== 'effects') return;
      const rest = `the same order leaves wrong data in ${placeOf(objection)}, as another finding reports`;
      if (own.kind !== 'effects') throw new Ending('insufficient', `with it, ${rest}`);
      this.#remainder = ` It is not enough alone: ${rest}.`;
      return;
    }
    if (deadlockIn(objection.trial.outcome) !== undefined) throw new Ending('fails', 'with it, the requests deadlock');
    if (lockFailureIn(objection.trial) !== undefined) throw new Ending('fails', 'with it, a request finds the database locked');
    if (objection.kind === 'error' && objection.failure.kind !== 'all' && own.kind !== 'error') return;
    const placesOf = (each: Objection): readonly string[] =>
      Object.values(differingFacts(each)).flatMap((facts) => facts.map(({ place }) => place));
    const isOwnDamage = isOfData(objection)
      ? placesOf(objection).some((place) => placesOf(own).includes(place))
      : objection.kind === own.kind;
    const hasFailure = this.#newErrorsIn(objection.trial.outcome).length > 0;
    if (objection.excuse !== undefined && !(isOwnDamage && (hasFailure || placeOf(objection) === placeOf(own)))) return;
    const place = placeOf(objection);
    throw new Ending(
      'insufficient',
      objection.kind === 'effects' ? `with it, ${place} is still wrong` : 'with it, a request still gets a wrong answer',
    );
  }
}
