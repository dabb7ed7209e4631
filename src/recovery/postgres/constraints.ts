/** Finds the changes that the winner's constraints would not allow. The winner evaluates its own indexes and operators, and only reads. */
import type { Change, Comparison } from './change.ts';
import { inConflict } from './dependencies.ts';
import type { Row } from './session.ts';
import { quoted, recordText } from './sql-text.ts';
import {
  columnsOf,
  type ForeignKey,
  hasNewRules,
  identityOf,
  labelOf,
  sourceOf,
  sqlNameOf,
  type Table,
  type Uniqueness,
} from './tables.ts';

/** The rows of `$1` under the alias `c`, numbered from 1 by `lightcone_n`. */
const candidates = (table: Table): string =>
  `unnest($1::${sqlNameOf(table)}[]) WITH ORDINALITY AS c(${[...table.columns.map(({ name }) => quoted(name)), 'lightcone_n'].join(', ')})`;

export const joinOf = ({ columns }: ForeignKey, child: string, parent: string): string =>
  columns.map((column) => `${parent}.${quoted(column.parent)} ${column.operator} ${child}.${quoted(column.own)}`).join(' AND ');

const differs = ({ columns }: Table, { row, winnerRow }: Change, name: string): boolean =>
  columns.some((column, i) => column.name === name && row?.[i] !== winnerRow?.[i]);

function holdersQuery(table: Table, { parts, predicate, areNullsEqual }: Uniqueness): string {
  const matches = parts.map(({ expression, operator }, i) => {
    const equal = `(${expression}) ${operator} k.lightcone_${i}`;
    return areNullsEqual ? `(${equal} OR (${expression}) IS NULL AND k.lightcone_${i} IS NULL)` : equal;
  });
  const keys = parts.map(({ expression }, i) => `${expression} AS lightcone_${i}`);
  return `SELECT k.lightcone_n, holder.* FROM (SELECT lightcone_n, ${identityOf(table, 'c', `'${table.oid}'`)} AS lightcone_id, ${keys.join(', ')}
      FROM ${candidates(table)} WHERE ${predicate}) k,
    LATERAL (SELECT w.xmin, ${identityOf(table, 'w')}, ${columnsOf(table, 'w')} FROM ${sourceOf(table)} w
      WHERE ${predicate} AND ${matches.join(' AND ')} AND ${identityOf(table, 'w')} <> k.lightcone_id LIMIT 100) holder`;
}

/** Runs a query on the changes. Each result is the number of a change, and the `xmin` and identity of a winner's row in its way. */
async function* inTheWay(
  { winner, loser, histories }: Comparison,
  query: string,
  changes: readonly Change[],
  side: 'row' | 'winnerRow',
): AsyncGenerator<readonly [change: Change, isNew: boolean, identity: string, values: Row]> {
  if (changes.length === 0) return;
  const records = changes.map((change) => recordText(change[side] ?? []));
  for await (const rows of winner.session.batches(query, [records])) {
    await histories?.winner.complete(
      rows.map(([, xmin]) => Number(xmin)),
      loser.session,
    );
    for (const [n, xmin, identity, ...values] of rows)
      yield [changes[Number(n) - 1] as Change, histories?.winner.has(Number(xmin)) ?? true, identity as string, values];
  }
}

/** A holder that the winner has not touched was deleted or changed by the loser, so an insert only depends on that change. */
async function checkUniqueness(comparison: Comparison, table: Table, changes: readonly Change[]): Promise<void> {
  for (const index of table.unique) {
    const columns = index.parts.map(({ column }) => column);
    // An update that keeps the winner's own values of a plain index collides with nothing.
    const mayCollide = (change: Change): boolean =>
      change.kind !== 'updated' || index.predicate !== 'true' || columns.some((name) => name === null || differs(table, change, name));
    const open = changes.filter((change) => change.conflict === null && change.row !== null && mayCollide(change));
    for await (const [change, isNew, holder, values] of inTheWay(comparison, holdersQuery(table, index), open, 'row')) {
      if (isNew || change.kind === 'updated') {
        change.conflict = isNew
          ? `another row of the winner has this value of ${index.name}`
          : `it takes over another row's value of ${index.name}, which needs a certain order`;
        change.winnerRow = values;
      } else comparison.dependencies.implies(inConflict(holder), inConflict(change.identity));
    }
  }
}

/** Whether a change takes away the values by which rows refer to the winner's row. */
function takesAway(table: Table, { columns }: ForeignKey, change: Change): boolean {
  const { conflict, kind } = change;
  return conflict === null && (kind === 'deleted' || (kind === 'updated' && columns.some(({ parent }) => differs(table, change, parent))));
}

/** A child that the winner has not touched was deleted or changed by the loser, unless its foreign key is new. */
async function checkChildren(comparison: Comparison, table: Table, changes: readonly Change[]): Promise<void> {
  for (const child of comparison.winner.tables.values())
    for (const key of child.foreignKeys.filter(({ parent }) => !child.isPartitioned && table.within.includes(parent))) {
      const query = `SELECT c.lightcone_n, w.xmin, ${identityOf(child, 'w')}
        FROM ${candidates(table)} JOIN ${sourceOf(child)} w ON ${joinOf(key, 'w', 'c')}`;
      const isStricter = hasNewRules(child, comparison.loser.tables.get(child.oid));
      const taking = changes.filter((change) => takesAway(table, key, change));
      for await (const [change, isNew, identity] of inTheWay(comparison, query, taking, 'winnerRow')) {
        if (isNew || isStricter) change.conflict = `a new or changed row of the winner in ${labelOf(child)} refers to it`;
        else comparison.dependencies.implies(inConflict(identity), inConflict(change.identity));
      }
    }
}

/** Marks conflicts in `changes`, and records what each of the others depends on. `table` is the winner's. */
export async function checkConstraints(comparison: Comparison, table: Table, changes: readonly Change[]): Promise<void> {
  await checkUniqueness(comparison, table, changes);
  if (hasNewRules(table, comparison.loser.tables.get(table.oid)))
    for (const change of changes)
      if (change.row !== null) change.conflict ??= 'the winner has given the table a new constraint or partition';
  await checkChildren(comparison, table, changes);
  for (const { identity, conflict } of changes) if (conflict !== null) comparison.dependencies.assert(inConflict(identity));
}
