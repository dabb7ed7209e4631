/** Compares one database on both sides, and spools the loser's changes to a file. What cannot be compared is a gap. */
import type { FileWriter } from '../saved-files.ts';
import { catalogChanges } from './catalog-changes.ts';
import type { Change, Comparison } from './change.ts';
import { UNDECIDED } from './classify.ts';
import { isRefusal } from './session.ts';
import { NotComparable, TableChanges } from './table-changes.ts';
import { haveSameShape, labelOf, type Table } from './tables.ts';

export interface Gaps {
  readonly texts: string[];
  /** The tables whose changes are not all known. */
  readonly tables: Set<Table>;
}

/** A line of the spool begins with the kind of its change, so that a pass can skip it unparsed. */
export const spooled = (change: Change): string => `${change.kind} ${JSON.stringify(change)}\n`;

/** Returns why `work` failed, if both sessions can go on after that. */
async function attempt({ loser, winner }: Comparison, work: () => Promise<void>): Promise<string | null> {
  const both = (statement: string): Promise<unknown> => Promise.all([loser, winner].map(({ session }) => session.rows(statement)));
  await both('SAVEPOINT part');
  try {
    await work();
    return null;
  } catch (error) {
    if (!isRefusal(error) && !(error instanceof NotComparable)) throw error;
    return error.message;
  } finally {
    // This also releases the locks, of which a server has only so many.
    await both('ROLLBACK TO part; RELEASE part').catch(() => undefined);
  }
}

async function spoolTable(comparison: Comparison, table: Table, spool: FileWriter): Promise<string | null> {
  const other = comparison.winner.tables.get(table.oid);
  const isShared = other !== undefined && haveSameShape(table, other);
  let obstacle = table.key === null ? 'the table has no key' : null;
  if (!isShared) obstacle = other === undefined ? 'the winner has no such table' : 'the table has another definition on the winner';
  if (table.isUnlogged) obstacle = 'the table is unlogged, so it was never replicated';
  let [count, undecided] = [0, 0];
  const failure = await attempt(comparison, async () => {
    for await (const changes of new TableChanges(comparison, table, isShared && !table.isUnlogged ? other : null, obstacle).read()) {
      count += changes.length;
      undecided += changes.filter(({ conflict }) => conflict === UNDECIDED.conflict).length;
      spool.write(changes.map(spooled).join(''));
    }
  });
  if (failure !== null || table.isUnlogged) return failure;
  if (!isShared || (obstacle !== null && count > 0)) return obstacle;
  return undecided > 0 && comparison.histories !== null ? 'rows differ that neither side has written since the fork' : null;
}

export async function spoolDatabase(comparison: Comparison, withSharedCatalogs: boolean, spool: FileWriter): Promise<Gaps> {
  const gaps: Gaps = { texts: [], tables: new Set() };
  const failure = await attempt(comparison, async () => void gaps.texts.push(...(await catalogChanges(comparison, withSharedCatalogs))));
  if (failure !== null) gaps.texts.push(`the catalogs (${failure})`);
  // A standby has no rows in unlogged tables, and refuses to read them.
  const isStandby = await comparison.loser.session.holds('pg_is_in_recovery()');
  for (const table of comparison.loser.tables.values()) {
    const gap = table.isPartitioned || (table.isUnlogged && isStandby) ? null : await spoolTable(comparison, table, spool);
    if (gap === null) continue;
    gaps.texts.push(`${labelOf(table)} (${gap})`);
    gaps.tables.add(table);
  }
  return gaps;
}
