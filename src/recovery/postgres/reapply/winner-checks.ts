/**
 * What a reapply asks the winner about a table, because no constraint would show it: which of the loser's
 * numbers the winner has given out, and whether it may have created and then deleted or renamed a row since the save. A deleted row leaves no trace
 * that SQL can read, so the table's statistics stand in for it.
 */
import { isInRangeSql, type NumberedColumn } from '../numbers/numbered-columns.ts';
import { type Scope, scopeSql } from '../numbers/scopes.ts';
import { LONGEST_SERIAL } from '../numbers/tokens.ts';
import type { Session } from '../session.ts';
import { literal, quoted } from '../sql-text.ts';
import { renamableIndexesOf, sourceOf, type Table } from '../tables.ts';

/** The winner's counters of rows, just before the save. */
export interface Activity {
  readonly inserted: number;
  readonly deleted: number;
  /** The updates that were not heap-only, and so may have changed an indexed value. */
  readonly reindexed?: number;
  /** When the counters began. A crash, a reset and another server each give another epoch. */
  readonly epoch?: string;
}

export interface CheckedTable {
  /** The winner's `relfilenode`, in which the places of rows without a key are valid. */
  readonly file: number;
  readonly numbered?: readonly NumberedColumn[];
  readonly activity?: Activity | undefined;
  /** A row that the winner created before the save has a unique value of a saved row. */
  readonly hasCollision?: boolean;
}

const EPOCH = `(SELECT concat(extract(epoch FROM stats_reset), ' ', extract(epoch FROM pg_stat_get_db_stat_reset_time(d.oid)))
  FROM pg_stat_archiver, pg_database d WHERE datname = current_database())`;

/**
 * The winner's clients go on taking numbers, so a group repeats the scans of its tables. A scan rests as long as it took, which keeps the
 * time linear without an index. It may fail if the table's definition has changed, but then the table's groups are skipped anyway.
 */
export const WINNER_CHECK_TABLES = `CREATE TEMP TABLE lightcone_taken (table_id int, numbering int, value text COLLATE "C", scope text COLLATE "C", is_put_back boolean,
  PRIMARY KEY (table_id, numbering, value, scope));
CREATE TEMP TABLE lightcone_scans (table_id int PRIMARY KEY, statements text, due timestamptz);
CREATE FUNCTION pg_temp.lightcone_scan(tables int[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE scan record; began timestamptz;
BEGIN
  FOR scan IN SELECT * FROM pg_temp.lightcone_scans WHERE table_id = ANY(tables) AND due <= clock_timestamp() LOOP
    began := clock_timestamp();
    BEGIN EXECUTE scan.statements;
    EXCEPTION WHEN undefined_table OR undefined_column OR undefined_function OR invalid_schema_name THEN NULL;
    END;
    UPDATE pg_temp.lightcone_scans SET due = clock_timestamp() + (clock_timestamp() - began) WHERE table_id = scan.table_id;
  END LOOP;
END $$;
DO $$ BEGIN
  PERFORM set_config('lightcone.statistics', CASE WHEN current_setting('track_counts')::boolean THEN ${EPOCH} ELSE 'off' END, false);
  -- The writes of this session, even those of a dry run, must not count as the winner's in the next run.
  BEGIN SET track_counts = off; EXCEPTION WHEN insufficient_privilege THEN NULL; END;
END $$;
`;

const reindexedSql = (oid: number | 'oid'): string => `pg_stat_get_tuples_updated(${oid}) - pg_stat_get_tuples_hot_updated(${oid})`;

const ACTIVITIES = `SELECT oid, pg_stat_get_tuples_inserted(oid), pg_stat_get_tuples_deleted(oid), ${reindexedSql('oid')}, ${EPOCH}
  FROM pg_class WHERE relkind = 'r'`;

export async function readActivities(winner: Session): Promise<ReadonlyMap<number, Activity>> {
  const rows = await winner.rows(ACTIVITIES);
  return new Map(
    rows.map(([oid, inserted, deleted, reindexed, epoch]) => [
      Number(oid),
      { inserted: Number(inserted), deleted: Number(deleted), reindexed: Number(reindexed), epoch: epoch ?? '' },
    ]),
  );
}

export const lacksStatisticsSql = ({ activity }: CheckedTable): string =>
  `current_setting('lightcone.statistics') ${activity?.epoch === undefined ? "= 'off'" : `<> ${literal(activity.epoch)}`}`;

/** A new file may come from TRUNCATE. Without `activity`, the table's whole past counts. */
export function mayHaveDeletedSql({ activity, hasCollision, file }: CheckedTable, oid: number): string {
  const hasMoved = (counter: 'inserted' | 'deleted'): string =>
    `pg_stat_get_tuples_${counter}(${oid}) <> ${Number(activity?.[counter] ?? 0)}`;
  const hasNewFile = `pg_relation_filenode(${oid}) <> ${activity === undefined ? oid : Number(file)}`;
  return `${hasCollision === true ? 'true' : hasMoved('inserted')} AND (${hasMoved('deleted')} OR ${hasNewFile})`;
}

export function mayHaveRenamedSql({ activity }: CheckedTable, table: Table): string {
  if (renamableIndexesOf(table).length === 0) return 'false';
  return `pg_stat_get_tuples_inserted(${table.oid}) <> ${Number(activity?.inserted ?? 0)}
    AND ${reindexedSql(table.oid)} <> ${Number(activity?.reindexed ?? 0)}`;
}

/** Each numbering of table `number`, with a row's key in `lightcone_taken`. `sqlOf` gives the row's value in a column. */
export function takenKeys(
  saved: CheckedTable,
  number: number,
  sqlOf: (name: string) => string,
): readonly (readonly [NumberedColumn, string])[] {
  const scopesOf = ({ name, scopes }: NumberedColumn): readonly Scope[] => scopes ?? [{ name, length: 0 }];
  return (saved.numbered ?? [])
    .flatMap((column) => scopesOf(column).map((scope) => ({ column, scope })))
    .map(({ column, scope }, i) => [
      column,
      `${number}, ${i}, ${scopeSql(sqlOf(column.name), 4 * LONGEST_SERIAL)}, ${scopeSql(sqlOf(scope.name), scope.length)}`,
    ]);
}

export function winnerChecksSql(saved: CheckedTable, table: Table, number: number): string {
  const scans = takenKeys(saved, number, (name) => `t.${quoted(name)}`).map(
    ([column, key]) =>
      `INSERT INTO pg_temp.lightcone_taken SELECT ${key}, false FROM ${sourceOf(table)} t WHERE ${isInRangeSql(table, column)} ON CONFLICT DO NOTHING;`,
  );
  if (scans.length === 0) return '';
  return `INSERT INTO pg_temp.lightcone_scans VALUES (${number}, ${literal(scans.join(' '))}, '-infinity');
DO $$ BEGIN PERFORM pg_temp.lightcone_scan(ARRAY[${number}]); END $$;\n`;
}
