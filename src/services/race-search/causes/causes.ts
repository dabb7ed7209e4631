/**
 * The findings of a comparison, one for each cause. A cause is named after the operations that showed it first, and its names
 * with other operations are aliases. Two causes with the same name each get a suffix, so that a fix ends the name that it was made for.
 */

import { getOrCreate } from '../../../base/core/index.ts';
import { type Cycle, dataBeyondAppends, intersects, nameOfFact, type Use } from '../../dependencies/index.ts';
import type { ServiceStep, Timing } from '../../experiments/index.ts';
import type { Confirmation } from '../examiner.ts';
import { blamedPollOf } from '../excuses/server-errors.ts';
import { type ComparisonFinding, labelOfExperiment, nameOf, placeOf, withoutFocus } from '../finding.ts';
import { harmOf } from '../harm/harm.ts';
import type { Objection } from '../judge.ts';
import type { Advice } from '../remedies/advice.ts';
import { blamedStepsOf } from '../remedies/cause-words.ts';
import type { Conflict } from './conflicts.ts';
import { findingOf } from './finding-of.ts';
import { statementOf } from './suspects.ts';

/** More such lines would bury the finding. Its aliases are complete. */
const MOST_RELATED_LINES = 8;

interface Cause {
  readonly conflict: Conflict;
  readonly advice: Advice;
  /** Under its name without a suffix. */
  readonly finding: ComparisonFinding;
  readonly suffix: string;
  /** The names that its conflicts have without their cycles, as in earlier releases. */
  readonly releasedNames: Set<string>;
  readonly cycles: Cycle[];
  readonly damage: Set<string>;
  isOnlyInLog: boolean;
  /** The summary under each other name. */
  readonly related: Map<string, string>;
}

export interface CauseRules {
  readonly timing: Timing;
  readonly only: string | undefined;
  isAccepted(name: string): boolean;
  /** The steps that the operations were seen to take. */
  knownSteps(): readonly ServiceStep[];
}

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

/** Tells a conflict from another with the same operations and place. */
function suffixOf({ objection, damage }: Conflict): string {
  if (objection.kind === 'answer') return objection.kind;
  if (objection.kind === 'error') {
    const { kind } = objection.failure;
    return (kind === 'a deadlock' ? `deadlock ${damage[0]?.split(' ').at(-1)}` : kind.replace(/^a /, '')).replace(/\W+/g, '-');
  }
  const prefix = `${placeOf(objection)}.`;
  return (
    damage
      .find((name) => name.startsWith(prefix))
      ?.slice(prefix.length)
      .replace(/\W+/g, '-') ?? 'rows'
  );
}

function releasedNamesOf(conflict: Conflict): readonly string[] {
  const objection = withoutFocus(conflict.objection);
  return nameOf(objection) === nameOf(conflict.objection)
    ? []
    : [nameOf(objection), `${nameOf(objection)}:${suffixOf({ ...conflict, objection })}`];
}

const statementsOf = (...uses: readonly Use[]): string => uses.map(({ step }) => statementOf(step)).join('\n');

/** The same cycle, with the other call as the stale call. */
const areMirrored = (a: Cycle, { opening, closing }: Cycle): boolean =>
  statementsOf(a.opening.from, a.opening.to, a.closing.from, a.closing.to) ===
  statementsOf(closing.from, closing.to, opening.from, opening.to);

/** Any call may have come between the same read and write. */
const areEqual = (a: Cycle, b: Cycle): boolean =>
  statementsOf(a.opening.from, a.closing.to) === statementsOf(b.opening.from, b.closing.to) || areMirrored(a, b);

const staleOperationOf = ({ objection, cycle }: Conflict): string | undefined =>
  objection.trial.experiment.calls.find(({ id }) => cycle === undefined || String(id) === cycle.opening.from.call)?.operation;

function explains({ conflict: known, damage: knownDamage }: Cause, conflict: Conflict): boolean {
  const [first, { objection, cycle, interrupted, damage }] = [known.objection, conflict];
  // Wrong data is no detail of a wrong answer, but it may be that of a deadlock.
  const hasSameDamage = damage.some((name) => knownDamage.has(name));
  if (familyOf(first) !== familyOf(objection) || (isOfAnswers(first) && !isOfAnswers(objection) && !hasSameDamage)) return false;
  if (familyOf(first) === 'redelivery') return nameOf(first) === nameOf(objection);
  const isSamePair = labelOfExperiment(first.trial.experiment) === labelOfExperiment(objection.trial.experiment);
  const isSameOperation = staleOperationOf(known) === staleOperationOf(conflict);
  if (known.cycle !== undefined && cycle !== undefined) {
    const hasSameRead = isSameOperation && statementsOf(known.cycle.opening.from) === statementsOf(cycle.opening.from);
    // An ORM sends the same read and write from many places, so shared code also has the same statements between them.
    const isSameCode = areEqual(known.cycle, cycle) && known.cycle.window === cycle.window;
    const hasSameResult = isSamePair || hasSameDamage || cycle.closing.to.step.collision !== null;
    // Two requests that nothing keeps apart do the same damage at many holds, each with a slightly different cycle.
    const addsNothing = areMirrored(known.cycle, cycle) || damage.every((name) => knownDamage.has(name));
    return hasSameRead || (isSameCode && hasSameResult) || (isSamePair && addsNothing);
  }
  const hasSameStep = interrupted !== undefined && interrupted.signature === known.interrupted?.signature;
  const isDeadlock = damage.some((name) => /^(deadlock|locked) /.test(name));
  if (!isSamePair && !isSameOperation) return hasSameDamage && (hasSameStep || isDeadlock || blamedPollOf(objection) !== undefined);
  return hasSameDamage || hasSameStep || (!isDeadlock && cycle === undefined && nameOf(first) === nameOf(objection));
}

function isOnlyInLog({ objection, cycle }: Conflict, { knownSteps }: CauseRules): boolean {
  if (objection.kind !== 'effects' || cycle?.hasDamage !== false) return false;
  const { difference, trial } = objection;
  const used = dataBeyondAppends([...trial.outcome.steps, ...knownSteps()]);
  return [...difference.extra, ...difference.missing].every(
    ({ fact }) => fact.kind === 'inserted' && !intersects([nameOfFact(fact)], used),
  );
}

export class Causes {
  readonly #rules: CauseRules;
  readonly #causes: Cause[] = [];

  constructor(rules: CauseRules) {
    this.#rules = rules;
  }

  get findings(): readonly ComparisonFinding[] {
    const causes = this.#causes.map((cause) => this.#withFreeName(cause));
    return causes.map((cause, index) => {
      const { conflict, finding, suffix, related, releasedNames } = cause;
      const longName = `${finding.name}:${suffix}`;
      const isShared = causes.some((other) => other !== cause && other.finding.name === finding.name);
      const needsSuffix = isShared || this.#rules.only?.startsWith(`${finding.name}:`) === true;
      const others = [...related].filter(([name]) => !causes.some((other) => other.finding.name === name));
      const [released] = releasedNamesOf(conflict);
      const isTaken = causes.some((other) => other !== cause && nameOf(withoutFocus(other.conflict.objection)) === released);
      const lines = others.slice(0, MOST_RELATED_LINES).map(([name, harm]) => `The same cause gives ${name} (${harm}).`);
      if (others.length > lines.length) lines.push(`It has ${others.length - lines.length} more names.`);
      return {
        ...finding,
        name: needsSuffix ? longName : finding.name,
        aliases: [...new Set([needsSuffix ? finding.name : longName, ...others.map(([name]) => name), ...releasedNames])],
        ...(released !== undefined && !isTaken && { releasedName: released }),
        ...(cause.isOnlyInLog && { isOnlyInLog: true }),
        details: [...finding.details, ...lines],
        namesOfOtherPairs: [...cause.advice.related.values()].map(nameOf).filter((name) => !this.#rules.isAccepted(name)),
        evidence: { ...finding.evidence, blamed: blamedStepsOf(cause.advice.diagnosis) },
        cause: cause.advice.cause,
        remedies: cause.advice.remedies,
        causeId: `cause ${index}`,
      };
    });
  }

  /** A name that another cause had in earlier releases stays that cause's name. `accept` would otherwise take both. */
  #withFreeName(cause: Cause): Cause {
    const { conflict, finding, releasedNames } = cause;
    const [name] = releasedNamesOf(conflict);
    if (name === undefined || !this.#causes.some((other) => nameOf(withoutFocus(other.conflict.objection)) === finding.name)) return cause;
    return { ...cause, finding: { ...finding, name }, releasedNames: new Set([...releasedNames].filter((each) => each !== name)) };
  }

  /** In the order of `findings`. */
  get advice(): readonly Advice[] {
    return this.#causes.map(({ advice }) => advice);
  }

  /** A name that the user accepts or asks for keeps its meaning: other damage is no alias of it, and it is no alias of other damage. */
  #mayJoin({ conflict: first, finding, suffix, releasedNames }: Cause, conflict: Conflict): boolean {
    const { objection, damage } = conflict;
    const { only, isAccepted } = this.#rules;
    const name = nameOf(objection);
    const isAskedFor = (each: string): boolean => `${only}:`.startsWith(`${each}:`);
    if (name !== finding.name && isAskedFor(name)) return false;
    const hasSameHarm =
      isOfAnswers(first.objection) === isOfAnswers(objection) &&
      (isOfAnswers(objection)
        ? damage.every((each) => first.damage.includes(each))
        : placeOf(withoutFocus(first.objection)) === placeOf(withoutFocus(objection)));
    return (
      hasSameHarm ||
      [name, ...releasedNamesOf(conflict)].some(isAccepted) ===
        [finding.name, `${finding.name}:${suffix}`, ...releasedNames].some(isAccepted)
    );
  }

  #causeOf(conflict: Conflict): Cause | undefined {
    const causes = this.#causes.filter((cause) => explains(cause, conflict) && this.#mayJoin(cause, conflict));
    return causes.find(({ finding }) => finding.name === nameOf(conflict.objection)) ?? causes[0];
  }

  /** What the causes with an equal cycle have damaged. Undefined if there is no such cause. */
  damageOf(cycle: Cycle): readonly string[] | undefined {
    const causes = this.#causes.filter(({ cycles }) => cycles.some((known) => areEqual(known, cycle)));
    return causes.length === 0 ? undefined : causes.flatMap(({ damage }) => [...damage]);
  }

  /** Whether these operations have shown a cause already. */
  hasPairOf({ trial }: Objection): boolean {
    const label = labelOfExperiment(trial.experiment);
    return this.#causes.some(
      ({ conflict, advice }) => labelOfExperiment(conflict.objection.trial.experiment) === label || advice.related.has(label),
    );
  }

  knows(conflict: Conflict): boolean {
    return this.#causeOf(conflict) !== undefined;
  }

  /** Adds the conflict to its cause. False if that is not known yet. */
  join(conflict: Conflict): boolean {
    const cause = this.#causeOf(conflict);
    if (cause === undefined) return false;
    const { objection, cycle, damage } = conflict;
    const name = nameOf(objection);
    if (name !== cause.finding.name && !cause.related.has(name)) cause.related.set(name, harmOf(objection));
    const [label, ownLabel] = [objection, cause.conflict.objection].map(({ trial }) => labelOfExperiment(trial.experiment));
    if (label !== ownLabel) getOrCreate(cause.advice.related, label as string, () => objection);
    for (const each of releasedNamesOf(conflict)) if (each !== cause.finding.name) cause.releasedNames.add(each);
    cause.isOnlyInLog &&= isOnlyInLog(conflict, this.#rules);
    if (cycle === undefined) return true;
    if (!cause.cycles.some((known) => areEqual(known, cycle))) cause.cycles.push(cycle);
    for (const each of damage) cause.damage.add(each);
    return true;
  }

  /** `notes` follow the details. */
  add(advice: Advice, confirmation: Confirmation, notes: readonly string[]): void {
    const { conflict } = advice;
    if (this.join(conflict)) return;
    const finding = findingOf({ ...confirmation, objection: conflict.objection }, this.#rules.timing, notes);
    const namesakes = this.#causes.filter(
      (cause) => cause.finding.name === finding.name && suffixOf(cause.conflict) === suffixOf(conflict),
    );
    const suffix = namesakes.length === 0 ? suffixOf(conflict) : `${suffixOf(conflict)}-${namesakes.length + 1}`;
    this.#causes.push({
      conflict,
      advice,
      finding,
      suffix,
      releasedNames: new Set(releasedNamesOf(conflict)),
      cycles: conflict.cycle === undefined ? [] : [conflict.cycle],
      isOnlyInLog: isOnlyInLog(conflict, this.#rules),
      damage: new Set(conflict.damage),
      related: new Map(),
    });
  }
}
