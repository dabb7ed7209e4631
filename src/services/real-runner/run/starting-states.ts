/**
 * Keeps the program in the starting state of a recorded experiment. Only databases and files are put back between experiments, so a session
 * in memory can be used up. A request that then fails where it should succeed gets the state built again.
 */
import { type Experiment, keyOfStart, type Outcome, type StartingState } from '../../experiments/index.ts';

/** `continue` may go on from the current state. `rebuild` begins with the first state, and `restart` also with new processes. */
export type Effort = 'continue' | 'rebuild' | 'restart';

export interface StartingStates {
  /** Afterwards `Session.restore` returns to `start`. Undefined is the state after `prepare`. */
  moveTo(start: StartingState | undefined, effort: Effort): Promise<Outcome['replayFailures']>;
  /** The time that the background work of each operation needs, as `observe` has seen it. */
  readonly settleMs?: Map<string, number>;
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

/** What a call may leave out if it finds its session changed, as a checkout with an empty cart does. */
function mainChangesOf({ prefixChanges, changes }: Outcome): readonly string[] {
  const all = [...prefixChanges, ...changes];
  return [...(all.some(({ before, store }) => before === null && store !== 'redis') ? ['insert'] : []), ...(all.length > 0 ? ['any'] : [])];
}

const greatestOf = (efforts: readonly (Effort | undefined)[]): Effort =>
  (['restart', 'rebuild'] as const).find((each) => efforts.includes(each)) ?? 'continue';

export class CurrentStart {
  failures: Outcome['replayFailures'];
  readonly #states: StartingStates;
  #start: StartingState | undefined;
  /** `effort` built the current state. `served` lists the operations of each experiment that has run on that state. */
  #built = { effort: 'continue' as Effort, served: [] as (readonly string[])[] };
  /** The operations that use a state up, each with what has to follow its experiments. */
  readonly #effortsAfter = new Map<string, Effort>();
  /** The operations of the only experiment that came before the latest failure. */
  #suspects: readonly string[] = [];
  /** For each call: its main changes on this state, or null if it fails there. */
  readonly #usual = new Map<string, readonly string[] | null>();

  constructor(states: StartingStates) {
    this.#states = states;
  }

  isUsedUpBy(operation: string): boolean {
    return this.#effortsAfter.has(operation);
  }

  /** Resolves with the effort with which the state was built, or with null. `least` is the effort that a change of the state needs. */
  async enter(experiment: Experiment, least: Effort): Promise<Effort | null> {
    this.#states.observe?.(experiment);
    const needed = greatestOf(this.#built.served.at(-1)?.map((operation) => this.#effortsAfter.get(operation)) ?? []);
    if (keyOfStart(experiment.start) !== keyOfStart(this.#start)) {
      [this.#start, this.#suspects] = [experiment.start, []];
      this.#usual.clear();
    } else if (needed === 'continue') return null;
    await this.build(greatestOf([least, needed]));
    return this.#built.effort;
  }

  /** The program has begun again, and is in the state after `prepare`. */
  forget(): void {
    this.#start = undefined;
    this.#built = { effort: 'restart', served: [] };
  }

  async build(effort: Effort): Promise<void> {
    this.failures = await this.#states.moveTo(this.#start, effort);
    this.#built = { effort, served: [] };
  }

  /** Null if the outcome holds. Otherwise the experiment is to be repeated after the state has been built with this effort. */
  judge(experiment: Experiment, outcome: Outcome): Effort | null {
    const { effort, served } = this.#built;
    const operations = [...experiment.prefix, ...experiment.calls].map(({ operation }) => operation);
    const isFirst = served.push(operations) === 1;
    const first = firstCallOf(experiment, outcome);
    if (first === null) return null;
    const { call, answer, isAlone } = first;
    const key = JSON.stringify([call.operation, call.instance, call.variant, isAlone]);
    const [usual, changes] = [this.#usual.get(key), mainChangesOf(outcome)];
    // Another call may undo the changes, and those of background work may come after the wait.
    const showsChanges = operations.length === 1 && experiment.settleMs === call.settleMs;
    const works = answer.ok && (!showsChanges || (usual ?? []).every((kind) => changes.includes(kind)));
    const isAsRecorded = call.instance + call.variant === 0 && this.#start?.before === call.operation && this.#start.without.length === 0;
    const shouldWork = usual === undefined ? !isAlone || (isAsRecorded && Object.keys(this.failures ?? {}).length === 0) : usual !== null;
    for (const operation of works && isFirst ? this.#suspects : []) this.#effortsAfter.set(operation, effort);
    if (works || !shouldWork || (isFirst && effort === 'restart')) {
      if (usual === undefined || usual === null || !works) this.#usual.set(key, answer.ok ? (showsChanges ? changes : []) : null);
      this.#suspects = [];
      return null;
    }
    if (served.length === 2) this.#suspects = served[0] ?? [];
    return isFirst && effort === 'rebuild' ? 'restart' : 'rebuild';
  }
}
