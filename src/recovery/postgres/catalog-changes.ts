/** What the loser changed in the system catalogs: schemas, roles, privileges, large objects. These are named, and not saved as rows. */

import { merged } from '../merge.ts';
import type { Comparison } from './change.ts';
import { RESCUER } from './server.ts';
import type { Row } from './session.ts';

const SHOWN_NAMES = 5;

/** All catalogs but the statistics, each with whether this user may read it. */
const CATALOGS = `SELECT relname, has_table_privilege(oid, 'SELECT') FROM pg_class
  WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r' AND relname !~ '^pg_statistic(_ext_data)?$' AND ($1 OR NOT relisshared)`;

/** VACUUM, ANALYZE and TRUNCATE change these, partly without a transaction. */
const VOLATILE = `'{relpages,reltuples,relallvisible,relallfrozen,relfrozenxid,relminmxid,relfilenode,relhasindex,relhasrules,
  relhastriggers,relhassubclass,datfrozenxid,datminmxid,dathasloginevt,indcheckxmin}'::text[]`;

const NAME =
  "coalesce(fields ->> 'relname', fields ->> 'proname', fields ->> 'rolname', fields ->> 'datname', fields ->> 'nspname', fields ->> 'conname', fields ->> 'tgname', fields ->> 'attname', fields ->> 'typname', fields ->> 'enumlabel')";

/** The schemas of temporary tables stay when their session has ended. The rescuer's role is no change either. */
const scanOf = (
  catalogs: readonly string[],
): string => `SELECT * FROM (SELECT md5(catalog || fields::text), xid, catalog, ${NAME} FROM (${catalogs
  .map((name) => `SELECT '${name}', xmin, to_jsonb(c) - ${VOLATILE} FROM ${name} c`)
  .join(' UNION ALL ')} OFFSET 0) entries(catalog, xid, fields)) hashed(hash, xid, catalog, name)
  WHERE coalesce(name, '') !~ '^(pg_(toast_)?temp_[0-9]+|${RESCUER})$' ORDER BY hash COLLATE "C"`;

/** A text that is about the whole server, and not about the database in which it was found. */
export const SHARED_CATALOG =
  /^a change [^:]*: pg_(auth|database|db_role_setting|tablespace|subscription\b|sh|parameter_acl|replication_origin)/;

/** Catalogs that say nothing to a person if others are named too. */
const SECONDARY = /^pg_(depend|shdepend|type|attrdef|index)$/;

/** One text for each kind of change. `withShared`: also the catalogs of the whole server, such as roles. */
export async function catalogChanges({ loser, winner, histories }: Comparison, withShared: boolean): Promise<readonly string[]> {
  const catalogs = await loser.session.rows(CATALOGS, [withShared]);
  const named = (readable: string): string[] => catalogs.filter((row) => row[1] === readable).map(([name]) => name as string);
  const changed = new Map<string, Set<string>>();
  const scan = scanOf(named('t'));
  for await (const pairs of merged(loser.session.batches(scan), winner.session.batches(scan))) {
    const only = (side: 0 | 1): Row[] => pairs.flatMap((pair) => (pair[1 - side] === null ? [pair[side] as Row] : []));
    const xids = (rows: readonly Row[]): number[] => rows.map(([, xid]) => Number(xid));
    const [own, other] = [only(0), only(1)];
    await histories?.loser.complete(xids(own), winner.session);
    await histories?.winner.complete(xids(other), loser.session);
    const made = own.filter(([, xid]) => histories?.loser.has(Number(xid)) ?? true);
    const dropped = other.filter(([, xid]) => histories?.winner.has(Number(xid)) !== true);
    for (const [, , catalog, name] of [...made, ...dropped]) {
      const names = changed.get(catalog as string) ?? new Set<string>();
      if (name != null && names.size <= SHOWN_NAMES) names.add(name);
      changed.set(catalog as string, names);
    }
  }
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
