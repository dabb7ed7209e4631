/**
 * The table `lightcone.log`, in which triggers note the key of each written row. It has no auto-increment column, whose lock a
 * service could have to wait for.
 */
import { createHash } from 'node:crypto';
import { OWN_SESSION, type OwnSession, runWhenFree, SQL_MODE } from './own-session.ts';
import type { Trigger } from './schema.ts';
import { columnsNamed, idOf, lineOf, quoteName, type Table } from './tables.ts';

const TRIGGER_PREFIX = 'lightcone_';

export const CREATE_LOG = [
  'CREATE DATABASE IF NOT EXISTS lightcone',
  `CREATE TABLE IF NOT EXISTS lightcone.log (id BIGINT UNSIGNED PRIMARY KEY, table_id BLOB, row_key BLOB, may_cascade BOOL)
    ENGINE = InnoDB STATS_PERSISTENT = 0`,
];

export const READ_LOG = 'SELECT id, table_id, row_key, may_cascade FROM lightcone.log';

/** A scan, also of ranges, would wait for the entries of open transactions. */
export const deleteEntries = (ids: readonly string[]): string =>
  `DELETE lightcone.log FROM (SELECT CAST(0 AS UNSIGNED) AS id UNION ALL VALUES (${ids.join('),(')})) AS taken
    STRAIGHT_JOIN lightcone.log FORCE INDEX (PRIMARY) ON log.id = taken.id`;

/** With READ_LOG, it shows whether an open transaction has written. */
export const COUNT_UNCOMMITTED = ['SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED', 'SELECT count(*) FROM lightcone.log'];

export const isOwnTrigger = ({ name }: Trigger): boolean => name.startsWith(TRIGGER_PREFIX);

export function createTriggers(table: Table): string[] {
  const referenced = columnsNamed(table, [...new Set(table.cascades.flatMap(({ parentColumns }) => parentColumns))]);
  const entry = (row: string, mayCascade: string): string =>
    `(UUID_SHORT(), X'${Buffer.from(table.id).toString('hex')}', ${lineOf(table.lookupKey, row)}, ${mayCascade})`;
  const movesReference = `${lineOf(referenced, 'OLD.')} <> ${lineOf(referenced, 'NEW.')}`;
  const entries = {
    INSERT: [entry('NEW.', 'FALSE')],
    UPDATE: [entry('OLD.', movesReference), entry('NEW.', movesReference)],
    DELETE: [entry('OLD.', 'TRUE')],
  };
  const hash = createHash('sha1').update(table.name).digest('hex');
  return Object.entries(entries).map(
    ([
      event,
      values,
    ]) => `CREATE OR REPLACE TRIGGER ${idOf(table.database, `${TRIGGER_PREFIX}${event}_${hash}`)} AFTER ${event} ON ${table.id}
      FOR EACH ROW IF ${OWN_SESSION} IS NULL THEN INSERT INTO lightcone.log VALUES ${values.join()}; END IF`,
  );
}

/** A renamed table keeps its triggers, which log its old name. */
export const dropTrigger = ({ database, name }: Trigger): string => `DROP TRIGGER IF EXISTS ${idOf(database, name)}`;

/** MariaDB cannot disable triggers, so each one of the user gets a condition that is false in the own session. */
export async function guardTriggers(session: OwnSession, triggers: readonly Trigger[]): Promise<void> {
  const definitions = await session(triggers.map(({ database, name }) => `SHOW CREATE TRIGGER ${idOf(database, name)}`));
  for (const [i, { database }] of triggers.entries()) {
    const [, mode, sql = ''] = definitions[i]?.[0] ?? [];
    const guarded = sql
      .replace(/^CREATE( OR REPLACE)?/i, 'CREATE OR REPLACE')
      .replace(/\bTRIGGER\s+IF\s+NOT\s+EXISTS\b/i, 'TRIGGER')
      .replace(/\bFOR\s+EACH\s+ROW\b/i, `$& IF ${OWN_SESSION} IS NULL THEN `);
    await runWhenFree(session, [`USE ${quoteName(database)}`, `SET sql_mode = '${mode}'`, `${guarded}\n; END IF`, `SET ${SQL_MODE}`]);
  }
}

const DDL_COUNTERS = ['truncate', 'rename_table', 'alter_table', 'drop_db'].concat(
  ['table', 'index', 'trigger', 'sequence'].flatMap((object) => [`create_${object}`, `drop_${object}`]),
);
const countDdl = (scope: string): string =>
  `(SELECT sum(variable_value) FROM information_schema.${scope}_status WHERE variable_name IN (${DDL_COUNTERS.map((name) => `'com_${name}'`).join()}))`;

/** How many statements of other sessions may have changed a table without firing a trigger. */
export const COUNT_DDL = `SELECT ${countDdl('global')} - ${countDdl('session')}`;
