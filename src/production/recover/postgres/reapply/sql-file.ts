/** The beginning and the end of the SQL file, which does what `recover reapply --apply` does. It holds no command of psql. */
import { Filter } from '../../filter.ts';
import { printable } from '../../step-context.ts';
import { advanceStatement } from '../sequences.ts';
import { literal } from '../sql-text.ts';
import type { Table } from '../tables.ts';
import { setUpSql } from './procedures.ts';
import type { SavedDatabase } from './saved-groups.ts';
import { tableFunctions } from './table-functions.ts';
import { STATISTICS_LAG_MS } from './winner-checks.ts';

const HEADER = `-- Transactions that only the losing side of a split brain had. \`lightcone recover reapply\` does the same, and has a dry run.
-- Review them below "The saved transactions". To leave a group out, delete its line that begins with INSERT INTO lightcone_groups.
-- Run this as a superuser on the primary itself, not through a pooler, and not in a transaction:
--   psql -X -q -v ON_ERROR_STOP=1 -d DATABASE -f FILE
-- Each group is put back whole, or is skipped with a warning, together with the groups that need it. Constraints are enforced.
-- Triggers do not fire, because the rows that they wrote are here too. The file may be interrupted, and run again.
`;

/** A line break in a name must not end the comment. */
export const commentSql = (text: string): string => `-- ${printable(text)}\n`;

export function beginningSql(saved: SavedDatabase, all: ReadonlyMap<number, Table>): string {
  const { database, id, tables } = saved;
  return [
    HEADER,
    ...setUpSql(database, id),
    tableFunctions(saved, all, new Filter()),
    '\n-- The saved transactions. A change is: group, table, the new row, and the row that it replaces, with its xmin and, without a key, its ctid.\n',
    ...tables.map(({ schema, name, columns }, i) => commentSql(`Table ${i + 1}: ${schema}.${name} (${columns.join(', ')})`)),
  ].join('');
}

export const endingSql = ({ id, sequences }: SavedDatabase): string => `
${sequences.map(advanceStatement).join('')}-- The statistics must show what other sessions have just deleted.
DO $$ BEGIN PERFORM pg_sleep(CASE WHEN count(*) > 1 THEN ${STATISTICS_LAG_MS / 1000} ELSE 0.5 END) FROM pg_stat_activity WHERE datname = current_database(); END $$;
ANALYZE lightcone_groups, lightcone_changes;
CALL pg_temp.lightcone_reapply(${literal(id)}, false);
DO $$ DECLARE one record; BEGIN
  FOR one IN SELECT * FROM pg_temp.lightcone_groups WHERE reason IS NOT NULL ORDER BY id LOOP
    RAISE WARNING 'group % was not put back: %', one.id, one.reason;
  END LOOP;
END $$;
SELECT state, count(*) AS groups FROM lightcone_groups GROUP BY state ORDER BY state;
DISCARD TEMP;
`;
