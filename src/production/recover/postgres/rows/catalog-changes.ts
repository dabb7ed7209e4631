/** What the loser changed in the system catalogs: schemas, roles, privileges, large objects. These are named, and not saved as rows. */

import { merged } from '../../merge.ts';
import { CHANGES_CATALOG } from '../reapply/skip-causes.ts';
import { RESCUER } from '../server.ts';
import type { Row } from '../session.ts';
import { INSERTED } from '../wal/file-history.ts';
import type { Comparison } from './change.ts';
import { scanned, TableHistory } from './table-history.ts';

const SHOWN_NAMES = 5;

/** The file of a row of `pg_class`, as the WAL names it. */
export const CLASS_FILE = `CASE WHEN relisshared THEN 0 ELSE (SELECT oid FROM pg_database WHERE datname = current_database()) END
  || '/' || pg_relation_filenode(oid)`;

/** All catalogs but the statistics, each with whether this user may read it. */
const CATALOGS = `SELECT relname, has_table_privilege(oid, 'SELECT'), ${CLASS_FILE} FROM pg_class
  WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r' AND relname !~ '^pg_statistic(_ext_data)?$' AND ($1 OR NOT relisshared)`;

/** VACUUM, ANALYZE, TRUNCATE and REFRESH change these, partly without a transaction. */
const VOLATILE = `'{relpages,reltuples,relallvisible,relallfrozen,relfrozenxid,relminmxid,relfilenode,relhasindex,relhasrules,
  relhastriggers,relhassubclass,datfrozenxid,datminmxid,dathasloginevt,indcheckxmin,reltoastrelid}'::text[]`;

const NAME =
  "coalesce(fields ->> 'relname', fields ->> 'proname', fields ->> 'rolname', fields ->> 'datname', fields ->> 'nspname', fields ->> 'conname', fields ->> 'tgname', fields ->> 'attname', fields ->> 'typname', fields ->> 'enumlabel')";

/** The schemas of temporary tables stay when their session has ended. The rescuer's role and TOAST tables are no changes either. */
const scanOf = (
  catalogs: readonly string[],
): string => `SELECT * FROM (SELECT md5(catalog || fields::text), xid, catalog, ${NAME}, place FROM (${catalogs
  .map((name) => `SELECT '${name}', xmin, ctid, to_jsonb(c) - ${VOLATILE} FROM ${name} c`)
  .join(' UNION ALL ')} OFFSET 0) entries(catalog, xid, place, fields)
  WHERE coalesce(fields ->> 'attrelid', fields ->> 'indrelid', fields ->> 'objid', CASE catalog WHEN 'pg_class' THEN fields ->> 'oid' END, '0')::oid
    NOT IN (SELECT oid FROM pg_class WHERE relnamespace = 'pg_toast'::regnamespace)) hashed(hash, xid, catalog, name, place)
  WHERE coalesce(name, '') !~ '^(pg_(toast_)?temp_[0-9]+|${RESCUER})$' ORDER BY hash COLLATE "C"`;

/** A text that is about the whole server, and not about the database in which it was found. */
export const SHARED_CATALOG =
  /^a change [^:]*: pg_(auth|database|db_role_setting|tablespace|subscription\b|sh|parameter_acl|replication_origin)/;

/** Catalogs that say nothing to a person if others are named too. */
const SECONDARY = /^pg_(depend|shdepend|type|attrdef|index)$/;

async function catalogHistories(
  { winner, histories }: Comparison,
  catalogs: readonly Row[],
  withShared: boolean,
): Promise<ReadonlyMap<unknown, TableHistory>> {
  if (histories === null) return new Map();
  const otherFiles = new Map((await winner.session.rows(CATALOGS, [withShared])).map(([name, , file]) => [name, file]));
  return new Map(catalogs.map(([name, , file]) => [name, new TableHistory(histories, file as string, otherFiles.get(name) ?? null)]));
}

/**
 * One text for each kind of change. It holds the transactions that made them, because only their rows could be put back.
 * `withShared`: also the catalogs of the whole server, such as roles.
 */
export async function catalogChanges(comparison: Comparison, withShared: boolean): Promise<readonly string[]> {
  const { loser, winner, transactions } = comparison;
  const catalogs = await loser.session.rows(CATALOGS, [withShared]);
  const histories = await catalogHistories(comparison, catalogs, withShared);
  for (const [name, history] of histories) history.holdContested(name as string);
  const hold = (writer: number, reason = CHANGES_CATALOG): void => {
    transactions.hold(writer, reason);
    // Only the last writer of a catalog's row is known. The root of its group is no later than the first writer.
    transactions.firstMigration = Math.min(transactions.firstMigration, transactions.rootOf(writer));
  };
  // ALTER TYPE ... USING converts the values, and may leave the column's definition as it was.
  const columns = histories.get('pg_attribute')?.loser.current;
  columns?.origins.forEach((tuple, origin) => {
    if (origin !== INSERTED) hold(columns.writers.get(tuple) as number);
  });
  const named = (readable: string): string[] => catalogs.filter((row) => row[1] === readable).map(([name]) => name as string);
  const holdAll = (catalog: unknown, reason: string): void => {
    for (const writer of histories.get(catalog)?.writers ?? []) hold(writer, reason);
  };
  for (const name of named('f')) holdAll(name, `it wrote to ${name}, which this user may not read`);
  const [changed, unattributed] = [new Map<string, Set<string>>(), new Set<unknown>()];
  const isLosers = ([, xid, catalog, , place]: Row, isOwn: boolean): boolean => {
    const [history, version] = [histories.get(catalog), scanned('', place as string, xid as string)];
    if (history === undefined) return true;
    const writer = history[isOwn ? 'loser' : 'winner'].writerOf(version);
    if ((writer !== null) !== isOwn) return false;
    const transaction = writer ?? history.replacerOf(version);
    if (transaction === null) unattributed.add(catalog);
    else hold(transaction);
    return true;
  };
  const scan = scanOf(named('t'));
  for await (const pairs of merged(loser.session.batches(scan), winner.session.batches(scan))) {
    const rows = pairs.flatMap(([own, other]) =>
      (own === null || other === null) && isLosers((own ?? other) as Row, own !== null) ? [(own ?? other) as Row] : [],
    );
    for (const [, , catalog, name] of rows) {
      const names = changed.get(catalog as string) ?? new Set<string>();
      if (name != null && names.size <= SHOWN_NAMES) names.add(name);
      changed.set(catalog as string, names);
    }
  }
  for (const catalog of unattributed) holdAll(catalog, CHANGES_CATALOG);
  const telling = [...changed].filter(([catalog]) => !SECONDARY.test(catalog));
  const parts = (telling.length === 0 ? [...changed] : telling).sort().map(([catalog, names]) => {
    const shown = [...names].slice(0, SHOWN_NAMES).sort();
    return shown.length === 0 ? catalog : `${catalog} (${[...shown, ...(names.size > SHOWN_NAMES ? ['...'] : [])].join(', ')})`;
  });
  return [
    ...parts.map((part) => `a change of the schema, of roles or of large objects: ${part}`),
    ...(named('f').length === 0 ? [] : [`catalogs that this user may not read: ${named('f').join(', ')}`]),
  ];
}
