/**
 * The oracle for `recover reapply` on PostgreSQL. It shares no code with it, and knows nothing of the WAL. A transaction reads all rows
 * before and after its statements, which gives the row versions that it replaced and made. A set of transactions is possible only if no
 * version is replaced twice or without having been made, and then it determines every row.
 */
import type { Client } from 'pg';
import { inLetters } from './random.ts';
import { type Freedom, TABLES, type Workload } from './workload.ts';

export interface Acknowledged {
  readonly xid: number;
  readonly replaced: readonly string[];
  readonly made: readonly string[];
  readonly statements: readonly string[];
}

const VERSIONS = TABLES.map((table) => `SELECT '${table} ' || (to_jsonb(t) - 'big')::text || md5(t::text) FROM ${table} t`).join(
  ' UNION ALL ',
);
/** A violated constraint, a lock that the side's own open transaction holds, or a concurrent update. */
const EXPECTED_FAILURE = /^(23|55P03|55006|40001|40P01)/;

const failsAsExpected = (error: { code?: string }) => (EXPECTED_FAILURE.test(error.code ?? '') ? null : Promise.reject(error));

export async function versionsIn(client: Client, schema: string) {
  await client.query(`SET search_path = ${schema}`);
  return new Set((await client.query({ text: VERSIONS, rowMode: 'array' })).rows.map(([version]) => version as string));
}

let tags = 0;

/** Runs some statements, with savepoints. Returns the function that commits, which gives null if that failed or changed nothing. */
export async function begin(client: Client, workload: Workload, freedom: Freedom, only?: string) {
  const { below, chance } = workload.random;
  await client.query(`BEGIN ISOLATION LEVEL REPEATABLE READ; SET LOCAL ledger.tag = 'tag${inLetters(++tags)}'`);
  const before = await versionsIn(client, workload.schema);
  await client.query("SET LOCAL lock_timeout = '5ms'");
  const statements: string[] = [];
  let hasFailed = false;
  for (let left = only === undefined ? 1 + below(3) : 1; left > 0 && !hasFailed; left--) {
    const [statement, hasSavepoint] = [only ?? workload.statement(freedom), only === undefined && chance(0.5)];
    if (hasSavepoint) await client.query('SAVEPOINT s');
    const hasRun = (await client.query(statement).catch(failsAsExpected)) !== null;
    if (hasSavepoint && (!hasRun || chance(0.2))) await client.query('ROLLBACK TO s');
    else if (hasRun) statements.push(statement);
    else hasFailed = true;
  }
  const aborts = hasFailed || (only === undefined && chance(0.05));
  return async (): Promise<Acknowledged | null> => {
    if (aborts) return await client.query('ROLLBACK').then(() => null);
    await client.query('SET LOCAL lock_timeout = 0');
    const after = await versionsIn(client, workload.schema);
    const xid = Number((await client.query('SELECT txid_current() % 4294967296 AS xid')).rows[0].xid);
    if ((await client.query("SET LOCAL lock_timeout = '5ms'; COMMIT").catch(failsAsExpected)) === null) return null;
    const [replaced, made] = [[...before].filter((one) => !after.has(one)), [...after].filter((one) => !before.has(one))];
    return replaced.length + made.length === 0 ? null : { xid, replaced, made, statements };
  };
}

export async function runChore(client: Client, workload: Workload, freedom: Freedom) {
  await client.query(`SET search_path = ${workload.schema}; SET lock_timeout = '20ms'`);
  await client.query(workload.chore(freedom)).catch(failsAsExpected);
  await client.query('RESET lock_timeout');
}

/** What is wrong with `found`, if exactly these transactions have happened since `base`. */
export function faultsOf(base: ReadonlySet<string>, transactions: readonly Acknowledged[], found: ReadonlySet<string>) {
  const expected = new Set([...base, ...transactions.flatMap(({ made }) => made)]);
  const faults: string[] = [];
  for (const { xid, replaced, statements } of transactions)
    for (const version of replaced)
      if (!expected.delete(version))
        faults.push(`${xid} (${statements.join('; ')}) built on a version that is gone or never came: ${version}`);
  for (const version of expected) if (!found.has(version)) faults.push(`missing: ${version}`);
  for (const version of found) if (!expected.has(version)) faults.push(`should not be there: ${version}`);
  return faults;
}

/** Has the server validate every constraint anew. Throws if one is broken. Returns the orders that have ended up with another buyer. */
export async function validate(client: Client, { schema, defersReferences }: Workload) {
  await client.query(`SET search_path = ${schema}`);
  await client.query(`REINDEX SCHEMA ${schema}`);
  const keys = await client.query(`SELECT format('ALTER TABLE %s ADD %s', conrelid::regclass, pg_get_constraintdef(oid)) AS again
    FROM pg_constraint WHERE connamespace = '${schema}'::regnamespace AND contype = 'f' AND conparentid = 0`);
  for (const { again } of keys.rows) await client.query(again);
  const moved = await client.query('SELECT o.uid FROM orders o JOIN users u ON u.id = buyer WHERE buyer_uid <> u.uid');
  return defersReferences ? [] : moved.rows.map(({ uid }) => `the order ${uid} has another buyer`);
}
