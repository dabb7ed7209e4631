/**
 * The findings of a comparison, one for each cause. A cause is named after the conflict that showed it first, and keeps that name.
 * Its broader and narrower names, and those of its other conflicts, are aliases.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { namesOf, releasedNamesOf, resemblingNamesOf, unambiguousNamesOf } from '../causes/cause-names.ts';
import { blamedStepsOf } from '../causes/cause-words.ts';
import type { Conflict } from '../causes/conflicts.ts';
import { areEqual, explains, haveSameRead, isOfAnswers } from '../causes/same-cause.ts';
import type { Suspect } from '../causes/suspects.ts';
import type { Confirmation } from '../judge/examiner.ts';
import { type ComparisonFinding, type Impact, impacts, labelOfExperiment, nameOf, placeOf, withoutFocus } from '../judge/finding.ts';
import type { Objection } from '../judge/judge.ts';
import type { Advice } from '../remedies/advice.ts';
import { harmOf } from '../report/harm/harm.ts';
import type { Survey } from '../survey/survey.ts';
import { matchesPattern } from '../terms/name-words.ts';
import { findingOf } from './finding-of.ts';
import { impactOf } from './impact.ts';

/** More such lines would bury the finding. Its aliases are complete. */
const MOST_RELATED_LINES = 8;

interface Cause {
  readonly conflict: Conflict;
  readonly advice: Advice;
  finding: ComparisonFinding;
  readonly confirmation: Confirmation;
  /** While the cause is unconfirmed: the objections merged into it, the first for each name. */
  readonly followers: Map<string, Objection>;
  /** The name that release b0ce01f2 gave this cause if another cause damaged the same table. */
  readonly numberedName: string;
  /** The names of all conflicts of this cause. */
  readonly names: Set<string>;
  /** For each other group of operations with this cause, keyed by the group's label: the first conflict, the name and the damage. */
  readonly otherPairs: Map<string, KnownCause & { readonly name: string }>;
  readonly cycles: Suspect[];
  /** As in the evidence, which shares this array. */
  readonly sites: ServiceStep[];
  readonly damage: Set<string>;
  /** Its names with the harm of the `only` finding, if it may be that finding after a code change. */
  readonly resemblingNames: string[];
  /** Maps each other broad name of this cause to its headline and impact. */
  readonly related: Map<string, { readonly harm: string; readonly impact: Impact }>;
  readonly firstImpact: Impact;
  /** The worst impact among the cause's conflicts. */
  impact: Impact;
}

type KnownCause = Pick<Cause, 'conflict' | 'damage'>;

const allNamesOf = (conflict: Conflict): readonly string[] => [...namesOf(conflict), ...releasedNamesOf(conflict)];

export class Causes {
  readonly #survey: Survey;
  readonly #only: string;
  #causes: Cause[] = [];
  #count = 0;

  constructor(survey: Survey, only = '') {
    this.#survey = survey;
    this.#only = only;
  }

  get findings(): readonly ComparisonFinding[] {
    return this.#causes.map((cause) => {
      const { conflict, finding, advice, names, related } = cause;
      const others = [...related]
        .filter(([name]) => !this.#causes.some((other) => other.finding.name === name))
        .sort(([, a], [, b]) => impacts.indexOf(a.impact) - impacts.indexOf(b.impact));
      const ownRank = impacts.indexOf(cause.firstImpact);
      // An error is the symptom that users report, even if wrong data is worse.
      const isWorthNaming = (name: string, impact: Impact): boolean =>
        impacts.indexOf(impact) < ownRank || (name.startsWith('error:') && finding.kind !== 'error');
      const [otherName, worst] = others.find(([name, { impact }]) => isWorthNaming(name, impact)) ?? [];
      const lines = others.slice(0, MOST_RELATED_LINES).map(([name, { harm }]) => `The same cause gives ${name} (${harm}).`);
      if (others.length > lines.length) lines.push(`It has ${others.length - lines.length} more names.`);
      const ownNames = [finding.name, ...namesOf(conflict).filter((name) => name.length > finding.name.length)];
      const exactName = ownNames.find((name) => !this.#isTaken(name, cause)) ?? finding.name;
      const releasedName = this.#releasedNameOf(cause);
      return {
        ...finding,
        aliases: [...names].filter((name) => name !== finding.name && !this.#wasOfOtherCause(name, cause)),
        ...(exactName !== finding.name && { exactName }),
        ...(releasedName !== finding.name && { releasedName }),
        ...(this.#resemblesAsked(cause) && { resemblesAsked: true }),
        ...(worst !== undefined && { otherHarm: `${worst.harm} (${otherName})` }),
        impact: cause.impact,
        details: [...finding.details, ...lines],
        namesOfOtherPairs: Array.from(cause.otherPairs.values(), ({ name }) => name).filter(
          (name) => !this.#survey.knowledge.isAccepted(name),
        ),
        evidence: {
          ...finding.evidence,
          blamed: blamedStepsOf(advice.diagnosis),
          sites: cause.sites,
          ...(advice.diagnosis.calls && { blamedCalls: [...new Set(advice.diagnosis.calls)] }),
        },
        cause: advice.cause,
        remedies: advice.remedies,
      };
    });
  }

  /** A cause that is accepted for the same harm is known to differ from the `only` finding. Accepting other harm does not show that. */
  #resemblesAsked({ resemblingNames, names }: Cause): boolean {
    const { isAccepted } = this.#survey.knowledge;
    const accepted = isAccepted(this.#only) ? [] : [...names].filter(isAccepted);
    return resemblingNames.some((name) => !accepted.some((each) => `${each}:`.startsWith(`${name}:`)));
  }

  /** In earlier releases, `accept` with that name covered only the other cause. */
  #wasOfOtherCause(name: string, own: Cause): boolean {
    const hadName = ({ conflict }: Cause): boolean => nameOf(withoutFocus(conflict.objection)) === name;
    return name === nameOf(own.conflict.objection) && !hadName(own) && this.#causes.some(hadName);
  }

  #isTaken(name: string, own?: Cause): boolean {
    return this.#causes.some((other) => other !== own && other.names.has(name));
  }

  /** The name that keeps an existing code scanning alert open: the name from release 46d25837 if it is unique, or else from b0ce01f2. */
  #releasedNameOf(cause: Cause): string {
    const others = this.#causes.filter((other) => other !== cause).map(({ conflict }) => conflict.objection);
    const [name, oldName] = [cause.conflict.objection, withoutFocus(cause.conflict.objection)].map(nameOf) as [string, string];
    if (oldName !== name && !others.map(withoutFocus).map(nameOf).includes(oldName)) return oldName;
    return others.map(nameOf).includes(name) ? cause.numberedName : name;
  }

  /** In the order of `findings`. */
  get advice(): readonly Advice[] {
    return this.#causes.map(({ advice }) => advice);
  }

  /** A name that the user accepts or asks for keeps its meaning: other damage is no alias of it, and it is no alias of other damage. */
  #mayJoin({ conflict: first, names }: Cause, conflict: Conflict): boolean {
    const { objection, damage } = conflict;
    const { isAccepted } = this.#survey.knowledge;
    const [isCauseAccepted, isConflictAccepted] = [[...names].some(isAccepted), allNamesOf(conflict).some(isAccepted)];
    const hasSameRead = haveSameRead(this.#survey, first, conflict);
    const isHiddenByAccept = isCauseAccepted && !isConflictAccepted && !hasSameRead;
    const isAskedFor = namesOf(conflict).some((name) => matchesPattern(this.#only, name));
    if (isAskedFor && (nameOf(objection) !== nameOf(first.objection) || isHiddenByAccept)) return false;
    // An untraced conflict has no source line, so its hash cannot match `only`. Keep it separate: confirming it traces the line.
    if (!hasSameRead && !names.has(this.#only) && `${this.#only}:`.startsWith(`${namesOf(conflict)[2]}:`)) return false;
    if (isCauseAccepted === isConflictAccepted) return true;
    // A run may blame the wrong read. So within a pair and table, `accept` spreads neither to an open cause nor to another column.
    const hasOtherHarm = objection.kind === 'effects' && namesOf(conflict)[1] !== namesOf(first)[1];
    if (nameOf(objection) === nameOf(first.objection) && (isConflictAccepted || hasOtherHarm)) return false;
    if (isOfAnswers(first.objection) !== isOfAnswers(objection)) return isCauseAccepted && hasSameRead && isOfAnswers(objection);
    return isOfAnswers(objection)
      ? damage.every((each) => first.damage.includes(each))
      : placeOf(withoutFocus(first.objection)) === placeOf(withoutFocus(objection));
  }

  #causeOf(conflict: Conflict): Cause | undefined {
    // Later holds of a pair must be able to join a cause, even if a different pair showed that cause first.
    const label = labelOfExperiment(conflict.objection.trial.experiment);
    const fits = (known: KnownCause): boolean => explains(this.#survey, known.conflict, known.damage, conflict);
    const fitsInPair = (known: KnownCause | undefined): boolean => known?.conflict.cycle !== undefined && fits(known);
    const causes = this.#causes.filter((cause) => fits(cause) || fitsInPair(cause.otherPairs.get(label)));
    const possible = causes.filter((cause) => this.#mayJoin(cause, conflict));
    const withSameRead = possible.filter((cause) => haveSameRead(this.#survey, cause.conflict, conflict));
    const best = withSameRead.length > 0 ? withSameRead : possible;
    return best.find((cause) => nameOf(cause.conflict.objection) === nameOf(conflict.objection)) ?? best[0];
  }

  /** What the causes with an equal cycle have damaged. Undefined if there is no such cause. */
  damageOf(cycle: Suspect): readonly string[] | undefined {
    // The read counts must match: if an operation repeats the read before its write, only pausing it there shows which read is stale.
    const causes = this.#causes.filter(({ cycles }) =>
      cycles.some((known) => areEqual(known, cycle) && known.readCount === cycle.readCount),
    );
    return causes.length === 0 ? undefined : causes.flatMap(({ damage }) => [...damage]);
  }

  /** Whether these operations have shown a cause already. */
  hasPairOf({ trial }: Conflict['objection']): boolean {
    const label = labelOfExperiment(trial.experiment);
    return this.#causes.some(
      ({ conflict, advice }) => labelOfExperiment(conflict.objection.trial.experiment) === label || advice.related.has(label),
    );
  }

  knows(conflict: Conflict): boolean {
    return this.#causeOf(conflict) !== undefined;
  }

  /** Adds the conflict to its cause, and returns the name of that finding. Undefined if the cause is not known yet. */
  join(conflict: Conflict): string | undefined {
    const cause = this.#causeOf(conflict);
    if (cause === undefined) return undefined;
    const { objection, cycle, damage } = conflict;
    const name = nameOf(objection);
    const impact = impactOf(this.#survey, conflict);
    if (impacts.indexOf(impact) < impacts.indexOf(cause.impact)) cause.impact = impact;
    if (name !== nameOf(cause.conflict.objection)) getOrCreate(cause.related, name, () => ({ harm: harmOf(objection), impact }));
    const label = labelOfExperiment(objection.trial.experiment);
    if (label !== labelOfExperiment(cause.conflict.objection.trial.experiment)) {
      getOrCreate(cause.advice.related, label, () => objection);
      const create = () => ({ conflict, name: unambiguousNamesOf(this.#survey, conflict)[0] as string, damage: new Set<string>() });
      getOrCreate(cause.otherPairs, label, create);
    }
    if (cause.finding.isUnconfirmed) getOrCreate(cause.followers, name, () => objection);
    const site = cycle?.opening.from.step ?? objection.trial.outcome.hit?.step;
    if (site !== undefined) cause.sites.push(site);
    for (const each of allNamesOf(conflict)) cause.names.add(each);
    cause.resemblingNames.push(...resemblingNamesOf(conflict, this.#only));
    if (cycle !== undefined && !cause.cycles.some((known) => areEqual(known, cycle))) cause.cycles.push(cycle);
    for (const each of cycle === undefined ? [] : damage) for (const known of [cause, cause.otherPairs.get(label)]) known?.damage.add(each);
    return cause.finding.name;
  }

  /** Picks an unused name: the `only` name if it fits, or else the broadest. If all names are taken, appends a number. */
  #chooseName(conflict: Conflict): string {
    const free = unambiguousNamesOf(this.#survey, conflict).filter((name) => !this.#isTaken(name));
    return free.find((name) => name === this.#only) ?? free[0] ?? `${namesOf(conflict)[3]}-${this.#causes.length + 1}`;
  }

  /** Returns the name of the conflict's finding. `notes` follow the details. */
  add(advice: Advice, confirmation: Confirmation, notes: readonly string[]): string {
    const { conflict } = advice;
    const known = this.join(conflict);
    if (known !== undefined) return known;
    const [name, [, nameOfHarm]] = [this.#chooseName(conflict), namesOf(conflict)];
    const namesakes = this.#causes.filter((cause) => namesOf(cause.conflict)[1] === nameOfHarm).length;
    const numberedName = namesakes === 0 ? nameOfHarm : `${nameOfHarm}-${namesakes + 1}`;
    const finding = findingOf({ ...confirmation, objection: conflict.objection }, this.#survey.timing, notes);
    const impact = impactOf(this.#survey, conflict);
    this.#causes.push({
      conflict,
      advice,
      finding: { ...finding, name, causeId: `cause ${this.#count++}`, ...(confirmation.isUnconfirmed && { isUnconfirmed: true }) },
      confirmation,
      followers: new Map(),
      numberedName,
      names: new Set([name, ...allNamesOf(conflict), numberedName]),
      otherPairs: new Map(),
      cycles: conflict.cycle === undefined ? [] : [conflict.cycle],
      resemblingNames: [...resemblingNamesOf(conflict, this.#only)],
      sites: [],
      damage: new Set(conflict.damage),
      related: new Map(),
      firstImpact: impact,
      impact,
    });
    return name;
  }

  /** Confirms the causes of a suspicion. Without `repeats`, removes them and returns the objections merged into them. */
  settle(suspicion: Confirmation, repeats: Confirmation['repeats']): readonly Objection[] {
    const own = this.#causes.filter(({ confirmation }) => confirmation === suspicion);
    for (const cause of own) cause.finding = { ...cause.finding, isUnconfirmed: false, evidence: { ...cause.finding.evidence, repeats } };
    if (repeats !== undefined) return [];
    this.#causes = this.#causes.filter((cause) => !own.includes(cause));
    return own.flatMap(({ followers }) => [...followers.values()]);
  }
}
