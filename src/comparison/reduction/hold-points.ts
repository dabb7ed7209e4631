/** The steps of an operation after which it is worth letting another one run. */
import type { Change } from '../../contents/index.ts';
import { type Outcome, type RowFilter, type ServiceStep, SQLITE } from '../../experiments/index.ts';
import { isEarlyOccurrence } from '../cases/context.ts';
import { conflicts, type DataUse, hiddenWrites, intersects, joinUses, nameOfChange } from '../cases/data-use.ts';
import { leavesOf } from '../effects/values.ts';
import type { Survey } from '../survey/survey.ts';

/** An ORM may send a hundred statements for one request. */
const MOST_POINTS = { small: 16, large: 4 };
const PLAIN_VALUE = /^[\w@.-]+$/;
const SHORTEST_GENERATED = 6;

/** A call as it runs alone. */
interface Solo {
  readonly steps: readonly ServiceStep[];
  readonly changes: readonly Change[];
  /** Values that its prefix has stored. They may be others in another run. */
  readonly generated: ReadonlySet<string>;
}

function soloOf(survey: Survey, outcome: Outcome): Solo {
  const stored = outcome.prefixChanges.flatMap(({ after }) => [...leavesOf(after, '').values()].flat());
  return {
    steps: survey.stepsOf(outcome),
    changes: outcome.changes,
    generated: new Set(stored.filter(({ length }) => length >= SHORTEST_GENERATED)),
  };
}

/** False only if the filter certainly selects the row neither before nor after its change. */
function maySelect({ name, equalities }: RowFilter, generated: Solo['generated'], change: Change): boolean {
  const mayEqual = (value: string, stored: unknown): boolean => {
    const isComparable = (typeof stored === 'string' || typeof stored === 'number') && PLAIN_VALUE.test(value) && !generated.has(value);
    return (
      !isComparable ||
      String(stored).toLowerCase().startsWith(value.toLowerCase()) ||
      Number(stored) === Number(value) ||
      /^(t|f|true|false)$/.test(value)
    );
  };
  const rows = [change.before, change.after].flatMap((row) => (row === null ? [] : [row]));
  return (
    intersects([name], [nameOfChange(change)]) &&
    rows.some((row) => Object.entries(equalities).every(([column, values]) => values.some((value) => mayEqual(value, row[column]))))
  );
}

/** Whether a step that shares a table with the other call may also share a row. */
function mayShareRows(step: ServiceStep, own: Solo, other: Solo): boolean {
  const hasOnlyFilters = ({ reads, writes, filters }: ServiceStep): boolean =>
    [...reads, ...writes].every((name) => filters.some((filter) => filter.name === name));
  if (!hasOnlyFilters(step)) return true;
  if (step.filters.some((filter) => other.changes.some((change) => maySelect(filter, own.generated, change)))) return true;
  const written = own.changes.filter((change) => intersects([nameOfChange(change)], step.writes));
  return other.steps.some((each) =>
    hasOnlyFilters(each)
      ? each.filters.some((filter) => written.some((change) => maySelect(filter, other.generated, change)))
      : each.kind !== 'commit' && intersects(step.writes, each.reads),
  );
}

function conflictingSteps(survey: Survey, held: Outcome, other: Outcome, otherUse: DataUse): readonly ServiceStep[] {
  const [own, others] = [soloOf(survey, held), soloOf(survey, other)];
  const hidden = hiddenWrites(own.steps, held);
  const use = joinUses([otherUse, survey.useOf(other)]);
  // A call that is refused when it runs alone may take other steps in the middle of the held one.
  const knowsRows = hidden.length === 0 && other.answers.every(({ ok }) => ok);
  const steps = own.steps.filter(
    (step) =>
      conflicts({ reads: step.reads, writes: [...step.writes, ...(step.kind === 'read' ? [] : hidden)] }, use) &&
      (!knowsRows || mayShareRows(step, own, others)),
  );
  return steps.some(({ kind }) => kind !== 'commit') ? steps : [];
}

/** First the reads that a write follows, since its decision may rest on them; then the first step, and the writes that others can see. */
function mostPromising(points: readonly ServiceStep[], steps: readonly ServiceStep[], most: number): readonly ServiceStep[] {
  const rankOf = (step: ServiceStep): number => {
    const isWrite = step.writes.length > 0;
    if (!isWrite && (steps[steps.indexOf(step) + 1]?.writes.length ?? 0) > 0) return 0;
    return step === points[0] ? 1 : isWrite && !step.isInTransaction ? 2 : 3;
  };
  const ranked = points.toSorted((a, b) => rankOf(a) - rankOf(b));
  const chosen = new Set([ranked[0], points[0], ...ranked]);
  return [...chosen].slice(0, most).flatMap((step) => step ?? []);
}

/**
 * The reads on which a later write may rest: those that find nothing, and the last before each write or lock. In a real product, sessions
 * and logs would take all the places among the most promising steps. The latest come first.
 */
function checksAmong(points: readonly ServiceStep[], steps: readonly ServiceStep[]): readonly ServiceStep[] {
  const lastWrite = steps.findLastIndex(({ writes }) => writes.length > 0);
  const isCheck = (step: ServiceStep, i: number): boolean =>
    i < lastWrite && step.kind === 'read' && (step.isEmpty || steps[i + 1]?.kind !== 'read') && points.includes(step);
  return steps.filter(isCheck).reverse().slice(0, MOST_POINTS.small);
}

const locksIn = (steps: readonly ServiceStep[]): readonly ServiceStep[] =>
  steps.filter(({ kind, writes, isInTransaction, peer }) => isInTransaction && peer !== SQLITE && (kind === 'lock' || writes.length > 0));

/** The first of several locks that the other call takes too. If it takes them in the opposite order, a hold there gives a deadlock. */
function firstOfSharedLocks(steps: readonly ServiceStep[], other: Outcome): readonly ServiceStep[] {
  const { reads: tables } = joinUses(locksIn(other.steps));
  const shared = locksIn(steps).filter(({ reads }) => intersects(reads, tables));
  return shared.length > 1 ? shared.slice(0, 1).filter(isEarlyOccurrence) : [];
}

/**
 * `held` and `other` are the runs that the two calls have alone. Memory and locks can connect steps in ways that their texts
 * do not show, so a small program tries all steps. A large one tries those that conflict with the other call and have such a step after them.
 */
export function holdPoints(
  survey: Survey,
  held: Outcome,
  other: Outcome,
  otherUse: DataUse,
  isSameInstance: boolean,
): readonly ServiceStep[] {
  // Real instances share no memory, and their experiments are costly.
  const triesAll = survey.isSmall && (isSameInstance || survey.knowledge.isRealTime !== true);
  const steps = triesAll ? survey.stepsOf(held).filter(({ kind }) => kind !== 'begin') : conflictingSteps(survey, held, other, otherUse);
  const points = (survey.isSmall && isSameInstance ? steps : steps.slice(0, -1)).filter(
    (step) => step.peer !== SQLITE && isEarlyOccurrence(step),
  );
  const chosen = mostPromising(points, steps, survey.isSmall ? MOST_POINTS.small : MOST_POINTS.large);
  const checks = survey.knowledge.isRealTime === true || survey.starts.recorded !== undefined ? checksAmong(points, steps) : [];
  // A lock may change no row, so it is also looked for among the steps that seem to share none.
  return [...new Set([...chosen, ...checks, ...[steps, survey.stepsOf(held)].flatMap((each) => firstOfSharedLocks(each, other))])];
}

/**
 * In real time, where experiments are costly: the later steps of `held` at which a hold would give the same as that in `overlap`. There a
 * lock has stopped the other calls before their first step, and the lock lasts until the end of the transaction.
 */
export function equivalentHolds(survey: Survey, held: Outcome, step: ServiceStep, overlap: Outcome): readonly ServiceStep[] {
  const { hit, wasBlocked, steps } = overlap;
  const next =
    steps[steps.findIndex(({ signature, occurrence }) => signature === hit?.step.signature && occurrence === hit.step.occurrence) + 1];
  const wasAlone = hit !== null && next?.node === hit.step.node && steps.some(({ node }) => node !== next.node);
  if (survey.knowledge.isRealTime !== true || !wasBlocked || !wasAlone || !step.isInTransaction) return [];
  const later = held.steps.slice(held.steps.indexOf(step) + 1);
  const end = later.findIndex(({ peer, isInTransaction }) => peer === step.peer && !isInTransaction);
  return later.slice(0, Math.max(0, end));
}
