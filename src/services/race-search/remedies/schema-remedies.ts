/** The remedies that are migrations: a unique or partial index for a duplicate row or number, and a constraint for an amount below zero. */
import { groupBy } from '../../../base/core/index.ts';
import { intersects, nameOfFact } from '../../dependencies/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { nameIn, nounOfStore, outlineOfStep, remediesOf, shapeOfStep } from '../../stores/index.ts';
import type { Condition, SqlName } from '../../wire/index.ts';
import type { Diagnosis } from '../causes/diagnosis.ts';
import type { Line } from '../effects/difference.ts';
import type { Fact } from '../effects/facts.ts';
import type { Candidate } from '../judge/remedy.ts';
import { columnWritesOf, filterValuesOf, isRead, overwrites } from '../terms/statements.ts';

/** Such a column has the same value in each check, even if an ORM sends that value as a parameter. This guess changes only the proposed index. */
const STATE_COLUMN = /(status|state|kind|type)$/i;
const REFERENCE = /(^|_)id$|[a-z]I[dD]$/;

const columnOf = (row: Fact['value'], { name }: SqlName): unknown =>
  name.split('.').reduce<unknown>((part, field) => Object(part)[field], row) ??
  Object.entries(row).find(([column]) => column.toLowerCase() === name.toLowerCase())?.[1];

/** Only of the table that the step names, since a view may hide a part of the condition. */
function rowsIn(lines: readonly Line[], step: ServiceStep): readonly Fact[] {
  const table = `${step.peer} ${outlineOfStep(step).table?.name ?? step.accesses[0]?.name}`.toLowerCase();
  return lines.flatMap(({ fact }) => (['inserted', 'updated'].includes(fact.kind) && intersects([nameOfFact(fact)], [table]) ? fact : []));
}

function hasDuplicates(rows: readonly Fact[], key: readonly Condition[]): boolean {
  const valuesOf = ({ value }: Fact): readonly unknown[] => key.map(({ column }) => columnOf(value, column) ?? null);
  const complete = rows.filter((row) => !valuesOf(row).includes(null));
  return groupBy(complete, (row) => JSON.stringify(valuesOf(row)).toLowerCase()).size < complete.length;
}

/** Whether a condition names the row or is the same in each check. A mistake in either direction would give a wrong index that passes its trial. */
function roleOf({ column, operator, values, isLiteral }: Condition, row: Fact, requests: string): 'key' | 'constant' | 'unclear' {
  const stored = columnOf(row.value, column);
  // MongoDB would index each element, and not only the element that was checked.
  if (Array.isArray(stored)) return 'unclear';
  if (values.length === 0 || typeof stored === 'boolean') return 'constant';
  if (REFERENCE.test(column.name)) return operator === '=' ? 'key' : 'unclear';
  const isFromClient = values.some((value) => [`"${value}"`, `=${value}`, `/${value}`].some((text) => requests.includes(text)));
  if (isLiteral || STATE_COLUMN.test(column.name)) return isFromClient ? 'unclear' : 'constant';
  const mayBeFlag = (stored === 0 || stored === 1) && remediesOf(row.store).storesBooleansAsNumbers;
  return operator === '=' && !mayBeFlag ? 'key' : 'unclear';
}

/**
 * Whether the check may compare the number of rows with a limit that is 1 only in this test, as for the last seat of an event. It then
 * asks for all rows of one owner, or the call reads a 1 from the row of an owner.
 */
function mayEnforceLimit({ party }: Diagnosis, read: ServiceStep, key: readonly Condition[]): boolean {
  const { isAggregate, isExistenceCheck, conditions } = outlineOfStep(read);
  const isOfOwner = key.length === 1 && key.every(({ column }) => REFERENCE.test(column.name));
  const readsLimit = (step: ServiceStep): boolean => {
    const fields = step.accesses.flatMap(({ rows }) => rows.flatMap((row) => Object.entries(row)));
    const known = [...filterValuesOf(step), ...fields.map(([, value]) => value)];
    return (
      key.some(({ values }) => known.includes(values[0] ?? '')) && fields.some(([name, value]) => value === '1' && !REFERENCE.test(name))
    );
  };
  const ofOtherTables = party.path.filter((step) => isRead(step) && step.reads.some((name) => !read.reads.includes(name)));
  return !isExistenceCheck && ((isOfOwner && (isAggregate || conditions?.length === 1)) || ofOtherTables.some(readsLimit));
}

/** Whether a call that ran alone has found a row with the check, and has inserted another row with the same values all the same. */
export function insertsDespiteMatch({ kind, first }: Diagnosis, path: readonly ServiceStep[]): boolean {
  if (kind !== 'check-then-insert' || first === undefined || !isRead(first) || outlineOfStep(first).isAggregate) return false;
  return path.some((check, i) => {
    if (check.signature !== first.signature || shapeOfStep(check) !== shapeOfStep(first) || !check.rowCount) return false;
    const write = path.slice(i).find((step) => overwrites(step, check));
    const equalities = Object.entries(check.accesses[0]?.where ?? {});
    const rows = write?.isPlainInsert && equalities.length === outlineOfStep(check).conditions?.length ? write.accesses[0]?.rows : [];
    return rows?.some((row) => equalities.every(([column, values]) => values.includes(row[column] ?? '')));
  });
}

/** An index says the same as the service's check only if every part of that check is understood. A range of dates, for example, is not. */
export function uniqueIndex(diagnosis: Diagnosis): Candidate | null {
  const { objection, first: read, kind } = diagnosis;
  if (read === undefined || objection.kind !== 'effects') return null;
  const { conditions, greatestOf, isAggregate } = outlineOfStep(read);
  const number = kind === 'duplicate number' ? greatestOf : null;
  const checksAbsence = kind === 'check-then-insert' && (isAggregate ? greatestOf === null : !isRead(read) || !read.rowCount);
  const [rows, serialRows] = [rowsIn(objection.difference.actual, read), rowsIn(objection.difference.expected, read)];
  const [row] = rows;
  if (row === undefined || conditions === null || (number === null && !checksAbsence)) return null;
  const requests = objection.trial.outcome.answers.flatMap((answer) => answer.requests).join();
  const byRole = groupBy(conditions, (condition) => roleOf(condition, row, requests));
  const [scope = [], partial = []] = [byRole.get('key'), byRole.get('constant')];
  const key: readonly Condition[] = number === null ? scope : [...scope, { column: number, operator: '=', values: [], isLiteral: false }];
  if (checksAbsence && mayEnforceLimit(diagnosis, read, key)) return null;
  if (key.length === 0 || byRole.has('unclear') || !hasDuplicates(rows, key) || hasDuplicates(serialRows, key)) return null;
  const store = remediesOf(read.peer);
  const index = store.uniqueIndex?.({ read, place: row.place, key, partial, storedIn: (column) => columnOf(row.value, column) }) ?? null;
  const each = key.map(({ column }) => column.name).join(' and ');
  const noun = (partial.length === 0 ? '' : 'such ') + nounOfStore(read.peer);
  const advice = `If ${row.place} may have only one ${noun} for each ${each}, remove any duplicates and add a unique index.`;
  const hasText = key.some(({ column }) => !REFERENCE.test(column.name) && typeof columnOf(row.value, column) === 'string');
  const blanks = [...(hasText ? ['an empty text'] : []), ...(store.indexedBlanks ?? [])];
  const caveat = blanks.length === 0 ? undefined : `The index also allows ${blanks.join(' or ')} only once.`;
  const isPlain = partial.length === 0 && key.every(({ caseFunction }) => caseFunction === undefined);
  const means = { call: isPlain ? 'index' : 'migration' } as const;
  return index && { ...index, caveat, means, kind: partial.length === 0 ? 'unique-index' : 'partial-index', advice };
}

/** Only an update that the database computes goes below zero. A stale value that the service writes would pass the constraint. */
export function checkConstraint({ objection, harmful }: Diagnosis): Candidate | null {
  const { forbidNegative } = remediesOf(harmful?.peer);
  if (harmful === undefined || forbidNegative === undefined || objection.kind !== 'effects') return null;
  const { table } = outlineOfStep(harmful);
  const negativeIn = (lines: readonly Line[], column: SqlName): Fact | undefined =>
    rowsIn(lines, harmful).find(({ value }) => Number(columnOf(value, column)) < 0);
  for (const column of columnWritesOf(harmful).flatMap((write) => (write.isRelative ? nameIn(harmful, write.column) : []))) {
    const row = negativeIn(objection.difference.actual, column);
    if (table === null || row === undefined || negativeIn(objection.difference.expected, column) !== undefined) continue;
    const advice = `If ${row.place}.${column.name} must never be negative, add a constraint.`;
    return { kind: 'check-constraint', advice, means: { call: 'migration' }, ...forbidNegative(row.place, table, column) };
  }
  return null;
}
