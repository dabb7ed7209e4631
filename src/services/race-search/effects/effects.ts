/** Compares the effects of two experiments, with all that has been learnt about the program. */

import type { Answer, Experiment } from '../../experiments/index.ts';
import { faultOf, isFenced, queueingWithoutCommit, type Trial } from '../../faults/index.ts';
import { embeddedRunOf, hasKeys } from '../../stores/index.ts';
import { Excuses } from '../terms/excuse-table.ts';
import { withoutCounters, withoutRowIds } from './counters.ts';
import { Comparer, type Difference, isEmpty, keeping, type Line, type Owners, overwritingTokens, type Side } from './difference.ts';
import { Exclusions } from './exclusions.ts';
import { type Fact, factsOfChanges, factsOfProbes, factsOfReplay, factsOfWaitingJobs, plainFact } from './facts.ts';
import { type Circumstances, excusedLines, hasSkippedRow, withoutBookkeeping, withoutNames } from './leftovers.ts';
import { Noise } from './noise.ts';
import { factsOfCalls, factsOfStubs, hasOtherInputs, idsOfStubs, randomFieldsOfStubs } from './outside-calls.ts';
import { expand, printValue } from './values.ts';

export type { Trial };

/** A longer hold may end a lease or run into a timeout. */
export const SHORTEST_STALL_MS = 1000;

export const operationOf = ({ calls }: Experiment, { id }: Answer): string => calls.find((call) => call.id === id)?.operation ?? '';

export const answerOf = ({ outcome }: Trial, id: number): Answer | undefined => outcome.answers.findLast((answer) => answer.id === id);

/** How two runs are compared. */
export interface Terms {
  readonly owners?: Owners | undefined;
  /** What the calls store when each runs alone and succeeds. */
  readonly successes?: readonly Fact[];
  /** Default: all of them. */
  readonly excuses?: Excuses;
}

export function circumstancesOf({ experiment, outcome }: Trial): Omit<Circumstances, 'successes' | 'caches' | 'pageTables' | 'excuses'> {
  const { calls, start, schedule } = experiment;
  const { effect, losesNoAnswer = outcome.stall === 'resumed' } = faultOf(experiment) ?? {};
  return {
    isDisturbed:
      'fault' in schedule || 'job' in schedule || (calls.length > 1 && outcome.heldMs > SHORTEST_STALL_MS) || outcome.crashes.length > 0,
    // The job of a request that was rolled back should not have run at all.
    losesNoAnswer: losesNoAnswer || queueingWithoutCommit(outcome) !== undefined,
    hasTwoHolders: outcome.stall === 'resumed' && calls.length > 1,
    isFenced: isFenced(outcome),
    isRetried: outcome.answers.length > calls.length,
    isRedelivered: effect === 'repeats',
    isRecorded: start !== undefined || schedule.kind === 'replay',
    hasLaterReads: start !== undefined && experiment.probes.length > 0,
    hasRefusal: outcome.answers.some(({ ok }) => !ok),
  };
}

export class Effects {
  readonly noise: Noise;
  readonly exclusions: Exclusions;
  /** The keys that reading operations fill, by their patterns. */
  readonly caches = new Set<string>();
  /** The tables to which several kinds of recorded page view add rows. */
  readonly pageTables = new Set<string>();
  /** The names of the jobs that a worker has started. For any other job, the queueing itself counts as an effect. */
  readonly startedJobs = new Set<string>();
  readonly #randomStubFields = new Set<string>();
  readonly #instanceNames: readonly string[];

  /** `ignore` is that of the definition. */
  constructor(ignore: readonly string[], instanceNames: readonly string[], setupDateMs: number) {
    this.noise = new Noise(setupDateMs);
    this.exclusions = new Exclusions(ignore);
    this.#instanceNames = instanceNames;
  }

  /** What the group has stored and sent. */
  factsOf({ experiment, outcome }: Pick<Trial, 'outcome'> & Partial<Trial>, isDisturbed = false, excuses = new Excuses()): readonly Fact[] {
    const stored = [...factsOfChanges(outcome.changes, outcome.durationMs, excuses), ...factsOfWaitingJobs(outcome, this.startedJobs)];
    const isPeriodic = experiment !== undefined && faultOf(experiment)?.effect === 'waits';
    return this.exclusions.apply([...stored, ...factsOfCalls(outcome, isDisturbed, excuses)], excuses, outcome.steps, isPeriodic);
  }

  /** Whether the group has had effects, and `ignore` or idle work leaves all of them out. */
  hasOnlyExcludedEffects(trial: Trial): boolean {
    const { outcome } = trial;
    const all = [...factsOfChanges(outcome.changes, outcome.durationMs, new Excuses()), ...factsOfCalls(outcome, false, new Excuses())];
    return all.length > 0 && this.factsOf(trial).length === 0;
  }

  #answerFacts({ experiment }: Trial, answers: readonly Answer[]): readonly Fact[] {
    return this.exclusions.apply(
      answers.map((answer) => plainFact('read', 'answer', operationOf(experiment, answer), { body: expand(answer.body) })),
    );
  }

  #side({ outcome }: Trial, facts: readonly Fact[], excuses = new Excuses()): Side {
    const { startMs, durationMs, prefixChanges } = outcome;
    const names = new Set([...this.#instanceNames, ...idsOfStubs(outcome, this.#randomStubFields)]);
    return {
      facts: withoutNames(facts, names, excuses),
      earlier: factsOfChanges(prefixChanges, durationMs, new Excuses()),
      startMs,
      durationMs,
    };
  }

  #allFacts(trial: Trial): readonly Fact[] {
    const { experiment, outcome } = trial;
    const rest = [...factsOfProbes(experiment, outcome), ...factsOfStubs(outcome), ...this.#answerFacts(trial, outcome.answers)];
    return this.#side(trial, [...this.factsOf(trial), ...rest]).facts;
  }

  learnNoise(trial: Trial, twin: Trial): void {
    for (const field of randomFieldsOfStubs(trial.outcome, twin.outcome)) this.#randomStubFields.add(field);
    this.noise.learn(this.#allFacts(trial), this.#allFacts(twin));
  }

  /** Whether two runs of one experiment differ in more than ids, tokens and times. */
  differBeyondChance(a: Trial, b: Trial): boolean {
    for (const field of randomFieldsOfStubs(a.outcome, b.outcome)) this.#randomStubFields.add(field);
    // Within the second of its last change, a row keeps its time.
    const textOf = (row: unknown): string => this.noise.withoutTimes(JSON.stringify(row));
    const factsIn = (trial: Trial) =>
      this.#allFacts(trial).filter(({ kind, before, value }) => kind !== 'updated' || textOf(before) !== textOf(value));
    const [facts, others, noise] = [factsIn(a), factsIn(b), new Noise(this.noise.setupDateMs)];
    noise.learn(facts, others);
    const shapeOf = (trial: Trial, all: readonly Fact[]): string =>
      [trial.outcome.answers.map(({ status }) => status), all.map(({ value, scope }) => printValue(value, scope, () => '')).sort()].join();
    return noise.hasShortValues || shapeOf(a, facts) !== shapeOf(b, others);
  }

  /** `solos`: for each call of a group, the run that it has alone. */
  ownersOf(solos: readonly Trial[]): Owners {
    const tokens = solos.flatMap((solo) =>
      overwritingTokens(this.noise, this.factsOf(solo)).map(([token]) => [token, solo.experiment.calls[0]?.id ?? 0] as const),
    );
    const owners = new Map(tokens);
    for (const [token, id] of tokens) if (owners.get(token) !== id) owners.delete(token);
    return owners;
  }

  /** What `actual` has done otherwise than `expected`, without noise and what is excused. */
  differenceOf(actual: Trial, expected: Trial, { owners, successes = [], excuses = new Excuses() }: Terms = {}): Difference {
    const circumstances = { ...circumstancesOf(actual), successes, caches: this.caches, pageTables: this.pageTables, excuses };
    const hasSameCalls = actual.outcome.outsideCalls.length === expected.outcome.outsideCalls.length;
    // Calls that arrive together look like one write to `state`.
    const isComparable = ({ title }: Fact): boolean =>
      hasSameCalls && [actual, expected].every(({ outcome }) => title in outcome.stubState);
    const sideOf = (trial: Trial): Side => {
      const later = [
        ...factsOfProbes(trial.experiment, trial.outcome),
        ...factsOfReplay(trial.experiment, trial.outcome),
        ...factsOfStubs(trial.outcome).filter(isComparable),
      ];
      const facts = [...this.factsOf(trial, circumstances.isDisturbed, excuses), ...this.exclusions.apply(later)];
      return this.#side(trial, actual.outcome.steps.some(embeddedRunOf) ? facts : withoutRowIds(facts, excuses), excuses);
    };
    const [own, other] = [sideOf(actual), sideOf(expected)];
    const [facts, otherFacts] = withoutBookkeeping(...withoutCounters(own.facts, other.facts, excuses), circumstances);
    const comparer = new Comparer(this.noise, { ...own, facts }, { ...other, facts: otherFacts }, owners);
    const difference = comparer.ofValues();
    if (isEmpty(difference)) return comparer.ofLinks();
    // Any value may follow from another outside answer or another free row, so only the numbers of rows and calls can be compared.
    const shapeOf = (lines: readonly Line[]): string =>
      lines
        .map(({ fact }) => `${fact.kind} ${fact.scope}`)
        .sort()
        .join();
    const hasOtherValues = (): boolean =>
      (hasOtherInputs(actual.outcome, expected.outcome) && excuses.allows('other-input')) ||
      (circumstances.hasRefusal && hasSkippedRow(actual.outcome, difference) && excuses.allows('skipped-row'));
    if (shapeOf(difference.extra) === shapeOf(difference.missing) && hasOtherValues()) return { ...difference, extra: [], missing: [] };
    const excused = excusedLines(difference, circumstances);
    return keeping(difference, (line) => !excused.has(line));
  }

  /** Compares the bodies of the answers to one call. */
  differenceOfAnswers(actual: Trial, expected: Trial, id: number): Difference {
    const sideOf = (trial: Trial): Side =>
      this.#side(
        trial,
        this.#answerFacts(
          trial,
          trial.outcome.answers.filter((answer) => answer.id === id),
        ),
      );
    return new Comparer(this.noise, sideOf(actual), sideOf(expected)).ofValues();
  }
}

/** A call that has no effect, apart from filling a cache. */
export function isReader(effects: Effects, solo: Trial): boolean {
  const isSafe = solo.outcome.answers.every(({ requests }) => requests.every((request) => /^(GET|HEAD) /.test(request)));
  const facts = effects.factsOf(solo);
  const hasWritten = solo.outcome.steps.some(({ isBackground, writes }) => !isBackground && writes.length > 0);
  return isSafe
    ? facts.every(({ store, kind }) => hasKeys(store) && kind !== 'deleted')
    : facts.length === 0 && !hasWritten && solo.outcome.steps.length > 0;
}
