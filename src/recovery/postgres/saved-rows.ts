/** Turns the spooled changes of a database into its two files: all rows as JSON, and SQL for those without a conflict. */
import { createReadStream } from 'node:fs';
import type { FileWriter } from '../saved-files.ts';
import type { Tally } from '../tally.ts';
import type { Change, Comparison } from './change.ts';
import type { ChangeKind } from './classify.ts';
import { inConflict } from './dependencies.ts';
import { statementOf, switchingTriggers } from './reapply-sql.ts';
import type { Row } from './session.ts';
import { labelOf, type Table } from './tables.ts';

/** A deletion or an update may free a unique value that an insert takes. */
const ORDER: readonly ChangeKind[] = ['deleted', 'updated', 'inserted', 'undecided'];

/** `readline` would also end a line at separators that JSON leaves as they are. */
export async function* changesIn(path: string, kind: ChangeKind | null): AsyncGenerator<readonly Change[]> {
  let rest: string[] = [];
  for await (const chunk of createReadStream(path, { encoding: 'utf8', highWaterMark: 1 << 16 })) {
    rest.push(chunk as string);
    if (!(chunk as string).includes('\n')) continue;
    const lines = rest.join('').split('\n');
    rest = [lines.pop() as string];
    yield lines.filter((line) => line.startsWith(kind ?? '')).map((line) => JSON.parse(line.slice(line.indexOf(' '))) as Change);
  }
}

const named = ({ columns }: Table, values: Row | null): object | null =>
  values && Object.fromEntries(columns.map(({ name }, i) => [name, values[i]]));

function keyText(table: Table, values: Row | null): string {
  const shown = table.columns.flatMap(({ name }, i) =>
    table.key === null || table.key.includes(name) ? [`${name} = ${values?.[i]}`] : [],
  );
  const unique = new Set(table.unique.flatMap(({ parts }) => parts.map(({ column }) => column)));
  const more = table.columns.flatMap(({ name }, i) =>
    unique.has(name) && table.key?.includes(name) === false ? [`${name} = ${values?.[i]}`] : [],
  );
  return [...shown, ...more].join(', ');
}

/** Nothing is applied to a table whose changes are not all known, nor to one that refers to it. */
export async function blockAround(comparison: Comparison, spool: string, incomplete: ReadonlySet<Table>): Promise<void> {
  if (incomplete.size === 0) return;
  const oids = new Set([...incomplete].flatMap(({ within }) => within));
  for await (const changes of changesIn(spool, null))
    for (const { table: oid, identity } of changes) {
      const table = comparison.loser.tables.get(oid) as Table;
      if (incomplete.has(table) || table.foreignKeys.some(({ parent }) => oids.has(parent)))
        comparison.dependencies.assert(inConflict(identity));
    }
}

export interface RowFiles {
  readonly database: string;
  readonly spool: string;
  readonly rows: FileWriter;
  readonly sql: FileWriter;
  readonly tally: Tally;
}

export interface RowCounts {
  changes: number;
  /** Those in the SQL file. */
  applicable: number;
  /** Those among them whose transaction also made a change that is in conflict. */
  partial: number;
}

export async function writeRows(comparison: Comparison, { database, spool, rows, sql, tally }: RowFiles): Promise<RowCounts> {
  const holds = comparison.dependencies.settle();
  const conflictOf = ({ conflict, identity }: Change): string | null =>
    conflict ?? (holds(inConflict(identity)) ? 'it depends on a row that is in conflict, or that the winner lacks' : null);
  const [split, changed, kinds] = [new Set<number | null>(), new Set<Table>(), new Set<ChangeKind>()];
  for await (const changes of changesIn(spool, null))
    for (const change of changes) {
      kinds.add(change.kind);
      if (conflictOf(change) === null) changed.add(comparison.winner.tables.get(change.table) as Table);
      else if (change.transaction !== null) split.add(change.transaction);
    }
  sql.write(switchingTriggers(changed, 'off'));
  const counts: RowCounts = { changes: 0, applicable: 0, partial: 0 };
  for (const kind of ORDER.filter((one) => kinds.has(one)))
    for await (const changes of changesIn(spool, kind)) {
      comparison.progress(`writing the changes of ${database}: ${counts.changes.toLocaleString('en')}`);
      for (const change of changes) {
        const table = comparison.loser.tables.get(change.table) as Table;
        const [number, conflict, { transaction }] = [++counts.changes, conflictOf(change), change];
        const [row, winner] = [named(table, change.row), named(table, change.winnerRow)];
        rows.write(
          `${JSON.stringify({ number, schema: table.schema, table: table.name, change: kind, conflict, transaction, row, winner })}\n`,
        );
        tally.count(`${database}: ${labelOf(table)}`, kind, conflict, () => keyText(table, change.row ?? change.winnerRow));
        if (conflict !== null) continue;
        if (split.has(transaction)) sql.write(`-- PARTIAL: transaction ${transaction} also made a change that is in conflict\n`);
        sql.write(statementOf(table, change, number));
        counts.applicable++;
        counts.partial += Number(split.has(transaction));
      }
    }
  sql.write(switchingTriggers(changed, 'on'));
  return counts;
}
