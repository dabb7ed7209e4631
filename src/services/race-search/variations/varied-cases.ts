/**
 * The experiments that an ordinary recording lacks. They are made only for a read that decides on a write, and that no finding blames.
 *
 * - An operation with itself gets other amounts, a second user, other values, and a second item of its own.
 * - Two operations get their largest amounts, and the same item if they have named different items.
 */

import { groupBy } from '../../../base/core/index.ts';
import { type Candidate, type Decision, intersects, isLikely } from '../../dependencies/index.ts';
import type { Edit, Rival, Variation, Work } from '../../experiments/index.ts';
import { holdCandidates, type Pair } from '../cases/candidate-cases.ts';
import type { CaseContext } from '../cases/context.ts';
import { inRecordedStates } from '../cases/recorded-cases.ts';
import { labelOf } from '../finding.ts';
import { outlineOfStep } from '../remedies/statements.ts';
import { soloRun } from '../serial-orders.ts';
import { findLimits } from '../survey/limits.ts';
import { learnNoiseOf } from '../survey/profiling.ts';
import type { Action, Profile, Survey } from '../survey/survey.ts';
import { findAmounts } from './amounts.ts';
import { editsAround, editsOfDocument, fieldsOf, isInCondition, nearbyEdits, swappingEdits } from './other-values.ts';
import { ownSenderOf, rivalsFrom, rivalsWithOwnItems, strangersOf } from './rivals.ts';
import { asRecorded, decisionsOf, groupOf, isCounted, varied, works } from './trials.ts';

/** `apart`: both calls work, but they do not meet at the read. */
type Meeting = 'refused' | 'apart' | 'met';

const MOST_VALUE_SETS = 3;

const isOfOneRow = ({ step }: Decision['read']): boolean =>
  (step.rowCount ?? 1) <= 1 && !outlineOfStep(step).isAggregate && !/<>|!=|\bexists\b/i.test(step.sql ?? '');

/** Overlaps two calls at the reads of these decisions, or without them at all likely candidates and opposite locks. */
function* overlap(
  context: CaseContext,
  [first, second]: readonly [Action, Action],
  decisions?: readonly Decision[],
  { holdsBoth = false, before = [] as readonly Action[] } = {},
): Work<Meeting> {
  const { survey, instances } = context;
  if (context.isOver()) return 'apart';
  for (const { operation } of [first, second]) yield* learnNoiseOf(survey, operation);
  const group = groupOf(survey, [first, survey.inOwnSession(first.operation, second)], Math.min(1, instances - 1), before);
  // A second login may have ended the first.
  for (const call of group.calls.toReversed()) if (!works(survey, yield* survey.runUnlessKnown(soloRun(group, call)))) return 'refused';
  const isWanted = ({ read }: Decision): boolean => decisions?.some((each) => each.read.data === read.data) ?? true;
  let meeting: Meeting = 'apart';
  const choose = <T extends Candidate>(all: readonly T[]): readonly T[] =>
    all.filter((each) => (isLikely(each) && each.decisions.some(isWanted)) || (decisions === undefined && each.kind === 'lock-order'));
  const onTried = (): void => {
    meeting = 'met';
  };
  yield* holdCandidates(context, group, { inAllStates: false, choose, onTried, isSymmetric: !holdsBoth }, true);
  return meeting;
}

class OwnPair {
  readonly #context: CaseContext;
  readonly #survey: Survey;
  readonly #profile: Profile;
  readonly #label: string;
  readonly #decisions: readonly Decision[];

  constructor(context: CaseContext, profile: Profile) {
    this.#context = context;
    this.#survey = context.survey;
    this.#profile = profile;
    this.#label = labelOf([profile.operation, profile.operation]);
    this.#decisions = decisionsOf(context.survey, profile, profile);
  }

  get #unexplained(): readonly Decision[] {
    return this.#decisions.filter(({ read }) => !this.#context.isBlamed({ label: this.#label, read }));
  }

  /** Where two equal calls have both added their rows, nothing keeps callers apart. Only an amount or a limit can then be missing. */
  get #open(): readonly Decision[] {
    return this.#unexplained.filter(({ read }) => this.#survey.cycles.resultAt({ label: this.#label, read }) !== 'appended');
  }

  /** Where two calls have both changed the single row that they read, a second item would only keep them apart. */
  get #mayNeedTwoItems(): boolean {
    return this.#open.some(({ read }) => !isOfOneRow(read) || this.#survey.cycles.resultAt({ label: this.#label, read }) !== 'written');
  }

  #against(variation: Variation, decisions: readonly Decision[], holdsBoth = false): Work<Meeting> {
    return overlap(this.#context, [asRecorded(this.#profile), varied(this.#profile, variation)], decisions, { holdsBoth });
  }

  /** The rival that gets the furthest is kept for the amounts and the limits. */
  *#tryRival(rival: Rival): Work<boolean> {
    const [survey, label, { operation }] = [this.#survey, this.#label, this.#profile];
    const resultsOf = (): string => String(this.#decisions.map(({ read }) => survey.cycles.resultAt({ label, read })));
    const before = resultsOf();
    const meeting = yield* this.#against({ rival }, this.#open);
    if (meeting === 'met' && (survey.profileOf(operation).rival === undefined || resultsOf() !== before))
      survey.update(operation, { rival, nearLimit: undefined, unreachedLimit: undefined });
    return meeting !== 'refused';
  }

  *#tryRivals(): Work<void> {
    const [survey, profile, label] = [this.#survey, this.#profile, this.#label];
    const strangers = strangersOf(survey, profile);
    let hasStranger = false;
    for (const sender of strangers) {
      // A new user changes a count, as that of the owners, by joining.
      if (hasStranger && !this.#open.some(({ read }) => !isOfOneRow(read))) break;
      for (const rival of rivalsFrom(survey, profile, [sender])) {
        if (this.#open.length === 0 || !(yield* this.#tryRival(rival))) continue;
        hasStranger = true;
        break;
      }
    }
    for (const sender of new Set([...strangers.slice(0, 1), ownSenderOf(survey, profile)]))
      for (const rival of rivalsWithOwnItems(survey, profile, sender))
        if (this.#mayNeedTwoItems && (yield* this.#tryRival(rival))) hasStranger ||= strangers.includes(sender);
    if (hasStranger || survey.starts.optionsOf(profile.operation)?.hasLogin !== true) return;
    // A second user would read other rows.
    const isPersonal = ({ data, access: { where } }: Decision['read']): boolean =>
      Object.keys(where).some((column) => /user/i.test(column === 'id' ? data : column));
    for (const { read, isProtected } of this.#open.filter(
      ({ read, write }) => !read.access.writes && write.access.action !== 'delete' && !isPersonal(read),
    ))
      if (isProtected || survey.cycles.resultAt({ label, read }) === 'stopped') survey.cycles.name({ label, read }, 'one-user');
  }

  *#tryEdits(choices: readonly (readonly Edit[])[], decisions: readonly Decision[]): Work<boolean> {
    for (const edits of choices) if ((yield* this.#against({ edits }, decisions)) === 'met') return true;
    return false;
  }

  *#tryValues(): Work<void> {
    const [survey, profile] = [this.#survey, this.#profile];
    const alike = groupBy(this.#open, (decision) => JSON.stringify(editsAround(survey, profile, decision)));
    for (const decisions of [...alike.values()].slice(0, MOST_VALUE_SETS))
      if (decisions.some((each) => this.#open.includes(each)))
        yield* this.#tryEdits(editsAround(survey, profile, decisions[0] as Decision), decisions);
    for (const decision of this.#decisions) {
      if (this.#open.includes(decision) && !decision.isProtected) yield* this.#tryEdits(nearbyEdits(survey, profile, decision), [decision]);
      const choices = this.#open.includes(decision) && !decision.isProtected ? editsOfDocument(survey, profile, decision) : null;
      if (choices !== null && !(yield* this.#tryEdits(choices, [decision])))
        survey.cycles.name({ label: this.#label, read: decision.read }, 'one-change');
    }
  }

  *#tryAmounts(): Work<void> {
    const profile = this.#profile;
    const { rival } = this.#survey.profileOf(profile.operation);
    if (!this.#unexplained.some(({ isProtected }) => !isProtected || rival !== undefined)) return;
    const { largest, other, isWhole } = yield* findAmounts(this.#survey, profile.operation);
    const both = isWhole ? other : largest;
    for (const sender of both === undefined ? [] : new Set([undefined, rival])) {
      const calls = [{ ...asRecorded(profile), variation: both }, varied(profile, { ...both, rival: sender })] as const;
      if (this.#unexplained.length > 0) yield* overlap(this.#context, calls, this.#unexplained);
    }
    if (other !== undefined && this.#open.length > 0) yield* this.#against({ ...other, rival }, this.#open, true);
  }

  /** The second round would leave this out after another finding of the pair, or behind a lock of the caller's own row. */
  *#tryLimit(): Work<void> {
    const [survey, { operation }] = [this.#survey, this.#profile];
    const mayHaveLimit = (each: Decision): boolean =>
      (!each.isProtected || survey.cycles.resultAt({ label: this.#label, read: each.read }) !== undefined) &&
      (each.isProtected || isCounted(survey, this.#profile, each));
    if (!this.#unexplained.some(mayHaveLimit) || this.#context.isOver()) return;
    yield* findLimits(survey, operation);
    const { repetitions: before, nextVariants: [first, second] = [0, 0] } = survey.profileOf(operation).nearLimit ?? {};
    const ofRival = survey.rivalOf(operation);
    for (const variant of before === undefined ? [] : new Set([second, second < ofRival ? second + ofRival : second]))
      if (this.#unexplained.length > 0)
        yield* overlap(
          this.#context,
          [
            { operation, variant: first },
            { operation, variant },
          ],
          this.#unexplained,
          { before },
        );
  }

  *run(): Work<void> {
    yield* this.#tryRivals();
    yield* this.#tryValues();
    yield* this.#tryAmounts();
    yield* this.#tryLimit();
  }
}

/** The edits by which `other` names the items that `held` has read, and the last of these reads. Null if there are none. */
function alignmentOf(
  survey: Survey,
  held: Profile,
  other: Profile,
): { readonly edits: readonly Edit[]; readonly read: Decision['read'] } | null {
  const { starts, profiles } = survey;
  const [own, kind] = [fieldsOf(survey, held), starts.optionsOf(other.operation)?.kind];
  const lastWrite = held.trace.uses.findLast(({ hasEffect }) => hasEffect)?.index ?? -1;
  const reads = held.trace.uses.filter(
    ({ access, index, data }) => access.action === 'read' && index < lastWrite && intersects([data], other.data.writes),
  );
  const links = own.flatMap((source) => {
    const target = fieldsOf(survey, other).find(({ subject }) => subject === source.subject);
    const read = reads.findLast(({ step }) => isInCondition(source, own, step));
    return target === undefined || read === undefined || target.value === source.value ? [] : { source, target, read };
  });
  const namesTheSame = (each: Profile): boolean =>
    starts.optionsOf(each.operation)?.kind === kind &&
    links.every(({ source, target }) => fieldsOf(survey, each).some(({ path, value }) => path === target.path && value === source.value));
  if (links[0] === undefined || [...profiles.values()].some(namesTheSame)) return null;
  const edits = links.map(
    ({ source, target }): Edit => ({ kind: 'copy', field: target.path, operation: held.operation, sourceField: source.path }),
  );
  return { edits, read: links[0].read };
}

function* alignedCases(context: CaseContext, first: Profile, second: Profile): Work<void> {
  const { survey } = context;
  const [toFirst, toSecond] = [alignmentOf(survey, first, second), alignmentOf(survey, second, first)];
  const [read, label] = [(toFirst ?? toSecond)?.read, labelOf([first.operation, second.operation])];
  if (read === undefined || context.isBlamed({ label, read })) return;
  const reversed = (edits: readonly Edit[], { operation }: Profile): readonly Edit[] =>
    edits.flatMap((edit) => (edit.kind === 'copy' ? { kind: 'copy', field: edit.sourceField, operation, sourceField: edit.field } : []));
  const ofSecond = toFirst?.edits ?? reversed(toSecond?.edits ?? [], first);
  for (const calls of [
    [asRecorded(first), varied(second, { edits: ofSecond })],
    [varied(first, { edits: toSecond?.edits ?? reversed(ofSecond, second) }), asRecorded(second)],
  ] as const)
    if ((yield* overlap(context, calls, undefined, { holdsBoth: true })) !== 'refused') return;
  survey.cycles.name({ label, read }, 'other-items');
}

/** For two different kinds of request. */
function* otherPairCases(outer: CaseContext, first: Profile, second: Profile): Work<void> {
  const { survey } = outer;
  const label = labelOf([first.operation, second.operation]);
  const decisions = [...decisionsOf(survey, first, second), ...decisionsOf(survey, second, first)].filter(
    ({ isProtected }) => !isProtected,
  );
  const open = decisions.filter(({ read }) => !outer.isBlamed({ label, read }));
  const largest: (Variation | undefined)[] = [];
  for (const { operation } of open.length > 0 ? [first, second] : []) largest.push((yield* findAmounts(survey, operation)).largest);
  if (!largest.some(Boolean) && (alignmentOf(survey, first, second) ?? alignmentOf(survey, second, first)) === null) return;
  yield* inRecordedStates({ ...outer, addPairLimit: () => undefined }, first, second, function* (context) {
    const calls = [first, second].map((each, i) => ({ ...asRecorded(each), variation: largest[i] })) as [Action, Action];
    if (largest.some(Boolean)) yield* overlap(context, calls, open, { holdsBoth: true });
    yield* alignedCases(context, first, second);
  });
}

export function* variedCases(context: CaseContext, pair: Pair): Work<void> {
  const { survey } = context;
  const [first, second] = pair.map((operation) => survey.profileOf(operation)) as [Profile, Profile];
  if (first !== second) return yield* otherPairCases(context, first, second);
  if (decisionsOf(survey, first, first).some(({ read }) => !context.isBlamed({ label: labelOf(pair), read })))
    yield* inRecordedStates(context, first, first, (inState) => new OwnPair(inState, first).run());
  const edits = swappingEdits(survey, first);
  if (edits.length > 0)
    yield* inRecordedStates(context, first, first, (inState) => overlap(inState, [asRecorded(first), varied(first, { edits })]));
}
