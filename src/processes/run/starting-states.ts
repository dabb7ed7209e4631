/**
 * Keeps the program in the starting state of a recorded experiment. Only the databases are put back between experiments, so a session
 * in a file or in memory can be used up. A request that then fails where it should succeed gets the state built again.
 */
import { type Experiment, keyOfStart, type Outcome, type StartingState } from '../../experiments/index.ts';

/** `continue` may go on from the current state. `rebuild` begins with the first state, and `restart` also with new processes. */
export type Effort = 'continue' | 'rebuild' | 'restart';

export interface StartingStates {
  /** Afterwards `Session.restore` returns to `start`. Undefined is the state after `prepare`. */
  moveTo(start: StartingState | undefined, effort: Effort): Promise<Outcome['replayFailures']>;
  /** Gets each experiment before it runs. */
  observe?(experiment: Experiment): void;
}

/** The call that found the state untouched, with its answer. Of calls that overlap, at least one should succeed. */
function firstCallOf({ prefix, calls, schedule }: Experiment, { prefixAnswers, answers }: Outcome) {
  const isAlone = prefix.length > 0 || schedule.kind === 'serial';
  const answer = prefixAnswers[0] ?? (isAlone || answers.every(({ ok }) => !ok) ? answers[0] : undefined);
  const call = prefix[0] ?? calls.find(({ id }) => id === answer?.id);
  return call === undefined || answer === undefined || answer.status === null || schedule.kind === 'retry'
    ? null
    : { call, answer, isAlone };
}

export class CurrentStart {
  failures: Outcome['replayFailures'];
  /** What each experiment of this state needs first, because a single experiment uses the state up. */
  usualEffort: Effort = 'continue';
  readonly #states: StartingStates;
  #start: StartingState | undefined;
  /** How the state was built, and how many experiments it has served since. */
  #built = { effort: 'continue' as Effort, served: 0 };
  /** The latest failure came right after the first experiment. */
  #wasUsedUpAtOnce = false;
  /** For each call: whether it succeeds on this state. */
  readonly #succeeds = new Map<string, boolean>();

  constructor(states: StartingStates) {
    this.#states = states;
  }

  /** Resolves with the effort with which the state was built, or with null. `least` is the effort that a change of the state needs. */
  async enter(experiment: Experiment, least: Effort): Promise<Effort | null> {
    this.#states.observe?.(experiment);
    const isOther = keyOfStart(experiment.start) !== keyOfStart(this.#start);
    const effort = least === 'restart' || this.usualEffort === 'continue' ? least : this.usualEffort;
    if (!isOther && (this.usualEffort === 'continue' || this.#built.served === 0)) return null;
    if (isOther) {
      [this.#start, this.usualEffort, this.#wasUsedUpAtOnce] = [experiment.start, 'continue', false];
      this.#succeeds.clear();
    }
    await this.build(effort);
    return effort;
  }

  async build(effort: Effort): Promise<void> {
    this.failures = await this.#states.moveTo(this.#start, effort);
    this.#built = { effort, served: 0 };
  }

  /** Null if the outcome holds. Otherwise the experiment is to be repeated after the state has been built with this effort. */
  judge(experiment: Experiment, outcome: Outcome): Effort | null {
    const { effort, served } = this.#built;
    this.#built.served++;
    const first = firstCallOf(experiment, outcome);
    if (first === null) return null;
    const { call, answer, isAlone } = first;
    const key = JSON.stringify([call.operation, call.instance, isAlone]);
    const isAsRecorded = call.instance === 0 && this.#start?.before === call.operation && this.#start.without.length === 0;
    const shouldSucceed = this.#succeeds.get(key) ?? (!isAlone || (isAsRecorded && Object.keys(this.failures ?? {}).length === 0));
    if (answer.ok && served === 0 && this.#wasUsedUpAtOnce) this.usualEffort = effort;
    if (answer.ok || !shouldSucceed || (served === 0 && effort === 'restart')) {
      this.#succeeds.set(key, answer.ok);
      this.#wasUsedUpAtOnce = false;
      return null;
    }
    this.#wasUsedUpAtOnce ||= served === 1;
    return served === 0 && effort === 'rebuild' ? 'restart' : 'rebuild';
  }
}
