/** Examines the objections of the judge: which guesses excuse them, whether the service mends them, and whether fresh processes repeat them. */

import { type Breakdown, type Experiment, hasMissedAim, type Outcome, type Work } from '../experiments/index.ts';
import { isEmpty } from './effects/difference.ts';
import type { Trial } from './effects/effects.ts';
import { refusalLeavesSuccess } from './excuses/refusals.ts';
import { type ExcuseId, Excuses, isGuess } from './excuses/table.ts';
import { type ComparisonFinding, type Evidence, labelOfExperiment, nameOf } from './finding.ts';
import { Judge, type Knowledge, type Objection } from './judge.ts';
import { crashName, joinName } from './name-words.ts';
import { learnUnstableTexts } from './unstable-texts.ts';
import { describe } from './words.ts';

export function findingOfBreakdown({ kind, service, error, summary }: Breakdown, evidence: Evidence): ComparisonFinding {
  return { name: kind === 'crash' ? crashName(service, error) : joinName(kind, service), kind, summary, details: [], evidence };
}

/** Empty if a serial run explains the experiment. Otherwise one objection that nothing excuses, or one for each guess that is needed. */
export type Verdict = readonly Objection[];

export interface Confirmation {
  readonly objection: Objection;
  readonly runId: number | undefined;
  readonly repeats?: Evidence['repeats'];
}

export const isOfData = ({ kind }: Objection): boolean => kind === 'effects' || kind === 'results';

/** With `needsFreshRuns`, all serial runs get fresh processes. The guesses in `listed` give no objection, because the user sees them already. */
export function* verdictOf(knowledge: Knowledge, trial: Trial, needsFreshRuns = false, listed: readonly ExcuseId[] = []): Work<Verdict> {
  const judge = (excuses: Excuses): Work<Objection | null> => new Judge(knowledge, trial, excuses, needsFreshRuns).judge();
  const all = new Excuses();
  const objection = yield* judge(all);
  if (objection !== null) return [objection];
  const usesListed = listed.some((id) => all.used.has(id));
  const isOpen = (id: ExcuseId): boolean => isGuess(id) && !listed.includes(id) && !(usesListed && id === 'newer-answer');
  const guesses = [...all.used].filter(isOpen);
  const strict = guesses.length === 0 ? null : yield* judge(new Excuses((id) => !isOpen(id)));
  if (strict === null) return [];
  const doubts: Objection[] = [];
  for (const excuse of guesses) {
    const without = guesses.length === 1 ? strict : yield* judge(new Excuses((id) => id !== excuse));
    if (without !== null && refusalLeavesSuccess(without, excuse)) return [without];
    if (without !== null) doubts.push({ ...without, excuse });
  }
  // Answers that differ beside the data report that data.
  if (doubts.some(isOfData)) return doubts.filter(({ excuse }) => excuse !== 'newer-answer');
  // Each of several guesses may be enough by itself.
  return doubts.length > 0 ? doubts : [{ ...strict, excuse: guesses[0] as ExcuseId }];
}

/** In real time: the runs of an experiment on used processes, and the tries on fresh ones. */
const REPEATS = 4;
const FRESH_TRIES = 2;

const NEEDS_USED_PROCESSES =
  'which came only on processes that had served other experiments: if it needs a setting in memory, set that in `prepare`';

const resultsOf = ({ outcome }: Trial): string => outcome.answers.map(({ status }) => status).join();

const hasFurtherCall = (objection: Objection): boolean =>
  objection.kind === 'effects' && objection.difference.extra.some(({ fact }) => fact.kind === 'called');

export class Examiner {
  /** In real time: what was seen, but could not be followed up. */
  readonly limits = new Set<string>();
  /** Why a difference is no finding, by its name. Another experiment may still confirm that name. */
  readonly unconfirmed = new Map<string, string>();
  /** In real time: the operations whose damage after an interruption has been mended within the longest wait. */
  readonly #mendedLate = new Set<string>();
  readonly #knowledge: Knowledge;

  constructor(knowledge: Knowledge) {
    this.#knowledge = knowledge;
  }

  *judge(
    experiment: Experiment,
    listed: readonly ExcuseId[] = [],
    skipsRetimings = false,
  ): Work<{ readonly outcome: Outcome; readonly verdict: Verdict }> {
    const outcome = yield* this.#knowledge.outcomes.of(experiment);
    const showsNothing = hasMissedAim(experiment, outcome) || this.#knowledge.outcomes.hasLostLogin(outcome);
    return {
      outcome,
      verdict: showsNothing ? [] : yield* verdictOf({ ...this.#knowledge, skipsRetimings }, { experiment, outcome }, false, listed),
    };
  }

  /**
   * Gives leases, sweepers and retries of jobs time to mend the damage. Returns the suspicion if they do not, and otherwise what is
   * left to object to by then. Null: the login did not last for the longest wait.
   */
  *awaitMending(suspicion: Objection, hasPeriodicWork: boolean): Work<Verdict | null> {
    const { experiment } = suspicion.trial;
    const { schedule, settleMs, calls } = experiment;
    const { quietMs, longWaitMs, recoveryMs } = this.#knowledge.timing;
    const hasBackgroundWork = hasPeriodicWork || calls.some((call) => call.settleMs > quietMs);
    const later: Experiment[] =
      schedule.kind === 'retry'
        ? [longWaitMs, recoveryMs].map((ms) => ({ ...experiment, schedule: { ...schedule, waitMs: schedule.waitMs + ms } }))
        : hasBackgroundWork
          ? [{ ...experiment, settleMs: settleMs + longWaitMs }]
          : [];
    const lasts = (objection: Objection): boolean => isOfData(objection) && [undefined, suspicion.excuse].includes(objection.excuse);
    const isCostly = this.#knowledge.isRealTime === true && schedule.kind === 'retry';
    const label = labelOfExperiment(experiment);
    // No wait takes a call back.
    for (const each of isOfData(suspicion) && !(isCostly && hasFurtherCall(suspicion)) ? later : []) {
      const isLongest = isCostly && each === later.at(-1);
      if (isLongest && this.#mendedLate.has(label)) {
        this.limits.add(`whether ${label} mends every interruption, as it has mended the first within ${recoveryMs / 1000} s`);
        return [];
      }
      if (yield* this.#staysTheSame(suspicion.trial, each)) continue;
      const { outcome, verdict } = yield* this.judge(each);
      if (this.#knowledge.outcomes.hasLostLogin(outcome)) return null;
      if (verdict.some(lasts) || hasMissedAim(each, outcome)) continue;
      if (isLongest) this.#mendedLate.add(label);
      return verdict;
    }
    return [suspicion];
  }

  /** In real time, a longer wait that changes nothing is not worth serial runs with that wait. */
  *#staysTheSame(trial: Trial, experiment: Experiment): Work<boolean> {
    const { isRealTime, outcomes, effects } = this.#knowledge;
    if (isRealTime !== true) return false;
    const later = { experiment, outcome: yield* outcomes.of(experiment) };
    return resultsOf(later) === resultsOf(trial) && isEmpty(effects.differenceOf(later, trial, { excuses: new Excuses(() => false) }));
  }

  /** In real time: repeats the experiment on used processes. Null if the objection does not come again. */
  *repeat(suspicion: Objection): Work<Confirmation | null> {
    const knowledge = { ...this.#knowledge, skipsRetimings: true };
    const { outcomes } = knowledge;
    const { experiment } = suspicion.trial;
    const processes = outcomes.needsFreshProcesses(experiment) ? 'fresh' : 'any';
    // A rare timer may have written during the serial run, and a rate limit may have been reached since then.
    if (processes === 'any') yield* outcomes.run(suspicion.order.experiment, processes);
    yield* learnUnstableTexts(knowledge, suspicion);
    if ((yield* verdictOf(knowledge, suspicion.trial)).length === 0) return null;
    let [seen, objection] = [1, suspicion];
    for (let tried = 1; tried < REPEATS; tried++) {
      const { outcome } = yield* outcomes.run(experiment, processes);
      const verdict = hasMissedAim(experiment, outcome) ? [] : yield* verdictOf(knowledge, { experiment, outcome });
      const again = verdict.find(({ excuse }) => excuse === suspicion.excuse);
      if (again !== undefined) [seen, objection] = [seen + 1, again];
    }
    if (seen > 1) return { objection, runId: undefined, repeats: { seen, tried: REPEATS } };
    return this.#giveUp(suspicion, `once, but not in ${REPEATS - 1} further runs`);
  }

  #giveUp(suspicion: Objection, how: string): null {
    if (suspicion.excuse === undefined)
      this.unconfirmed.set(nameOf(suspicion), `which was seen ${how} (${describe(suspicion, this.#knowledge.timing).summary})`);
    return null;
  }

  /** Null if the objection does not come again. `repeated` is what `repeat` has returned, if it has been called. */
  *confirm(suspicion: Objection, repeated?: Confirmation): Work<Confirmation | null> {
    if (this.#knowledge.isRealTime !== true) return yield* this.#confirmOnFreshProcesses(suspicion);
    const onUsed = repeated ?? (yield* this.repeat(suspicion));
    // A line to review is not worth a start.
    if (onUsed?.repeats === undefined || suspicion.excuse !== undefined) return onUsed;
    const { seen } = onUsed.repeats;
    for (let tries = 1; tries <= FRESH_TRIES; tries++) {
      const confirmation = yield* this.#confirmOnFreshProcesses(onUsed.objection, tries === FRESH_TRIES);
      if (confirmation !== null) return { ...confirmation, repeats: { seen: seen + 1, tried: REPEATS + tries } };
    }
    return this.#giveUp(suspicion, `${seen} times, but not on newly started processes`);
  }

  /** With `warmsUp`, the processes first serve the serial run, because first requests may take further steps, such as loading settings. */
  *#confirmOnFreshProcesses(suspicion: Objection, warmsUp = false): Work<Confirmation | null> {
    const { outcomes, effects } = this.#knowledge;
    const { experiment } = suspicion.trial;
    const isWarm = warmsUp && !outcomes.needsFreshProcesses(experiment);
    if (isWarm) yield* outcomes.run(suspicion.order.experiment, 'fresh');
    const { outcome, runId } = yield* outcomes.run(experiment, isWarm ? 'any' : 'own');
    if (hasMissedAim(experiment, outcome)) {
      if (suspicion.excuse === undefined) this.unconfirmed.set(nameOf(suspicion), NEEDS_USED_PROCESSES);
      return null;
    }
    const endsAlike = (a: Trial, b: Trial): boolean => isEmpty(effects.differenceOf(a, b)) && resultsOf(a) === resultsOf(b);
    // In real time, the serial run has just been repeated among the sightings. One more equal sighting needs no second start.
    const isAsBefore = this.#knowledge.isRealTime === true && endsAlike({ experiment, outcome }, suspicion.trial);
    // If the nearest serial run is the same on fresh processes, the others need not be made again.
    const isReliable =
      isAsBefore || endsAlike({ ...suspicion.order, outcome: yield* outcomes.of(suspicion.order.experiment, true) }, suspicion.order);
    const verdict = yield* verdictOf({ ...this.#knowledge, skipsRetimings: isAsBefore }, { experiment, outcome }, !isReliable);
    const objection = verdict.find(({ excuse }) => excuse === suspicion.excuse) ?? verdict[0];
    return objection === undefined ? null : { objection, runId };
  }

  /** Null if fresh processes do not crash. */
  *confirmCrash(experiment: Experiment): Work<ComparisonFinding | null> {
    const { outcome, runId } = yield* this.#knowledge.outcomes.run(experiment, 'own');
    const [crash] = outcome.crashes;
    if (crash === undefined) return null;
    return findingOfBreakdown(
      { ...crash, kind: 'crash', summary: `a process ended by itself: ${crash.error}` },
      { experiment, outcome, runId },
    );
  }
}
