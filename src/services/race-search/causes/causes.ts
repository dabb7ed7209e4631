/**
 * The findings of a comparison, one for each cause. A cause is named after the operations that showed it first, and its names
 * with other operations are aliases. Two causes with the same name each get a suffix, so that a fix ends the name that it was made for.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import type { Timing } from '../../experiments/index.ts';
import type { Confirmation } from '../examiner.ts';
import { type ComparisonFinding, labelOfExperiment, nameOf, placeOf } from '../finding.ts';
import { harmOf } from '../harm/harm.ts';
import type { Objection } from '../judge.ts';
import type { Advice } from '../remedies/advice.ts';
import type { Conflict, Window } from './conflicts.ts';
import { findingOf } from './finding-of.ts';

/** More such lines would bury the finding. Its aliases are complete. */
const MOST_RELATED_LINES = 8;

interface Cause {
  readonly conflict: Conflict;
  readonly advice: Advice;
  /** Under its name without a suffix. */
  readonly finding: ComparisonFinding;
  readonly suffix: string;
  readonly windows: Window[];
  readonly damage: Set<string>;
  /** The summary under each other name. */
  readonly related: Map<string, string>;
}

export interface CauseRules {
  readonly timing: Timing;
  readonly only: string | undefined;
  isAccepted(name: string): boolean;
}

const heldOperationOf = ({ trial }: Objection): string | undefined => trial.experiment.calls[0]?.operation;
const isOfAnswers = ({ kind }: Objection): boolean => kind === 'answer' || kind === 'error';

/** Overlaps, interruptions and repetitions have different causes, even at the same statement. */
function familyOf({ trial: { experiment } }: Objection): string {
  const { schedule } = experiment;
  return schedule.kind === 'retry'
    ? schedule.fault === 'lag'
      ? 'lag'
      : 'retry'
    : schedule.kind === 'redelivery'
      ? 'redelivery'
      : 'overlap';
}

const sharesOpening = (a: Window, b: Window): boolean => a.opening.signature === b.opening.signature;
const sharesClosing = (a: Window, b: Window): boolean => a.closing.signature === b.closing.signature;

function explains(cause: Cause, { objection, windows, damage, isCertain }: Conflict): boolean {
  const first = cause.conflict.objection;
  // Wrong data is no detail of a wrong answer, but it may be that of a deadlock.
  const hasSameDamage = damage.some((name) => cause.damage.has(name));
  if (familyOf(first) !== familyOf(objection) || (isOfAnswers(first) && !isOfAnswers(objection) && !hasSameDamage)) return false;
  if (familyOf(first) === 'redelivery') return nameOf(first) === nameOf(objection);
  const isKnown = (window: Window): boolean => cause.windows.some((each) => sharesOpening(each, window) && sharesClosing(each, window));
  const isSamePair = labelOfExperiment(first.trial.experiment) === labelOfExperiment(objection.trial.experiment);
  const isRelated = isSamePair || heldOperationOf(first) === heldOperationOf(objection);
  if (!isRelated) return hasSameDamage && windows.length > 0 && (isCertain ? windows.some(isKnown) : windows.every(isKnown));
  if (isCertain) return hasSameDamage || windows.some(isKnown);
  const touches = (window: Window): boolean => cause.windows.some((each) => sharesOpening(each, window) || sharesClosing(each, window));
  // A request with many statements has many open windows, and another operation may have met any of them.
  const sharesWindow = isSamePair ? windows.some(touches) : windows.length > 0 && windows.every(touches);
  return hasSameDamage || nameOf(first) === nameOf(objection) || sharesWindow;
}

export class Causes {
  readonly #rules: CauseRules;
  readonly #causes: Cause[] = [];

  constructor(rules: CauseRules) {
    this.#rules = rules;
  }

  get findings(): readonly ComparisonFinding[] {
    return this.#causes.map((cause, index) => {
      const { finding, suffix, related } = cause;
      const longName = `${finding.name}:${suffix}`;
      const isShared = this.#causes.some((other) => other !== cause && other.finding.name === finding.name);
      const needsSuffix = isShared || this.#rules.only?.startsWith(`${finding.name}:`) === true;
      const others = [...related].filter(([name]) => !this.#causes.some((other) => other.finding.name === name));
      const lines = others.slice(0, MOST_RELATED_LINES).map(([name, harm]) => `The same cause gives ${name} (${harm}).`);
      if (others.length > lines.length) lines.push(`It has ${others.length - lines.length} more names.`);
      return {
        ...finding,
        name: needsSuffix ? longName : finding.name,
        aliases: [needsSuffix ? finding.name : longName, ...others.map(([name]) => name)],
        details: [...finding.details, ...lines],
        namesOfOtherPairs: [...cause.advice.related.values()].map(nameOf).filter((name) => !this.#rules.isAccepted(name)),
        cause: cause.advice.cause,
        remedies: cause.advice.remedies,
        causeId: `cause ${index}`,
      };
    });
  }

  /** In the order of `findings`. */
  get advice(): readonly Advice[] {
    return this.#causes.map(({ advice }) => advice);
  }

  /** A name that the user accepts or asks for keeps its meaning: other damage is no alias of it, and it is no alias of other damage. */
  #mayJoin({ conflict: first, finding, suffix }: Cause, { objection, damage }: Conflict): boolean {
    const { only, isAccepted } = this.#rules;
    const name = nameOf(objection);
    const isAskedFor = (each: string): boolean => `${only}:`.startsWith(`${each}:`);
    if (name !== finding.name && isAskedFor(name)) return false;
    const hasSameHarm =
      isOfAnswers(first.objection) === isOfAnswers(objection) &&
      (isOfAnswers(objection) ? damage.every((each) => first.damage.includes(each)) : placeOf(first.objection) === placeOf(objection));
    return hasSameHarm || isAccepted(name) === (isAccepted(finding.name) || isAccepted(`${finding.name}:${suffix}`));
  }

  #causeOf(conflict: Conflict): Cause | undefined {
    const causes = this.#causes.filter((cause) => explains(cause, conflict) && this.#mayJoin(cause, conflict));
    return causes.find(({ finding }) => finding.name === nameOf(conflict.objection)) ?? causes[0];
  }

  knows(conflict: Conflict): boolean {
    return this.#causeOf(conflict) !== undefined;
  }

  /** Adds the conflict to its cause. False if that is not known yet. */
  join(conflict: Conflict): boolean {
    const cause = this.#causeOf(conflict);
    if (cause === undefined) return false;
    const { objection, windows, damage, isCertain } = conflict;
    const name = nameOf(objection);
    if (name !== cause.finding.name && !cause.related.has(name)) cause.related.set(name, harmOf(objection));
    const [label, ownLabel] = [objection, cause.conflict.objection].map(({ trial }) => labelOfExperiment(trial.experiment));
    if (label !== ownLabel) getOrCreate(cause.advice.related, label as string, () => objection);
    if (isCertain) cause.windows.push(...windows);
    if (isCertain && name === cause.finding.name) for (const each of damage) cause.damage.add(each);
    return true;
  }

  /** `notes` follow the details. */
  add(advice: Advice, confirmation: Confirmation, notes: readonly string[]): void {
    const { conflict } = advice;
    if (this.join(conflict)) return;
    const finding = findingOf({ ...confirmation, objection: conflict.objection }, this.#rules.timing, notes);
    const namesakes = this.#causes.filter((cause) => cause.finding.name === finding.name && cause.conflict.suffix === conflict.suffix);
    const suffix = namesakes.length === 0 ? conflict.suffix : `${conflict.suffix}-${namesakes.length + 1}`;
    this.#causes.push({
      conflict,
      advice,
      finding,
      suffix,
      windows: [...conflict.windows],
      damage: new Set(conflict.damage),
      related: new Map(),
    });
  }
}
