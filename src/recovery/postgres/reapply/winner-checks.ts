/**
 * What a reapply asks the winner about a table before the first group, because no constraint would show it: which of the loser's
 * numbers the winner has given out, and whether it may have created and deleted a row since the save. A deleted row leaves no trace
 * that SQL can read, so the table's statistics stand in for it.
 */
import { isInRangeSql, type NumberedColumn } from '../numbers/numbered-columns.ts';
import type { Session } from '../session.ts';
import { dollarQuoted, literal, quoted } from '../sql-text.ts';
import { sourceOf, type Table } from '../tables.ts';

/** The winner's counters of rows, just before the save. */
export interface Activity {
  readonly inserted: number;
  readonly deleted: number;
}

export interface CheckedTable {
  /** The winner's `relfilenode`, in which the places of rows without a key are valid. */
  readonly file: number;
  readonly numbered?: readonly NumberedColumn[];
  readonly activity?: Activity | undefined;
  /** A row that the winner created before the save has a unique value of a saved row. */
  readonly hasCollision?: boolean;
}

export const WINNER_CHECK_TABLES = `CREATE TEMP TABLE lightcone_taken (table_id int, name text, value text, PRIMARY KEY (table_id, name, value));
CREATE TEMP TABLE lightcone_deletions (table_id int PRIMARY KEY);
DO $$ BEGIN
  PERFORM set_config('lightcone.has_statistics', current_setting('track_counts'), false);
  -- The writes of this session, even those of a dry run, must not count as the winner's in the next run.
  BEGIN SET track_counts = off; EXCEPTION WHEN insufficient_privilege THEN NULL; END;
END $$;
`;

const ACTIVITIES = "SELECT oid, pg_stat_get_tuples_inserted(oid), pg_stat_get_tuples_deleted(oid) FROM pg_class WHERE relkind = 'r'";

export async function readActivities(winner: Session): Promise<ReadonlyMap<number, Activity>> {
  const rows = await winner.rows(ACTIVITIES);
  return new Map(rows.map(([oid, inserted, deleted]) => [Number(oid), { inserted: Number(inserted), deleted: Number(deleted) }]));
}

/** A counter is 0 after a reset. A new file may come from TRUNCATE. Without `activity`, the table's whole past counts. */
function mayHaveDeletedSql({ activity, hasCollision, file }: CheckedTable, oid: number): string {
  const hasMoved = (counter: keyof Activity): string =>
    `pg_stat_get_tuples_${counter}(${oid}) NOT IN (0, ${Number(activity?.[counter] ?? 0)})`;
  const hasNewFile = `pg_relation_filenode(${oid}) <> ${activity === undefined ? oid : Number(file)}`;
  return `NOT current_setting('lightcone.has_statistics')::boolean
    OR ${hasCollision === true ? 'true' : hasMoved('inserted')} AND (${hasMoved('deleted')} OR ${hasNewFile})`;
}

/** If the table's definition has changed since the SQL file was written, the scan may fail, and the table's groups are skipped anyway. */
export function winnerChecksSql(saved: CheckedTable, table: Table, number: number): string {
  const scans = (saved.numbered ?? []).map(
    (column) =>
      `DO ${dollarQuoted(`BEGIN
  INSERT INTO pg_temp.lightcone_taken SELECT DISTINCT ${number}, ${literal(column.name)}, concat(t.${quoted(column.name)}) COLLATE "C"
    FROM ${sourceOf(table)} t WHERE ${isInRangeSql(table, column)};
EXCEPTION WHEN undefined_table OR undefined_column OR undefined_function OR invalid_schema_name THEN NULL;
END`)};\n`,
  );
  return `${scans.join('')}INSERT INTO pg_temp.lightcone_deletions SELECT ${number} WHERE ${mayHaveDeletedSql(saved, table.oid)};\n`;
}
