/**
 * Confirms a suspicion in real time, where no run repeats exactly.
 *
 * 1. The nearest serial run is made again. A rare timer may have written in it, or a rate limit may have been reached since.
 * 2. The experiment is repeated on the same processes, with the source lines that a cause needs.
 * 3. The serial run is made once more, and many more times if the difference has come only now and then.
 * 4. The experiment runs on newly started processes. Their first requests may be slow or load settings, so it gets a second try there.
 */
import { type ExperimentRequest, hasMissedAim, isWholeRun, type Work } from '../../experiments/index.ts';
import { damageOf } from '../causes/damage.ts';
import { type Confirmation, verdictOf } from '../judge/examiner.ts';
import { nameOf } from '../judge/finding.ts';
import type { Knowledge, Objection } from '../judge/judge.ts';
import { learnUnstableTexts } from '../judge/unstable-texts.ts';
import { harmOf } from '../report/harm/harm.ts';

export type Sighted = Confirmation & { readonly repeats: { readonly seen: number; readonly tried: number } };

/** A new cause is repeated this often, the last time on newly started processes. */
const REPEATS = 4;
const TRIES_AFTER_START = 2;
/** They show, nine times out of ten, what a service does at random in one request out of ten. */
const RUNS_AGAINST_CHANCE = 22;

/** Returns the repetition with the least damage that other runs lack, since such damage may be chance. On a tie, the last wins. */
function mostTypicalOf(suspicion: Objection, repetitions: readonly Objection[]): Objection {
  const all = [suspicion, ...repetitions].map(damageOf);
  const weightOf = (name: string): number => all.filter((damage) => damage.includes(name)).length - all.length;
  const scoreOf = (objection: Objection): number => damageOf(objection).reduce((sum, name) => sum + weightOf(name), 0);
  return repetitions.reduce((best, each) => (scoreOf(each) >= scoreOf(best) ? each : best));
}

export class Sightings {
  readonly #knowledge: Knowledge;
  /** As in `Examiner`. */
  readonly #unconfirmed: Map<string, string>;

  constructor(knowledge: Knowledge, unconfirmed: Map<string, string>) {
    this.#knowledge = { ...knowledge, skipsRetimings: true };
    this.#unconfirmed = unconfirmed;
  }

  *#tryAgain({ trial: { experiment }, excuse }: Objection, processes: ExperimentRequest['processes']): Work<Objection | undefined> {
    const { outcome } = yield* this.#knowledge.outcomes.run(experiment, processes);
    const verdict = hasMissedAim(experiment, outcome) ? [] : yield* verdictOf(this.#knowledge, { experiment, outcome });
    return verdict.find((objection) => objection.excuse === excuse);
  }

  /** Repeats the objection's serial order `runs` times. Returns the objection that remains, or null if those runs explain it. */
  *#afterSerialRuns(objection: Objection, runs: number): Work<Objection | null> {
    const [{ outcomes }, { order, trial, excuse }] = [this.#knowledge, objection];
    let left = objection;
    for (let run = 0; run < runs; run++) {
      if (isWholeRun(trial.experiment)) yield* outcomes.run(order.experiment, 'fresh');
      else if (!outcomes.needsFreshProcesses(trial.experiment)) yield* outcomes.run(order.experiment, 'any');
      const again = (yield* verdictOf(this.#knowledge, trial)).find((each) => each.excuse === excuse);
      const [before, now] = [damageOf(left), again === undefined ? [] : damageOf(again)];
      // That run may be the rare kind, which must not stand for its order.
      if (again === undefined || now.length > before.length) outcomes.forget(order.experiment);
      if (again === undefined) return null;
      if (now.length < before.length) left = again;
    }
    return left;
  }

  #noteDoubt(suspicion: Objection, how: string): null {
    if (suspicion.excuse === undefined) this.#unconfirmed.set(nameOf(suspicion), `which was seen ${how} (${harmOf(suspicion)})`);
    return null;
  }

  /** Steps 1 to 3. Null if the objection does not hold. */
  *repeat(suspicion: Objection): Work<Sighted | null> {
    const { experiment } = suspicion.trial;
    const processes = this.#knowledge.outcomes.needsFreshProcesses(experiment) ? 'fresh' : suspicion.excuse ? 'any' : 'traced';
    this.#knowledge.outcomes.forgetEarlierVisits(experiment);
    yield* learnUnstableTexts(this.#knowledge, suspicion);
    if ((yield* this.#afterSerialRuns(suspicion, 1)) === null) return null;
    const repetitions: Objection[] = [];
    for (let tried = 1; tried < REPEATS; tried++) {
      const again = yield* this.#tryAgain(suspicion, processes);
      if (again !== undefined) repetitions.push(again);
    }
    const seen = 1 + repetitions.length;
    if (seen === 1) return this.#noteDoubt(suspicion, `once, but not in ${REPEATS - 1} further runs`);
    const usual = mostTypicalOf(suspicion, repetitions);
    if (usual !== repetitions.at(-1)) this.#knowledge.outcomes.forget(experiment);
    const mayBeChance = seen < REPEATS && experiment.calls.length > 1 && experiment.settleMs <= this.#knowledge.timing.quietMs;
    // A whole replay is sequential, so its result must repeat every time.
    if (seen < REPEATS && experiment.schedule.kind === 'replay') return this.#noteDoubt(suspicion, `in only ${seen} of ${REPEATS} runs`);
    const objection = yield* this.#afterSerialRuns(usual, mayBeChance ? RUNS_AGAINST_CHANCE : 1);
    return objection && { objection, runId: undefined, repeats: { seen, tried: REPEATS } };
  }

  /** Step 4. With `hasJustStarted`, the processes have been started for another suspicion. */
  *afterStart({ objection: suspicion, repeats: { seen }, isUnconfirmed }: Sighted, hasJustStarted = false): Work<Sighted | null> {
    const isStateful = this.#knowledge.outcomes.needsFreshProcesses(suspicion.trial.experiment);
    const known = damageOf(suspicion);
    for (let tries = 1, sightings = seen; tries <= TRIES_AFTER_START; tries++) {
      const objection = yield* this.#tryAgain(suspicion, isStateful || (tries === 1 && !hasJustStarted) ? 'own' : 'traced');
      const damage = objection === undefined ? [] : damageOf(objection);
      const isKnown = (name: string): boolean => known.includes(name);
      if (objection === undefined || !(damage.some(isKnown) || nameOf(objection) === nameOf(suspicion))) continue;
      sightings++;
      // Writes made only by the first request after a restart are not damage. A waiting finding keeps its earlier run as evidence.
      if (tries === 1 && !isStateful && !isUnconfirmed && !damage.every(isKnown)) continue;
      return { objection, runId: undefined, repeats: { seen: sightings, tried: REPEATS + tries } };
    }
    return this.#noteDoubt(suspicion, `${seen} times, but not on newly started processes`);
  }
}
