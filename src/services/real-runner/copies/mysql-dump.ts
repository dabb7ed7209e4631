/**
 * Writes a database of MySQL or MariaDB as SQL, from one snapshot. The dump tools are no part of a server's package, and each fails
 * on some versions of the other server.
 */
import type { Connection } from 'mysql2';
import { attempt } from '../../../base/node/attempt.ts';
import { findServer } from '../../../clusters/adapters/index.ts';
import { type Query, queryOn, quoteName, readVersion } from '../servers/mysql/backend.ts';
import { mysqlProgram } from '../servers/mysql/temporary-backend.ts';
import { type Dumped, type DumpTarget, describeOtherVersion, LOCK_LIMIT_SECONDS } from './source.ts';

const INSERT_LENGTH = 500_000;
const BINARY_TYPE = /binary|blob|^bit$|geom|point|linestring|polygon|vector/i;
const DELIMITER = ';;lightcone;;';
const HEAD = "SET NAMES utf8mb4, time_zone = '+00:00', foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES';\n";
/** The settings that change what statements do. */
const SETTING =
  /^(sql_mode|autocommit|explicit_defaults_for_timestamp|auto_increment_\w+|group_concat_max_len|innodb_(lock_wait_timeout|rollback_on_timeout|snapshot_isolation|autoinc_lock_mode|strict_mode))$/;

async function readSettings(query: Query, isSameProduct: boolean): Promise<NonNullable<Dumped['settings']>> {
  const all = new Map((await query('SHOW GLOBAL VARIABLES')).map((row) => [String(row.Variable_name), String(row.Value)]));
  const [zone] = await query("SELECT TIME_FORMAT(TIMEDIFF(NOW(), UTC_TIMESTAMP()), '%H:%i') AS shift");
  // MariaDB's ONLY_FULL_GROUP_BY knows no functional dependencies, so it rejects statements that MySQL accepts.
  const isPortable = (mode: string): boolean => isSameProduct || !/ONLY_FULL_GROUP_BY|NO_AUTO_CREATE_USER|_FRACTIONAL/.test(mode);
  all.set('sql_mode', String(all.get('sql_mode')).split(',').filter(isPortable).join());
  return {
    // A server that lacks this setting behaves as if it were off. `loose_` lets a server ignore an unknown name.
    loose_innodb_snapshot_isolation: 'OFF',
    ...Object.fromEntries([...all].flatMap(([name, value]) => (SETTING.test(name) ? [[`loose_${name}`, value]] : []))),
    transaction_isolation: String(all.get('transaction_isolation') ?? all.get('tx_isolation')),
    default_time_zone: String(zone?.shift).replace(/^(?=\d)/, '+'),
    ...(all.get('lower_case_table_names') !== '0' && { lower_case_table_names: '1' }),
  };
}

async function writeRows(connection: Connection, query: Query, table: string, target: DumpTarget): Promise<void> {
  const columns = (await query(`SHOW COLUMNS FROM ${table}`)).filter(({ Extra }) => !/(VIRTUAL|STORED) GENERATED/.test(String(Extra)));
  const types = columns.map(({ Type }) => String(Type).replace(/\W.*/s, ''));
  const names = columns.map(({ Field }) => quoteName(String(Field)));
  const isBinary = types.map((type) => BINARY_TYPE.test(type));
  const literalOf = (value: Buffer | null, i: number): string =>
    value === null ? 'NULL' : isBinary[i] ? `X'${value.toString('hex')}'` : connection.escape(value.toString());
  // A server prints a FLOAT with only six digits.
  const sql = `SELECT ${names.map((name, i) => (types[i] === 'float' ? `${name} + 0e0` : name))} FROM ${table}`;
  let values = '';
  const flush = (): void => {
    if (values !== '') target.write(`INSERT INTO ${table} (${names}) VALUES ${values.slice(1)};\n`);
    values = '';
  };
  const rows = connection.query({ sql, rowsAsArray: true, typeCast: false }).stream();
  const fail = (error: Error): void => void rows.destroy(error);
  connection.once('error', fail);
  for await (const row of rows as AsyncIterable<readonly (Buffer | null)[]>) {
    values += `,(${row.map(literalOf)})`;
    if (values.length > INSERT_LENGTH) flush();
  }
  connection.off('error', fail);
  flush();
}

/** The copy may get another name, so the statement does not name its database. */
async function creationOf(query: Query, database: string, type: string, name: string): Promise<string> {
  const [row = {}] = await query(`SHOW CREATE ${type} ${quoteName(name)}`);
  const [, written] = Object.entries(row).find(([column]) => /^(Create |SQL Original)/.test(column)) ?? [];
  if (typeof written !== 'string') throw new Error(`this login may not read the ${type.toLowerCase()} ${name}`);
  const sql = written.replaceAll(`${quoteName(database)}.`, (prefix) => (type === 'TABLE' ? '' : prefix));
  if (row.sql_mode === undefined) return `${sql};\n`;
  return `SET sql_mode = '${row.sql_mode}';\nDELIMITER ${DELIMITER}\n${sql}\n${DELIMITER}\nDELIMITER ;\n`;
}

/** Views may use each other in any order, so each begins as a stand-in with its columns. */
async function writeViews(query: Query, database: string, views: readonly string[], target: DumpTarget): Promise<void> {
  for (const view of views) {
    const columns = (await query(`SHOW COLUMNS FROM ${quoteName(view)}`)).map(({ Field }) => `NULL AS ${quoteName(String(Field))}`);
    target.write(`CREATE VIEW ${quoteName(view)} AS SELECT ${columns};\n`);
  }
  for (const view of views) target.write((await creationOf(query, database, 'VIEW', view)).replace('CREATE', 'CREATE OR REPLACE'));
}

export async function dumpMysql(connection: Connection, database: string, target: DumpTarget): Promise<Dumped> {
  const query = queryOn(connection.promise());
  const [{ label }, local] = [await readVersion(query), attempt(() => findServer(mysqlProgram).label)];
  await query(`SET NAMES utf8mb4, sql_mode = '', time_zone = DEFAULT, lock_wait_timeout = ${LOCK_LIMIT_SECONDS}`);
  const settings = await readSettings(query, label.split(' ')[0] === local?.split(' ')[0]);
  await query(`USE ${quoteName(database)}`);
  await query("SET time_zone = '+00:00', sql_select_limit = 18446744073709551615");
  await query('SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY');
  await query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
  const [{ collation } = {}] = await query('SELECT @@collation_database AS collation');
  target.write(`${HEAD}ALTER DATABASE COLLATE ${collation};\n`);
  const list = async (sql: string): Promise<readonly (readonly string[])[]> =>
    (await query(sql)).map((row) => Object.values(row).map(String));
  const tables = await list('SHOW FULL TABLES');
  const namesOf = (type: RegExp): readonly string[] => tables.flatMap(([name = '', each = '']) => (type.test(each) ? name : []));
  for (const name of [...namesOf(/SEQUENCE/), ...namesOf(/^(?!VIEW|SEQUENCE)/)]) {
    target.write(await creationOf(query, database, 'TABLE', name));
    await writeRows(connection, query, quoteName(name), target);
  }
  const writeCode = async (sql: string): Promise<void> => {
    for (const [type = '', name = ''] of await list(sql)) target.write((await creationOf(query, database, type, name)) + HEAD);
  };
  await writeCode('SELECT routine_type, routine_name FROM information_schema.routines WHERE routine_schema = DATABASE() ORDER BY 1');
  await writeViews(query, database, namesOf(/VIEW/), target);
  await writeCode(
    "SELECT 'TRIGGER', trigger_name FROM information_schema.triggers WHERE trigger_schema = DATABASE() ORDER BY action_order",
  );
  target.write('COMMIT;\n');
  const events = await list('SELECT event_name FROM information_schema.events WHERE event_schema = DATABASE()');
  // The server hides triggers from a login without that privilege, and gives no error.
  const seesTriggers = /\b(ALL PRIVILEGES|TRIGGER)\b/.test(String(await list('SHOW GRANTS')));
  await query('ROLLBACK');
  const notes = [
    ...describeOtherVersion(label, local, mysqlProgram.variable),
    ...(events.length > 0 ? [`Scheduled events are not copied: ${events.join(', ')}.`] : []),
    ...(seesTriggers ? [] : [`This login cannot see triggers. If ${database} has any, add --from URL with its owner's login.`]),
  ];
  return { settings, notes };
}
