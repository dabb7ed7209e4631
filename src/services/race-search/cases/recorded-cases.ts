/** The starting states of experiments with recorded operations, and whether those operations still replay. */
import { isObject } from '../../../base/core/index.ts';
import { type RecordedOperation, type RecordedOperations, type StartingState, stateBefore, type Work } from '../../experiments/index.ts';
import type { Effects, Trial } from '../effects/effects.ts';
import { type Fact, factsOfChanges } from '../effects/facts.ts';
import { isSession } from '../excuses/leftovers.ts';
import { Excuses } from '../excuses/table.ts';
import { labelOf } from '../finding.ts';
import { serialRun } from '../serial-orders.ts';
import type { Profile } from '../survey/survey.ts';
import { type CaseContext, mergeActions, needsOf } from './context.ts';

const NEVER_OVERLAPPED =
  'some requests never overlapped, because only the first instance accepts them, and that serves one at a time: give it more workers';

const keyOf = (operations: readonly string[]): string => labelOf([...new Set(operations)]);

/** The state from which each operation starts alone, and each pair together. Without a recording there are none. */
export class Starts {
  readonly recorded: RecordedOperations | undefined;
  readonly #names: readonly string[];
  readonly #last: Set<string>;
  readonly #chosen = new Map<string, StartingState>();

  constructor(recorded?: RecordedOperations) {
    this.recorded = recorded;
    this.#names = recorded?.operations.map(({ name }) => name) ?? [];
    this.#last = new Set(recorded?.operations.flatMap(({ name, isMinor }) => (isMinor === true ? name : [])));
    for (const name of this.#names) this.choose([name], stateBefore(name));
  }

  isRecorded(operation: string): boolean {
    return this.#names.includes(operation);
  }

  /** Whether the operation is raced after the others: a login, a page view, or an operation whose experiments are slow. */
  comesLast(operation: string): boolean {
    return this.#last.has(operation);
  }

  postpone(operation: string): void {
    this.#last.add(operation);
  }

  choose(operations: readonly string[], start: StartingState): void {
    this.#chosen.set(keyOf(operations), start);
  }

  /** The state that was chosen for the group, or else the latest that any operation has alone. */
  of(prefix: readonly string[], group: readonly string[]): StartingState | undefined {
    if (this.recorded === undefined) return undefined;
    const rankOf = ({ before }: StartingState): number => (before === null ? this.#names.length : this.#names.indexOf(before));
    const own = [...prefix, ...group].flatMap((operation) => this.#chosen.get(keyOf([operation])) ?? []);
    return this.#chosen.get(keyOf(group)) ?? own.sort((a, b) => rankOf(b) - rankOf(a))[0];
  }

  /** For two operations of which at least one is recorded. */
  candidatesOf(first: string, second: string): readonly StartingState[] {
    const loser = this.recorded?.operations.find(({ name, winners }) => winners !== undefined && (name === first || name === second));
    const own = loser && this.of([], [loser.name]);
    if (own !== undefined) return own.without[0] === first || own.without[0] === second ? [own] : [];
    const [earlier = '', later] = this.#names.filter((name) => name === first || name === second);
    if (later !== undefined) return this.recorded?.startsOf(earlier, later) ?? [];
    return [stateBefore(earlier), ...(first === second || this.recorded?.end === undefined ? [] : [this.recorded.end])];
  }

  /** Null if the operation has done what it did when it was recorded. Otherwise a clause that begins with "it". */
  whyNotReplayed({ experiment, outcome }: Trial): string | null {
    const { operations = [], ambientEffects = [] } = this.recorded ?? {};
    const operation: Partial<RecordedOperation> = operations.find(({ name }) => name === experiment.calls[0]?.operation) ?? {};
    const { ok = false, status = null, error = null, body = null } = outcome.answers[0] ?? {};
    const answer = isObject(body) && typeof body.refusal === 'string' ? body.refusal : ok ? 'a success' : `no answer (${error})`;
    if (!ok && !(operation.isRefusal === true && (status ?? 500) < 500)) return `it got ${answer}`;
    const isAmbient = ({ kind, place, expires }: Fact): boolean =>
      ambientEffects.some((effect) => effect.place === place && (expires && kind !== 'deleted' ? 'cache' : kind).startsWith(effect.kind));
    const hasEffect = outcome.outsideCalls.length > 0 || !factsOfChanges(outcome.changes, 0, new Excuses(() => false)).every(isAmbient);
    return hasEffect || operation.mustChangeData !== true ? null : `it got ${answer}, but changed no data`;
  }
}

/** Null unless periodic work hides all that the request has changed, apart from its session. Otherwise a clause that begins with "it". */
export function whyHidden(effects: Effects, trial: Trial): string | null {
  const places = factsOfChanges(trial.outcome.changes, 0, new Excuses()).flatMap((fact) => (isSession(fact) ? [] : fact.place));
  const hidden = effects.exclusions.idlePlaces.filter((place) => places.includes(place));
  return hidden.length > 0 && effects.factsOf(trial).every(isSession)
    ? `it changes only ${hidden.join(', ')}, which the services also write without any operation. Switch that periodic work off, or add the request to \`recording.skip\``
    : null;
}

interface Fit {
  /** For the second call. It is the first instance if only that has the logins or files of the replay. */
  readonly instance: number;
  /** False: one request works only after the other, as a booking after a cancellation. */
  readonly worksAlone: boolean;
}

/** How two operations work in the state that is chosen for them. Null: in no order. With `isRepeated`, the first has been sent before. */
function* findFit({ survey, outcomes, instances }: CaseContext, first: Profile, second: Profile, isRepeated: boolean): Work<Fit | null> {
  function* works(ids: readonly number[], instance: number, mustChangeData: boolean): Work<boolean> {
    const calls = [first, second].map(({ operation }, i) => survey.callOf({ operation, variant: 0 }, i + 1, i * instance));
    const group = survey.experimentOf(mergeActions(survey, needsOf(first), needsOf(second)), calls);
    const experiment = serialRun(
      ids.length === 1 ? survey.withoutJobs(group) : group,
      ids.map((id) => ({ id })),
    );
    const outcome = yield* outcomes.of(experiment);
    const isReplayed = ids.length === 1 && survey.starts.whyNotReplayed({ experiment, outcome }) === null;
    return isReplayed || (!mustChangeData && outcome.answers.every(({ ok }) => ok));
  }
  const choices = instances > 1 ? [1, 0] : [0];
  // A request that is sent a second time may change nothing, and still undo what the other request does meanwhile.
  const isFirstWorking = yield* works([1], 0, !isRepeated);
  for (const instance of isFirstWorking ? choices : []) if (yield* works([2], instance, true)) return { instance, worksAlone: true };
  for (const instance of first === second ? [] : choices)
    if (yield* works(isFirstWorking ? [1, 2] : [2, 1], instance, false)) return { instance, worksAlone: false };
  return null;
}

/** A pair with a recorded operation is tried in its possible states, up to the first in which each request works alone. */
export function* inRecordedStates(
  context: CaseContext,
  first: Profile,
  second: Profile,
  cases: (context: CaseContext) => Work<void>,
): Work<void> {
  const { starts } = context.survey;
  const candidates = starts.candidatesOf(first.operation, second.operation);
  let isCompared = false;
  for (const start of candidates) {
    starts.choose([first.operation, second.operation], start);
    const fit = yield* findFit(context, first, second, start === candidates.at(-1) && first !== second);
    if (fit === null) continue;
    const isConfined = fit.instance === 0 && context.instances > 1;
    if (isConfined) context.addPairLimit('one-instance');
    yield* cases(isConfined ? { ...context, instances: 1 } : context);
    if (isConfined && context.servesInTurn()) context.addGap(NEVER_OVERLAPPED);
    if (fit.worksAlone || context.isOver()) return;
    isCompared = true;
  }
  if (first === second)
    context.addGap(
      `${first.operation} replayed once, but not a second time from the same data: look for a value that expires or works only once, or skip it`,
    );
  else if (!isCompared) context.addPairLimit('no-state');
}
