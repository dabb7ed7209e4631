/** Decides whether a serial run explains an experiment. Serial runs are made only as they are needed. */

import { intersects, nameOfFact } from '../../dependencies/index.ts';
import {
  type Ability,
  type Answer,
  type Experiment,
  hasLead,
  type Outcome,
  SKIPPED_TIME_ABILITIES,
  type Timing,
  type Work,
} from '../../experiments/index.ts';
import { type FaultFailure, faultOf, type Oracle, overlapFaultOf } from '../../faults/index.ts';
import { hasEffect, peerOf, type ServiceStep } from '../../steps/index.ts';
import { rulesOf } from '../../stores/index.ts';
import { type Difference, isEmpty, keeping, type Line } from '../effects/difference.ts';
import { answerOf, type Effects, operationOf, type Terms, type Trial } from '../effects/effects.ts';
import { isNumber } from '../effects/values.ts';
import { type ExcuseId, Excuses, onlyQueueState } from '../terms/excuse-table.ts';
import { AnswerJudge, unstoredValue, type WrongAnswer } from './answers.ts';
import { deadlockIn } from './deadlocks.ts';
import { stuckLinesOf, withoutAbandonedWork } from './excuses/abandoned-jobs.ts';
import { tracesIn } from './excuses/delivery-traces.ts';
import { hasOverlappingJobs } from './excuses/overlapping-jobs.ts';
import { onlyRecordsRefusal } from './excuses/refusal-records.ts';
import { kindOfEffect, repeatedLinesOf, seemsPerInstance } from './excuses/repeated-effects.ts';
import { isExcusedRepetition } from './excuses/repetition.ts';
import { futilePollOf, isContention, mayBeDueToHold, mayBeRefusal, repeatsAuthorizationCode } from './excuses/server-errors.ts';
import { withoutSkippedEvent } from './excuses/skipped-events.ts';
import { withUnusualAnswersRefused } from './excuses/unusual-answers.ts';
import { executionsOf, handlingOf, isUnmeant } from './failed-statements.ts';
import { kindOf, labelOf, labelOfExperiment, placeInName } from './finding.ts';
import { hasFlowDamage, hasFlows } from './flow-damage.ts';
import { damageOfLateJob, failureOfJob, reorderedCallOf, undoesLaterCall } from './late-jobs.ts';
import { isLockedOut, lockFailureIn } from './locked-database.ts';
import type { Outcomes } from './outcomes.ts';
import { compareReplays } from './replays.ts';
import { interleavings, retimings, serialRun, soloRun, wholeOrders } from './serial-orders.ts';

/** A serial run, and how the effects of the experiment differ from it. */
interface Candidate {
  readonly order: Trial;
  readonly difference: Difference;
  /** The calls were acknowledged and refused as in the experiment. */
  readonly hasSameResults: boolean;
}

export type Objection = {
  readonly trial: Trial;
  readonly order: Trial;
  /** Present if this guess would excuse it. */
  readonly excuse?: ExcuseId;
  /** Text appended to the headline, such as how long an answer stays wrong. */
  readonly remark?: string;
} & (
  | { readonly kind: 'effects'; readonly difference: Difference }
  /** The effects are those of `order`, but other calls were acknowledged. */
  | { readonly kind: 'results'; readonly difference: Difference }
  | { readonly kind: 'answer'; readonly wrong: WrongAnswer }
  /** Calls have failed although the service did not mean to refuse them, or a statement has failed only in the overlap. */
  | { readonly kind: 'error'; readonly failure: CallFailure }
);

export type CallFailure =
  /** A statement has collided with another call, or all of the overlapping calls have failed. */
  | { readonly kind: NonNullable<ServiceStep['collision']> | 'a locked database' | 'all' }
  /** This call has got a server error or no answer. That happens in no serial order. */
  | { readonly kind: 'server-error'; readonly id: number }
  | { readonly kind: 'a failed statement'; readonly statement: string; readonly errorCode: string }
  | ({ readonly kind: 'fault' } & FaultFailure);

export interface Knowledge {
  readonly outcomes: Outcomes;
  readonly effects: Effects;
  readonly timing: Timing;
  readonly operations: readonly string[];
  readonly abilities: readonly Ability[];
  /** As in `Runner`. */
  readonly isRealTime?: boolean;
  /** Serial runs with other timing seldom explain a plain overlap, so they can wait until its cause has proved to be new. */
  readonly skipsRetimings?: boolean;
  /** Whether the definition accepts the finding of that name. */
  isAccepted(name: string): boolean;
}

const fits = ({ difference, hasSameResults }: Candidate): boolean => hasSameResults && isEmpty(difference);
const successesOf = ({ answers }: Outcome): number => answers.filter(({ ok }) => ok).length;
export const hasServerError = ({ ok, status }: Outcome['answers'][number]): boolean => !ok && (status ?? 500) >= 500;

/** The serial run has all calls of the trial, and loses none of their requests. */
const isComplete = ({ calls, schedule }: Experiment, { experiment }: Trial): boolean =>
  calls.length === experiment.calls.length && schedule.kind === 'serial' && schedule.turns.every(({ loses }) => loses === undefined);

/** A status other than 500, or the failure of a serializable transaction, is how a service refuses under contention. */
function unintendedFailure({ experiment, outcome: { answers, steps } }: Trial): CallFailure | null {
  const failed = answers.filter(({ status, error }) => status === 500 || error === 'LC_TIMEOUT');
  const collision = steps.find((step) => step.collision !== null)?.collision ?? null;
  if (failed.length === 0 || hasLead(experiment)) return null;
  if (collision !== null) return { kind: collision };
  return failed.length === answers.length && answers.length > 1 ? { kind: 'all' } : null;
}

/** Noise can change values, but not the number of rows. */
const mayBeNoise = ({ extra, missing }: Difference): boolean =>
  extra.length === 0 || missing.length === 0
    ? [...extra, ...missing].every(({ fact }) => fact.kind === 'updated')
    : extra.some(({ fact }) => missing.some((line) => line.fact.scope === fact.scope));

/** Some field differs in its digits, and has enough of them for a time. */
function mayBeOfTimes({ extra, missing }: Difference): boolean {
  const digitsOf = (text = ''): string => text.replace(/\D/g, '');
  const differs = ([path, text]: readonly [string, string]): boolean => {
    const others = missing.map(({ leaves }) => digitsOf(leaves.get(path)));
    return digitsOf(text).length >= 6 && !others.includes(digitsOf(text)) && others.some(({ length }) => length >= 6);
  };
  return extra.length === 0 || missing.length === 0 || extra.some(({ leaves }) => [...leaves].some(differs));
}

/** An updated row ends with another amount. */
function losesAmount({ extra, missing }: Difference): boolean {
  const differs = (a: Line, b: Line): boolean =>
    [...a.leaves].some(([path, text]) => isNumber(text) && isNumber(b.leaves.get(path)) && b.leaves.get(path) !== text);
  return (
    extra.length === missing.length && extra.some((line) => line.fact.kind === 'updated' && missing.some((other) => differs(line, other)))
  );
}

export class Judge {
  readonly #knowledge: Knowledge;
  readonly #trial: Trial;
  readonly #needsFreshRuns: boolean;
  readonly #candidates: Candidate[] = [];
  readonly #excuses: Excuses;
  #terms: Terms;
  /** The serial run that explains the effects. */
  #match: Trial | undefined;
  /** The serial runs in which requests take turns, if the experiment needs them. */
  #turns: readonly Experiment[] = [];
  /** Whether a run with serial requests has a race of its jobs. */
  #isRacy = (_: Trial): boolean => false;
  /** The first such run that fits. */
  #racyMatch: Trial | undefined;
  /** After a stall: the kinds of effect that idle services also produce in the same amount of time. */
  #idleEffects: ReadonlySet<string> = new Set();

  /** With `needsFreshRuns`, all serial runs get fresh processes. */
  constructor(knowledge: Knowledge, trial: Trial, excuses: Excuses, needsFreshRuns: boolean) {
    this.#knowledge = knowledge;
    this.#trial = trial;
    this.#excuses = excuses;
    this.#terms = { excuses };
    this.#needsFreshRuns = needsFreshRuns;
  }

  /** Null if a serial run explains the experiment, with the allowed excuses. */
  *judge(): Work<Objection | null> {
    const { experiment, outcome } = this.#trial;
    // A lock holder that has timed out no longer uses its lock. The `timeout` fault covers that case.
    if (outcome.stall === 'gave-up' && overlapFaultOf(experiment) !== undefined) return null;
    const objection = yield* this.#judgeOnce();
    if (objection === null || outcome.stall === undefined || experiment.calls.length === 0) return objection;
    const remaining = (yield* this.#learnIdleEffects(objection)) ? yield* this.#judgeOnce() : objection;
    const { kind, isBackground } = outcome.hit?.step ?? {};
    const isAtStatement = faultOf(experiment) === undefined && kind !== 'call' && isBackground === false;
    return remaining !== null && isAtStatement && this.#excuses.allows('stalled-statement') ? null : remaining;
  }

  /** Infrequent timers may fire during a stall. If they may have caused effects, learns those from an idle run and returns true. */
  *#learnIdleEffects(objection: Objection): Work<boolean> {
    const [{ experiment, outcome }, { effects, timing }] = [this.#trial, this.#knowledge];
    const [solo] = yield* this.#solos();
    const isUsual = (step: ServiceStep): boolean => solo?.outcome.steps.some(({ signature }) => signature === step.signature) === true;
    const mayBeExpiry = objection.kind === 'effects' && objection.difference.extra.some(({ fact }) => fact.kind === 'deleted');
    if (objection.kind !== 'effects' || (outcome.steps.filter(hasEffect).every(isUsual) && !mayBeExpiry)) return false;
    const settleMs = 2 ** Math.ceil(Math.log2(Math.max(outcome.heldMs, timing.recoveryMs)));
    const idle = yield* this.#run({ ...serialRun(experiment, []), settleMs, probes: [] });
    this.#idleEffects = new Set(effects.factsOf(idle).map(kindOfEffect));
    this.#candidates.length = 0;
    return true;
  }

  *#judgeOnce(): Work<Objection | null> {
    const fault = faultOf(this.#trial.experiment);
    const objection = yield* fault?.judge(this.#trial, this.#oracle) ?? this.#judgeOverlap();
    if (objection !== null && !(fault === undefined && 'difference' in objection && (yield* this.#isRefusedInBody()))) return objection;
    if (deadlockIn(this.#trial.outcome) !== undefined) return yield* this.#judgeDeadlock();
    // A stall is a fault too, after which errors are expected.
    if (fault !== undefined) return null;
    const { experiment } = this.#trial;
    const order = experiment.calls.length === 1 ? this.#match : undefined;
    if (hasLead(experiment)) return order === undefined ? null : this.#objectTo(failureOfJob(this.#trial, order, this.#excuses), order);
    return (yield* this.#judgeServerErrors()) ?? (yield* this.#judgeFailedStatements(objection !== null));
  }

  /** Whether the run is explained if the calls with unusual answers count as refused. */
  *#isRefusedInBody(): Work<boolean> {
    const serialRuns = [...this.#candidates.map(({ order }) => order), ...(yield* this.#solos())];
    const refused = withUnusualAnswersRefused(this.#trial, serialRuns);
    if (refused === null || !this.#excuses.allows('unusual-answer')) return false;
    return (yield* new Judge(this.#knowledge, refused, this.#excuses, this.#needsFreshRuns).judge()) === null;
  }

  /** The service has ended well if it has sent the ended statement again, and each call has the result of a serial run. */
  *#judgeDeadlock(): Work<Objection | null> {
    const trial = this.#trial;
    const victim = deadlockIn(trial.outcome);
    const match = this.#match;
    // A fault that is not compared with serial runs has no match.
    if (victim === undefined || match === undefined) return null;
    const { calls } = trial.experiment;
    const isWhole = isComplete(match.experiment, trial);
    const turns = calls.map(({ id }) => ({ id }));
    const order = isWhole && deadlockIn(match.outcome) === undefined ? match : yield* this.#run(serialRun(trial.experiment, turns));
    const statementOf = ({ signature, idleSignature = signature }: ServiceStep): string => idleSignature;
    const countIn = ({ outcome }: Trial): number => outcome.steps.filter((step) => statementOf(step) === statementOf(victim)).length;
    const hasSameResults = calls.every(({ id }) => answerOf(trial, id)?.status === answerOf(order, id)?.status);
    const hasEndedWell = isWhole && hasSameResults && countIn(trial) > countIn(order);
    return hasEndedWell && this.#excuses.allows('deadlock-retried')
      ? null
      : { kind: 'error', failure: { kind: 'a deadlock' }, trial, order };
  }

  *#run(experiment: Experiment): Work<Trial> {
    return { experiment, outcome: yield* this.#knowledge.outcomes.of(experiment, this.#needsFreshRuns) };
  }

  *#solos(): Work<readonly Trial[]> {
    const solos: Trial[] = [];
    for (const call of this.#trial.experiment.calls) solos.push(yield* this.#run(soloRun(this.#trial.experiment, call)));
    return solos;
  }

  /** `difference` is what the noise is to explain. */
  *#learnNoise(order: Trial, difference?: Difference): Work<void> {
    const mayShareTimes = this.#knowledge.isRealTime === true && difference !== undefined && !mayBeOfTimes(difference);
    const twin = yield* this.#run({ ...order.experiment, isTwin: true, ...(mayShareTimes && { mayShareTimes }) });
    // The result of a race is no noise.
    if (!this.#isRacy(order) && !this.#isRacy(twin)) this.#knowledge.effects.learnNoise(order, twin);
  }

  #learnSuccesses(solos: readonly Trial[]): void {
    const succeeded = solos.filter(({ outcome }) => outcome.answers.every(({ ok }) => ok));
    this.#terms = { ...this.#terms, successes: succeeded.flatMap((solo) => this.#knowledge.effects.factsOf(solo)) };
  }

  #hasSameResults(order: Trial): boolean {
    const { experiment } = this.#trial;
    return experiment.calls.every(({ id }) => {
      const [own, serial] = [answerOf(this.#trial, id), answerOf(order, id)];
      // A server error promises nothing, but a retry has to get beyond it.
      return own?.ok === (serial?.ok ?? false) || (own !== undefined && hasServerError(own) && faultOf(experiment) === undefined);
    });
  }

  #compare(order: Trial): Candidate {
    const whole = this.#knowledge.effects.differenceOf(this.#trial, order, this.#terms);
    const all = withoutAbandonedWork(whole, this.#trial, order, this.#excuses);
    return {
      order,
      difference: this.#idleEffects.size === 0 ? all : keeping(all, ({ fact }) => !this.#idleEffects.has(kindOfEffect(fact))),
      hasSameResults: this.#hasSameResults(order),
    };
  }

  #explainBy(order: Trial): Trial {
    this.#match = order;
    return order;
  }

  /** Whether the run has only other timing than one whose twin is known, and the same effects. In real time, its calls may have changed places. */
  #repeatsCandidate(order: Trial): boolean {
    const { effects, isRealTime } = this.#knowledge;
    const shapeOf = ({ outcome: { answers, steps } }: Trial): string =>
      String(
        isRealTime === true ? steps.flatMap(({ signature, writes }) => (writes.length > 0 ? signature : [])) : answers.map(({ id }) => id),
      );
    const isSame = (known: Trial): boolean =>
      shapeOf(known) === shapeOf(order) && isEmpty(effects.differenceOf(order, known, { excuses: onlyQueueState() }));
    return this.#candidates.some((candidate) => isSame(candidate.order));
  }

  /** Returns the first of the runs that fits. */
  *#try(experiments: readonly Experiment[]): Work<Trial | undefined> {
    const tried: Candidate[] = [];
    for (const experiment of experiments) {
      const candidate = this.#compare(yield* this.#run(experiment));
      if (this.#isRacy(candidate.order)) this.#racyMatch ??= fits(candidate) ? candidate.order : undefined;
      else if (fits(candidate)) return this.#explainBy(candidate.order);
      else tried.push(candidate);
    }
    for (const { order, difference } of tried) {
      const needsTwin = !isEmpty(difference) && mayBeNoise(difference) && !this.#repeatsCandidate(order);
      if (needsTwin) yield* this.#learnNoise(order, difference);
      const candidate = this.#compare(order);
      if (fits(candidate)) return this.#explainBy(order);
      this.#candidates.push(candidate);
    }
    return undefined;
  }

  /** The objection against the nearest of the serial runs that were tried. */
  #objection(shown?: Experiment): Objection {
    const distanceOf = ({ difference: { extra, missing }, hasSameResults, order }: Candidate): number => {
      const leftOut = this.#trial.experiment.calls.length - order.experiment.calls.length;
      // Where either the database or a third party is wrong, the database is taken to be right.
      const weights = [...extra, ...missing].map(({ fact }) =>
        ['called', 'remembered', 'read'].includes(fact.kind) || fact.expires ? 0.9 : 1,
      );
      return weights.reduce((a, b) => a + b, 0) + (hasSameResults ? 0 : 0.5) + 0.1 * leftOut;
    };
    const nearest =
      this.#candidates.find(({ order }) => order.experiment === shown) ??
      this.#candidates.toSorted((a, b) => distanceOf(a) - distanceOf(b))[0];
    const { order, difference } = nearest as Candidate;
    return { kind: isEmpty(difference) ? 'results' : 'effects', trial: this.#trial, order, difference };
  }

  get #oracle(): Oracle<Objection> {
    const trial = this.#trial;
    const { id = 1 } = trial.experiment.calls[0] ?? {};
    return {
      run: (experiment) => this.#run(experiment),
      serialRun: (turns) => serialRun(trial.experiment, turns),
      expectOneOf: (experiments, shown) => this.#expectOneOf(experiments, id, shown),
      expectNoRepetition: (experiments) => this.#expectNoRepetition(experiments, id),
      expectNoDuplicates: (order, data) => this.#expectNoDuplicates(order, data),
      expectStoredAnswer: () => this.#expectStoredAnswer(this.#match as Trial, id),
      expectAnswerOf: (order) => this.#expectAnswerOf(order, id),
      expectEffectsOf: (order) => this.#expectEffectsOf(order),
      expectLaterChangesKept: (order) => this.#expectLaterChangesKept(order),
      expectEndStateOf: (inOrder, older) => this.#expectEndStateOf(inOrder, older),
      compareReplays: (own, reference, scope = {}) => compareReplays(this.#knowledge, [own, reference], scope, this.#excuses),
      skipsTime: SKIPPED_TIME_ABILITIES.every((ability) => this.#knowledge.abilities.includes(ability)),
      excuses: (excuse) => this.#excuses.allows(excuse),
      fail: (order, failure) => ({ kind: 'error', trial, order, failure: { kind: 'fault', ...failure } }),
    };
  }

  *#expectOneOf(experiments: readonly Experiment[], id: number, shown?: Experiment): Work<Objection | null> {
    this.#learnSuccesses([yield* this.#run(serialRun(this.#trial.experiment, [{ id }]))]);
    return (yield* this.#try(experiments)) === undefined ? this.#objection(shown) : null;
  }

  *#expectNoRepetition(experiments: readonly Experiment[], id: number): Work<Objection | null> {
    const objection = yield* this.#expectOneOf(experiments, id);
    const alwaysRepeats = this.#candidates.every(({ difference }) => repeatedLinesOf(difference).length > 0);
    const isStuck =
      objection?.kind === 'effects' &&
      stuckLinesOf(objection.difference, objection.order).length > 0 &&
      this.#trial.outcome.hit?.step.isBackground;
    return objection === null || alwaysRepeats || isStuck || !this.#excuses.allows('missing-effect') ? objection : null;
  }

  *#expectNoDuplicates(order: Trial, data: readonly string[]): Work<Objection | null> {
    const isJobData = ({ fact }: Line): boolean =>
      fact.kind === 'called' ? data.map(peerOf).includes(fact.place.replace(/:\d+$/, '')) : intersects([nameOfFact(fact)], data);
    const compare = (): Difference => keeping(this.#compare(order).difference, isJobData);
    const { extra, missing } = compare();
    // Generated values may hide that two rows are copies.
    if (extra.length > missing.length && repeatedLinesOf(compare()).length === 0) yield* this.#learnNoise(order);
    const difference = compare();
    const repeated = repeatedLinesOf(difference).filter((line) => !(seemsPerInstance(line) && this.#excuses.allows('per-instance')));
    const kinds = new Set(repeated.map(({ fact }) => kindOfEffect(fact)));
    const objection = { kind: 'effects', trial: this.#trial, order } as const;
    return kinds.size === 0 ? null : { ...objection, difference: keeping(difference, ({ fact }) => kinds.has(kindOfEffect(fact))) };
  }

  #expectStoredAnswer(order: Trial, id: number): Objection | null {
    const [trial, { effects }] = [this.#trial, this.#knowledge];
    const unstored = unstoredValue(effects, trial, [order], id);
    const difference = effects.differenceOfAnswers(trial, order, id);
    return unstored === undefined ? null : { kind: 'answer', trial, order, wrong: { id, order, unstored, difference } };
  }

  *#expectAnswerOf(order: Trial, id: number): Work<Objection | null> {
    yield* this.#learnNoise(order);
    const difference = this.#knowledge.effects.differenceOfAnswers(this.#trial, order, id);
    return isEmpty(difference) ? null : { kind: 'answer', trial: this.#trial, order, wrong: { id, order, difference } };
  }

  *#expectEffectsOf(order: Trial): Work<Objection | null> {
    const trial = this.#trial;
    if (!isEmpty(this.#compare(order).difference)) yield* this.#learnNoise(order);
    const all = this.#compare(order).difference;
    const hasBackgroundWork = order.outcome.steps.some((step) => step.isBackground && !step.isEmpty);
    const traces = tracesIn(all, { hasBackgroundWork }, this.#excuses);
    const objection = { kind: 'effects', trial, order, difference: keeping(all, (line) => !traces.has(line)) } as const;
    if (isEmpty(objection.difference)) return null;
    // An accepted place may differ in every experiment, and must not hide the others.
    const prefix = `${kindOf(objection)}:${labelOfExperiment(trial.experiment)}`;
    const unaccepted = keeping(objection.difference, ({ fact }) => !this.#knowledge.isAccepted(`${prefix}:${placeInName(fact.place)}`));
    return isEmpty(unaccepted) ? objection : { ...objection, difference: unaccepted };
  }

  *#expectEndStateOf(inOrder: Trial, older: Trial): Work<Objection | null> {
    const objection = yield* this.#expectEffectsOf(inOrder);
    if (objection?.kind !== 'effects') return objection;
    const difference = withoutSkippedEvent(objection.difference, this.#knowledge.effects.factsOf(older), this.#excuses);
    return isEmpty(difference) ? null : { ...objection, difference };
  }

  *#expectLaterChangesKept(order: Trial): Work<Objection | null> {
    const [trial, { effects }] = [this.#trial, this.#knowledge];
    if (!isEmpty(this.#compare(order).difference)) yield* this.#learnNoise(order);
    const { difference: all, hasSameResults } = this.#compare(order);
    if (!hasSameResults)
      return undoesLaterCall(trial) ? { kind: isEmpty(all) ? 'results' : 'effects', trial, order, difference: all } : null;
    const solo = isEmpty(all) ? order : yield* this.#run({ ...order.experiment, calls: order.experiment.calls.slice(0, 1), probes: [] });
    const difference = damageOfLateJob(trial, all, effects.differenceOf(solo, order).actual);
    if (!isEmpty(difference)) return { kind: 'effects', trial, order, difference };
    return this.#objectTo(failureOfJob(trial, order, this.#excuses) ?? reorderedCallOf(trial, order, this.#excuses), order);
  }

  #objectTo(failure: FaultFailure | null, order: Trial): Objection | null {
    return failure && { kind: 'error', trial: this.#trial, order, failure: { kind: 'fault', ...failure } };
  }

  #retimingsOf(orders: readonly Experiment[], hasBackgroundWork: boolean): readonly Experiment[] {
    const { experiment, outcome } = this.#trial;
    const isPlain =
      !hasBackgroundWork && overlapFaultOf(experiment) === undefined && outcome.answers.every(({ requests }) => requests.length <= 1);
    return isPlain && this.#knowledge.skipsRetimings === true
      ? []
      : orders.flatMap((order) => retimings(this.#trial, order, hasBackgroundWork));
  }

  *#judgeFlows(solos: readonly Trial[]): Work<Objection | null> {
    const trial = this.#trial;
    if ((yield* this.#try(wholeOrders(trial).filter((order) => isComplete(order, trial)))) !== undefined) return null;
    const [objection, orders] = [this.#objection(), this.#candidates.map(({ order }) => order)];
    if (
      objection.kind === 'effects' &&
      hasFlowDamage(this.#knowledge.effects, trial, objection.difference, { solos, orders }, this.#excuses)
    )
      return objection;
    this.#explainBy(objection.order);
    return null;
  }

  *#judgeOverlap(): Work<Objection | null> {
    const trial = this.#trial;
    const { experiment } = trial;
    const { effects } = this.#knowledge;
    const solos = yield* this.#solos();
    this.#terms = { ...this.#terms, owners: effects.ownersOf(solos) };
    this.#learnSuccesses(solos);
    if (hasFlows(experiment)) return yield* this.#judgeFlows(solos);
    // A call that gets the same refusal when it runs alone, such as a wrong password, has to have its usual effect.
    const usual = solos
      .flatMap(({ outcome }) => outcome.answers)
      .filter((own) => !own.ok && !hasServerError(own) && answerOf(trial, own.id)?.error === own.error && own.requests.length === 1);
    const whole = wholeOrders(trial).filter(({ calls }) => usual.every(({ id }) => calls.some((call) => call.id === id)));
    // In real time, reads that the experiment has not waited for come and go by chance.
    const awaitsReads = this.#knowledge.isRealTime !== true || experiment.settleMs > this.#knowledge.timing.quietMs;
    const isWork = (step: ServiceStep): boolean => step.isBackground && !step.isEmpty && (awaitsReads || step.writes.length > 0);
    const hasBackgroundWork =
      !experiment.calls.every(({ holdsPollers }) => holdsPollers) && solos.some(({ outcome }) => outcome.steps.some(isWork));
    const retimed = this.#retimingsOf(whole, hasBackgroundWork);
    const losesUpdate = (): boolean => {
      const objection = this.#objection();
      const isOverwritten = solos.some((solo) => isEmpty(effects.differenceOf(trial, solo)));
      const isLost = objection.kind === 'effects' && (isOverwritten || losesAmount(objection.difference));
      return isLost && trial.outcome.answers.every(({ ok }) => ok);
    };
    const callsMore = (): boolean => {
      const objection = this.#objection();
      const countIn = (lines: readonly Line[]): number => lines.filter(({ fact }) => fact.kind === 'called').length;
      return objection.kind === 'effects' && countIn(objection.difference.extra) > countIn(objection.difference.missing);
    };
    const repeatsAfterStall = (): boolean =>
      trial.outcome.stall === 'resumed' && this.#candidates.every(({ difference }) => repeatedLinesOf(difference).length > 0);
    if (hasBackgroundWork) this.#isRacy = (order) => hasOverlappingJobs(order, solos);
    const byGuess = (): Trial | undefined =>
      this.#racyMatch !== undefined && !losesUpdate() && !callsMore() && !repeatsAfterStall() && this.#excuses.allows('overlapping-jobs')
        ? this.#explainBy(this.#racyMatch)
        : undefined;
    const match = (yield* this.#try(whole)) ?? (yield* this.#try(retimed)) ?? byGuess() ?? (yield* this.#matchWithoutLog(solos));
    if (match !== undefined) return yield* this.#judgeAnswers(match, whole, retimed, solos);
    const objection = this.#objection();
    const mostSuccesses = Math.max(...this.#candidates.map(({ order }) => successesOf(order.outcome)));
    const exceedsLimit = successesOf(trial.outcome) > mostSuccesses;
    const repeats = ({ order, difference }: Candidate): boolean =>
      isEmpty(difference) && isExcusedRepetition(effects, trial, order, this.#excuses);
    const repeated = this.#candidates.find(repeats);
    if (repeated !== undefined) this.#explainBy(repeated.order);
    if (repeated !== undefined) return null;
    // An operation of several requests need not be atomic. But taking turns must neither get around a limit nor lose an update.
    if (exceedsLimit || losesUpdate()) return objection;
    const turns = interleavings(trial);
    if (turns.length === 0 || !this.#excuses.allows('requests-take-turns')) return objection;
    this.#turns = turns;
    const interleaved =
      (yield* this.#try(turns)) ?? (yield* this.#try(turns.flatMap((order) => retimings(trial, order, hasBackgroundWork))));
    return interleaved === undefined ? this.#objection() : null;
  }

  /** The serial run that differs only in how a refusal is logged. What another guess excuses keeps the name of that guess. */
  *#matchWithoutLog(solos: readonly Trial[]): Work<Trial | undefined> {
    const runs = [...solos, ...this.#candidates.map(({ order }) => order)];
    const [trial, { effects }, terms] = [this.#trial, this.#knowledge, { ...this.#terms, excuses: new Excuses() }];
    const match = this.#candidates.find((each) => each.hasSameResults && onlyRecordsRefusal(effects, trial, each.difference, runs));
    if (match === undefined || isEmpty(effects.differenceOf(trial, match.order, terms))) return undefined;
    // A generated value would pass for a word that no success stores.
    for (const solo of solos) yield* this.#learnNoise(solo);
    const isLog = onlyRecordsRefusal(effects, trial, this.#compare(match.order).difference, runs);
    return isLog && this.#excuses.allows('refusal-record') ? this.#explainBy(match.order) : undefined;
  }

  *#judgeAnswers(
    match: Trial,
    whole: readonly Experiment[],
    retimed: readonly Experiment[],
    solos: readonly Trial[],
  ): Work<Objection | null> {
    const trial = this.#trial;
    const { effects } = this.#knowledge;
    const { answers } = trial.outcome;
    // Many services pass SQLite's error on with a status other than 500.
    if (lockFailureIn(trial)?.mayBeDueToHold === false && answers.some(isUnmeant)) {
      const order = yield* this.#run(whole.find((each) => isComplete(each, trial)) ?? match.experiment);
      if (!order.outcome.steps.some(isLockedOut)) return { kind: 'error', failure: { kind: 'a locked database' }, trial, order };
    }
    const failure = unintendedFailure(trial);
    const isAsInMatch = ({ id, ok }: Answer): boolean =>
      !ok || (isEmpty(effects.differenceOfAnswers(trial, match, id)) && unstoredValue(effects, trial, [match], id) === undefined);
    // Comparing each answer separately would miss that two answers contain the same generated id.
    const sharesId = ({ id }: Answer): boolean => new AnswerJudge(effects, trial, [match], solos).sharedValue(id, this.#excuses) !== null;
    if (answers.every(isAsInMatch) && failure === null && !answers.some(sharesId)) return null;
    const orders: Trial[] = [];
    for (const experiment of whole) orders.push(yield* this.#run(experiment));
    const complete = orders.filter(({ experiment }) => isComplete(experiment, trial));
    if (failure !== null && complete.every(({ outcome }) => successesOf(outcome) === answers.length))
      return { kind: 'error', failure, trial, order: complete[0] as Trial };
    const find = (): WrongAnswer | null => new AnswerJudge(effects, trial, orders, solos).find(this.#excuses);
    if (find() === null) return null;
    for (const order of orders) yield* this.#learnNoise(order);
    for (const experiment of [...retimed, ...interleavings(trial)]) if (find() !== null) orders.push(yield* this.#run(experiment));
    const wrong = find();
    return wrong === null ? null : { kind: 'answer', trial, order: wrong.order, wrong };
  }

  *#completeOrders(): Work<readonly Trial[]> {
    const orders: Trial[] = [];
    for (const order of [...wholeOrders(this.#trial), ...this.#turns])
      if (isComplete(order, this.#trial)) orders.push(yield* this.#run(order));
    return orders;
  }

  /** Whether a serial run with other timing shows the failure too, as when the hold alone causes a timeout. */
  *#failsWhenSlow(orders: readonly Trial[], fails: (run: Trial) => boolean): Work<boolean> {
    for (const slow of orders.flatMap(({ experiment }) => retimings(this.#trial, experiment, false)))
      if (fails(yield* this.#run(slow))) return true;
    return false;
  }

  /** Judges statements that fail only in the overlap. `isListed`: the run is already listed for review. */
  *#judgeFailedStatements(isListed: boolean): Work<Objection | null> {
    const trial = this.#trial;
    for (const step of trial.outcome.steps) {
      const { errorCode, peer, statement = step.text } = step;
      const fails = ({ outcome }: Trial): boolean => executionsOf(step, outcome.steps, errorCode).length > 0;
      // A rollback fails if the server has ended its transaction already.
      if (errorCode === undefined || (step.isRollback && step.kind !== 'commit') || rulesOf(peer).model === 'calls') continue;
      // Even in a serial run, work after an answer can contend with the next request. Only a call alone shows that such an error is usual.
      const needsRival = isContention(step) || isLockedOut(step);
      const usual = needsRival ? yield* this.#solos() : yield* this.#completeOrders();
      if (usual.some(fails)) continue;
      const orders: Trial[] = [];
      for (const order of yield* this.#completeOrders()) {
        const [paused] = fails(order) ? retimings(trial, order.experiment, false) : [];
        orders.push(paused === undefined ? order : yield* this.#run(paused));
      }
      const handling = handlingOf(this.#knowledge.effects, trial, step, orders);
      if (handling === 'handled') continue;
      const isDoubtful =
        handling === 'unclear' || hasFlows(trial.experiment) || (!needsRival && (yield* this.#failsWhenSlow(orders, fails)));
      if (isDoubtful && (isListed || this.#excuses.allows('handled-error'))) continue;
      const failure: CallFailure =
        lockFailureIn(trial) === undefined ? { kind: 'a failed statement', statement, errorCode } : { kind: 'a locked database' };
      return { kind: 'error', failure, trial, order: (orders[0] ?? this.#match) as Trial };
    }
    return null;
  }

  *#judgeServerErrors(): Work<Objection | null> {
    const trial = this.#trial;
    for (const answer of trial.outcome.answers.filter(hasServerError)) {
      const orders = yield* this.#completeOrders();
      if (orders.some((order) => answerOf(order, answer.id)?.status === answer.status)) continue;
      if (!((yield* this.#doubtsServerError(answer, orders)) && this.#excuses.allows('server-error')))
        return { kind: 'error', failure: { kind: 'server-error', id: answer.id }, trial, order: (orders[0] ?? this.#match) as Trial };
    }
    return null;
  }

  /** An item to review stands for all rivals of the failing operation, and stays an item if it is accepted as one. */
  *#doubtsServerError(answer: Answer, orders: readonly Trial[]): Work<boolean> {
    const [trial, { operations, isAccepted }] = [this.#trial, this.#knowledge];
    const labels = operations.map((rival) => labelOf([operationOf(trial.experiment, answer), rival]));
    if ([labelOfExperiment(trial.experiment), ...labels].some((label) => isAccepted(`error:${label}:server-error`))) return true;
    if (repeatsAuthorizationCode(trial, answer) || hasFlows(trial.experiment) || lockFailureIn(trial)?.mayBeDueToHold) return true;
    const isExpected = (order: Trial): boolean => mayBeDueToHold(trial, answer, order) || mayBeRefusal(trial, answer, order);
    if (!futilePollOf(trial, answer) && orders.every(isExpected)) return true;
    return yield* this.#failsWhenSlow(orders, (run) => answerOf(run, answer.id)?.status === answer.status);
  }
}
