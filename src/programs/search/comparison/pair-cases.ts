/** The experiments for one pair of operations: in several states, each is held at its steps while the other runs. */
import { type Call, type Experiment, type Outcome, STALL_MS, type Step } from '../../run/experiments/experiment.ts';
import { SQLITE } from '../../run/experiments/step-reader.ts';
import { conflicts, type DataUse, hiddenWrites, intersects, joinUses } from './data-use.ts';
import type { Trial } from './effects.ts';
import type { Outcomes } from './outcomes.ts';
import type { Work } from './runner.ts';
import { soloRun } from './serial-orders.ts';
import type { Action, Profile, Survey } from './survey.ts';

export interface CaseContext {
  readonly survey: Survey;
  readonly outcomes: Outcomes;
  /** The number of instances that clients ask. */
  readonly instances: number;
  /** The program's faults include long delays. */
  readonly mayStall: boolean;
  /** Runs and judges an experiment. Null: no more experiments are needed. */
  attempt(experiment: Experiment): Work<Outcome | null>;
}

/** What comes before the pair, and the variants of its two calls. */
interface Situation {
  readonly before: readonly Action[];
  readonly variants: readonly [number, number];
  /** It is tried even if both operations take the same steps as in an earlier situation. */
  readonly isEssential: boolean;
}

/** A step in a loop is held only in its first rounds. */
const MOST_OCCURRENCES = 3;
/** What a call gets in addition to its usual time before it counts as blocked. */
const SLACK_MS = 300;
/** With more operations, a third call is tried only where the second met a lock. */
const MOST_FOR_ALL_TRIPLES = 4;

export const prepare = ({ needs }: Profile, variant = 0): readonly Action[] => needs.map((operation) => ({ operation, variant }));

/** The readers that show whether a cache is stale after these operations. */
export function probesFor({ survey, outcomes, instances }: CaseContext, profiles: readonly Profile[]): readonly Call[] {
  const { writes } = joinUses(profiles.map(({ data }) => data));
  const readers = [...survey.profiles.values()].filter(({ isCached, data }) => isCached && intersects(data.reads, writes));
  return readers.flatMap(({ operation }) =>
    Array.from({ length: outcomes.statefulOperations.has(operation) ? instances : 1 }, (_, i) =>
      survey.callOf({ operation, variant: 0 }, 1, i),
    ),
  );
}

export const isEarlyOccurrence = ({ occurrence }: Step): boolean => occurrence < MOST_OCCURRENCES;

export class PairCases {
  readonly #context: CaseContext;
  readonly #first: Profile;
  readonly #second: Profile;
  #isOver = false;

  constructor(context: CaseContext, first: Profile, second: Profile) {
    this.#context = context;
    this.#first = first;
    this.#second = second;
  }

  #situations(): readonly Situation[] {
    const [first, second] = [this.#first, this.#second];
    const { survey } = this.#context;
    const merge = (...lists: readonly (readonly Action[])[]): readonly Action[] => [
      ...new Map(lists.flat().map((action) => [survey.callOf(action, 0).variant + action.operation, action])).values(),
    ];
    const base = merge(prepare(first), prepare(second));
    const situation = (before: readonly Action[], isEssential = false, variants: Situation['variants'] = [0, 0]): Situation => ({
      before,
      variants,
      isEssential,
    });
    const writers = [...survey.profiles.values()].filter((each) => !each.isReader || each.isCached);
    const predecessors = survey.isSmall ? writers : writers.filter((each) => each === first && each === second);
    const nearLimits = [...new Set([first, second])].flatMap(({ nearLimit }) =>
      nearLimit === null ? [] : situation([...base, ...nearLimit.repetitions], true, nearLimit.nextVariants),
    );
    const hasChoices = first.hasChoices || second.hasChoices;
    return [
      situation(base, true),
      ...(hasChoices ? [situation(merge(base, prepare(second, 1), prepare(first, 1)), true, second.hasChoices ? [0, 1] : [1, 0])] : []),
      ...nearLimits,
      ...[first, second].map((each) => situation(prepare(each))),
      ...predecessors.map((each) => situation([...merge(base, prepare(each)), { operation: each.operation, variant: 0 }])),
    ];
  }

  *run(): Work<void> {
    const { survey, instances } = this.#context;
    const [first, second] = [this.#first, this.#second];
    const probes = probesFor(this.#context, [first, second]);
    const shapes = new Set<string>();
    for (const [i, { before, variants, isEssential }] of this.#situations().entries()) {
      const on = (instance: number): Experiment => {
        const calls = [first, second].map(({ operation }, k) =>
          survey.callOf({ operation, variant: variants[k] ?? 0 }, k + 1, k * instance),
        );
        return survey.experimentOf(before, calls, probes);
      };
      const apart = on(instances > 1 ? 1 : 0);
      if (this.#isOver) return;
      const solos = yield* this.#solosOf(apart);
      const shape = solos
        .map(({ outcome }) => [outcome.answers[0]?.ok, ...survey.stepsOf(outcome).map((step) => step.signature + step.isEmpty)])
        .join('|');
      const isIdle = solos.every(({ outcome }) => outcome.answers[0]?.ok === false && outcome.changes.length === 0);
      if (isIdle || (shapes.has(shape) && !isEssential)) continue;
      shapes.add(shape);
      yield* this.#overlap(apart, solos, i === 0);
      if (instances === 1) continue;
      if (survey.isSmall && isEssential) yield* this.#overlap(on(0), yield* this.#solosOf(on(0)), i === 0);
      else if (i === 0 && first === second) yield* this.#together(on(0), solos);
    }
  }

  *#solosOf(group: Experiment): Work<readonly Trial[]> {
    const solos: Trial[] = [];
    for (const call of group.calls) {
      const experiment = soloRun(group, call);
      solos.push({ experiment, outcome: yield* this.#context.outcomes.of(experiment) });
    }
    return solos;
  }

  *#attempt(experiment: Experiment): Work<Outcome | null> {
    const outcome = this.#isOver ? null : yield* this.#context.attempt(experiment);
    this.#isOver = outcome === null;
    return outcome;
  }

  *#overlap(group: Experiment, solos: readonly Trial[], isFirstSituation: boolean): Work<void> {
    const [a, b] = group.calls as readonly [Call, Call];
    const [ofA, ofB] = solos as readonly [Trial, Trial];
    yield* this.#hold(group, ofA, ofB, this.#second, isFirstSituation);
    // The same operation may still behave otherwise under another `id`.
    const isSymmetric = a.operation === b.operation && ofA.outcome.answers[0]?.ok === ofB.outcome.answers[0]?.ok && a.variant === b.variant;
    if (!isSymmetric) yield* this.#hold({ ...group, calls: [b, a] }, ofB, ofA, this.#first, isFirstSituation);
    yield* this.#together(group, solos);
  }

  /** The steps after which another operation can come in between: one that conflicts with it has to follow. */
  #holdPoints(held: Outcome, other: DataUse, isSameInstance: boolean): readonly Step[] {
    const { survey } = this.#context;
    const steps = survey.stepsOf(held);
    const hidden = hiddenWrites(steps, held);
    const isRelevant = (step: Step): boolean =>
      conflicts({ reads: step.reads, writes: [...step.writes, ...(step.kind === 'read' ? [] : hidden)] }, other);
    // Memory, locks and views can connect steps in ways that their texts do not show. A small program can afford to try them all.
    const points = survey.isSmall ? steps.filter(({ kind }) => kind !== 'begin') : steps.filter(isRelevant);
    return (survey.isSmall && isSameInstance ? points : points.slice(0, -1)).filter(
      (step) => step.peer !== SQLITE && isEarlyOccurrence(step),
    );
  }

  /** The first call of `group` is held, and the second runs. */
  *#hold(group: Experiment, held: Trial, other: Trial, otherProfile: Profile, triesAllTriples: boolean): Work<void> {
    const { survey, mayStall } = this.#context;
    const [a, b] = group.calls as readonly [Call, Call];
    const otherUse = joinUses([otherProfile.data, survey.useOf(other.outcome)]);
    const forMs = SLACK_MS + Math.ceil(2 * (other.outcome.answers[0]?.durationMs ?? 0));
    const writers = [...survey.profiles.values()].filter(({ isReader }) => !isReader);
    for (const { signature, occurrence, isInTransaction } of this.#holdPoints(held.outcome, otherUse, a.instance === b.instance)) {
      const overlap = (calls: readonly Call[], leadMs = 0): Experiment => ({
        ...group,
        calls,
        settleMs: Math.max(...calls.map(({ settleMs }) => settleMs)),
        schedule: { kind: 'overlap', hold: { aim: { signature, occurrence }, forMs: leadMs + (calls.length - 1) * forMs }, leadMs },
      });
      const outcome = yield* this.#attempt(overlap([a, b]));
      if (outcome === null) return;
      const isRefused = other.outcome.answers[0]?.ok === true && outcome.answers.some(({ id, ok }) => id === b.id && !ok);
      const meetsLock = outcome.wasBlocked || isRefused;
      if (meetsLock && mayStall && !isInTransaction) yield* this.#attempt(overlap([a, b], STALL_MS));
      const triesAll =
        triesAllTriples &&
        survey.profiles.size <= MOST_FOR_ALL_TRIPLES &&
        !otherProfile.isReader &&
        a.instance + b.instance >= Math.min(1, this.#context.instances - 1);
      const thirds = triesAll
        ? writers
        : meetsLock && !isInTransaction && (survey.isSmall || a.operation === b.operation)
          ? [otherProfile]
          : [];
      for (const { operation } of thirds)
        yield* this.#attempt(overlap([a, b, survey.callOf({ operation, variant: b.variant }, 3, b.instance)]));
    }
  }

  /** When the second call may begin, for work that cannot be held: that of SQLite and of timers. */
  #offsetsUs({ outcome }: Trial): readonly number[] {
    const steps = this.#context.survey.stepsOf(outcome).filter(({ isBackground }) => !isBackground);
    const times = [...new Set(steps.flatMap(({ peer, atUs }) => (peer === SQLITE ? atUs : [])))];
    const waitedUs = 1000 * ((outcome.answers[0]?.durationMs ?? 0) - 3);
    return [
      ...times
        .slice(1, -1)
        .slice(0, MOST_OCCURRENCES)
        .map((atUs) => atUs - (times[0] as number) + 1),
      ...(steps.length === 0 && waitedUs > 0 ? [Math.floor(waitedUs / 2)] : []),
    ];
  }

  *#together(group: Experiment, solos: readonly Trial[]): Work<void> {
    const { survey } = this.#context;
    const [a, b] = group.calls as readonly [Call, Call];
    const isSame = a.operation === b.operation;
    const hasHoldableSteps = solos.every(({ outcome }) => outcome.steps.length > 0 && outcome.steps.every(({ peer }) => peer !== SQLITE));
    if (hasHoldableSteps && !isSame && !survey.isSmall) return;
    const counts = solos.map(({ outcome }) => Math.max(1, outcome.answers[0]?.requests.length ?? 1));
    for (let request = 0; request < Math.max(...counts); request++) {
      const [ofA = 0, ofB = 0] = counts.map((count) => Math.min(request, count - 1));
      const together = (calls: readonly Call[], leading: readonly number[], offsetUs = 0): Experiment => ({
        ...group,
        calls,
        schedule: { kind: 'together', offsetUs, leading },
      });
      for (const offsetUs of [0, ...this.#offsetsUs(solos[0] as Trial)]) yield* this.#attempt(together([a, b], [ofA, ofB], offsetUs));
      if (!isSame && !hasHoldableSteps)
        for (const offsetUs of [0, ...this.#offsetsUs(solos[1] as Trial)]) yield* this.#attempt(together([b, a], [ofB, ofA], offsetUs));
      if (isSame && !this.#first.isReader && survey.isSmall) yield* this.#attempt(together([a, b, { ...a, id: 3 }], [ofA, ofB, ofA]));
    }
  }
}
