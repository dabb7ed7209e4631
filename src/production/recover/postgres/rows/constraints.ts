/** Finds the changes that the winner's constraints would not allow. The winner evaluates its own indexes and operators, and only reads. */

import type { Row } from '../session.ts';
import { quoted, recordText } from '../sql-text.ts';
import { columnsOf, type ForeignKey, identityOf, labelOf, sourceOf, sqlNameOf, type Table, type Uniqueness } from '../tables.ts';
import { type Change, type Comparison, historyOf } from './change.ts';
import { scanned } from './table-history.ts';

/** The rows of `$1` under the alias `c`, numbered from 1 by `lightcone_n`. */
const candidates = (table: Table): string =>
  `unnest($1::${sqlNameOf(table)}[]) WITH ORDINALITY AS c(${[...table.columns.map(({ name }) => quoted(name)), 'lightcone_n'].join(', ')})`;

export const joinOf = ({ columns }: ForeignKey, child: string, parent: string): string =>
  columns
    .map((column) => `${parent}.${quoted(column.parent)} ${column.operator} ${child}.${quoted(column.own)}${column.collation}`)
    .join(' AND ');

const differs = ({ columns }: Table, { row, winnerRow }: Change, name: string): boolean =>
  columns.some((column, i) => column.name === name && row?.[i] !== winnerRow?.[i]);

/** The values of an index, as the columns `lightcone_0` and so on. */
export const indexValuesOf = ({ parts }: Uniqueness): string =>
  parts.map(({ expression }, i) => `${expression} AS lightcone_${i}`).join(', ');

/** Whether a row collides with the index values `k`. `left` gives that row's value of each part. */
export function collisionOf(
  { parts, areNullsEqual }: Uniqueness,
  left: (expression: string, i: number) => string = (text) => `(${text})`,
): string {
  const matches = parts.map(({ expression, operator }, i) => {
    const equal = `${left(expression, i)} ${operator} k.lightcone_${i}`;
    return areNullsEqual ? `(${equal} OR ${left(expression, i)} IS NULL AND k.lightcone_${i} IS NULL)` : equal;
  });
  return matches.join(' AND ');
}

const holdersQuery = (table: Table, index: Uniqueness): string => `SELECT k.lightcone_n, holder.*
  FROM (SELECT lightcone_n, ${indexValuesOf(index)} FROM ${candidates(table)} WHERE ${index.predicate}) k,
    LATERAL (SELECT w.ctid, w.xmin, ${identityOf(table, 'w')}, ${columnsOf(table, 'w')} FROM ${sourceOf(table)} w
      WHERE ${index.predicate} AND ${collisionOf(index)} LIMIT 100) holder`;

/** Runs a query on the changes. Each result is the number of a change, and the place, `xmin` and identity of a row of `table` in its way. */
async function* inTheWay(
  comparison: Comparison,
  table: Table,
  query: string,
  changes: readonly Change[],
  side: 'row' | 'winnerRow',
): AsyncGenerator<readonly [change: Change, isNew: boolean, identity: string, values: Row]> {
  if (changes.length === 0) return;
  const records = changes.map((change) => recordText(change[side] ?? []));
  const history = historyOf(comparison, table.oid);
  for await (const rows of comparison.winner.session.batches(query, [records]))
    for (const [n, ctid, xmin, identity, ...values] of rows) {
      const change = changes[Number(n) - 1] as Change;
      const isNew = history?.winner.writerOf(scanned('', ctid as string, xmin as string)) !== null;
      if (identity !== change.identity) yield [change, isNew, identity as string, values];
    }
}

/** A holder that the winner has not touched was deleted or changed by the loser, and that must come first. */
async function checkUniqueness(comparison: Comparison, table: Table, changes: readonly Change[]): Promise<void> {
  for (const index of table.unique) {
    const columns = index.parts.map(({ column }) => column);
    // An update that keeps the winner's own values of a plain index collides with nothing.
    const mayCollide = (change: Change): boolean =>
      change.kind !== 'updated' || index.predicate !== 'true' || columns.some((name) => name === null || differs(table, change, name));
    const open = changes.filter((change) => change.row !== null && mayCollide(change));
    for await (const [change, isNew, holder, values] of inTheWay(comparison, table, holdersQuery(table, index), open, 'row'))
      if (!isNew) comparison.graph.follows(change.identity, holder);
      else if (change.conflict === null) {
        change.conflict = `another row of the winner has this value of ${index.name}`;
        change.collidesWith = values;
      }
  }
}

/** Whether a change takes away the row that others refer to, or the values by which they do. */
const takesAway = (table: Table, key: ForeignKey, change: Change): boolean =>
  change.winnerRow !== null &&
  (change.replacesRow || change.row === null || key.columns.some(({ parent }) => differs(table, change, parent)));

/** A child that the winner has not touched was deleted or changed by the loser, and that must come first. */
async function checkChildren(comparison: Comparison, table: Table, changes: readonly Change[]): Promise<void> {
  for (const child of comparison.winner.tables.values())
    for (const key of child.foreignKeys.filter(({ parent }) => !child.isPartitioned && table.within.includes(parent))) {
      const query = `SELECT c.lightcone_n, w.ctid, w.xmin, ${identityOf(child, 'w')}
        FROM ${candidates(table)} JOIN ${sourceOf(child)} w ON ${joinOf(key, 'w', 'c')}`;
      const reason = `a new or changed row of the winner in ${labelOf(child)} refers to it`;
      const taking = changes.filter((change) => takesAway(table, key, change));
      for await (const [change, isNew, identity] of inTheWay(comparison, child, query, taking, 'winnerRow'))
        if (!isNew) comparison.graph.follows(change.identity, identity);
        else change.conflict ??= reason;
    }
}

/** Marks conflicts in `changes`, and records which other changes must come before each. `table` is the winner's. */
export async function checkConstraints(comparison: Comparison, table: Table, changes: readonly Change[]): Promise<void> {
  const open = changes.filter(({ conflict }) => conflict === null);
  await checkUniqueness(comparison, table, open);
  await checkChildren(comparison, table, open);
}
