/**
 * Compares every table of a resynced standby with the winner, which goes on taking writes. The standby's snapshot is taken after it has
 * replayed the winner's. So a row version that only the winner has must be deleted by now, and one that only the standby has must be new.
 */

import { merged } from '../merge.ts';
import { refusal } from '../situation.ts';
import type { StepContext } from '../step.ts';
import { GaveWay, givingWay } from './give-way.ts';
import { winnerTables } from './rows/save-database.ts';
import { DATABASES } from './save.ts';
import type { Server } from './server.ts';
import { isRefusal, type Session, withSession } from './session.ts';
import { labelOf, rowTextOf, sourceOf, type Table } from './tables.ts';

/** A concurrent schema change, or a conflict with the standby's replay, fails a comparison once. */
const ATTEMPTS = 3;

const hashOf = (table: Table): string => `md5(${rowTextOf(table, 't')} || t.xmin)`;
const sumOf = (table: Table): string =>
  `SELECT concat(count(*), ' ', sum(('x' || left(${hashOf(table)}, 15))::bit(60)::bigint)) FROM ${sourceOf(table)} t`;
const scanOf = (table: Table, isExcused: string): string =>
  `SELECT ${hashOf(table)} COLLATE "C", ${isExcused} FROM ${sourceOf(table)} t ORDER BY 1, 2`;

/** `oldest`: the winner's snapshot shows every transaction before it as ended. */
async function areEqual(context: StepContext, table: Table, standby: Session, winner: Session, oldest: string): Promise<boolean> {
  const [own, other] = await Promise.all([standby, winner].map((session) => session.value(sumOf(table))));
  if (own === other) return true;
  const isNew = `(t.xmin::text::bigint - ${oldest}) & 4294967295 < 2147483648`;
  for await (const pairs of merged(standby.batches(scanOf(table, isNew)), winner.batches(scanOf(table, "t.xmax <> '0'")))) {
    context.progress(`comparing ${labelOf(table)} row by row`);
    if (pairs.some(([a, b]) => (a === null || b === null) && (a ?? b)?.[1] !== 't')) return false;
  }
  return true;
}

interface Outcome {
  readonly compared: number;
  /** By table, why it is not known to be equal. */
  readonly failures: ReadonlyMap<number, string>;
}

const DIFFERS = 'differs';

/** Whether an error leaves a table uncompared, and the servers usable. */
const isRetryable = (error: unknown): error is Error => error instanceof GaveWay || isRefusal(error);

/** False: a session has ended, as it does when it keeps blocking a client. */
const isRolledBack = (run: (statement: string) => Promise<unknown>): Promise<boolean> =>
  run('ROLLBACK TO part').then(
    () => true,
    (error: unknown) => (isRefusal(error) ? Promise.reject(error) : false),
  );

async function compareOnce(
  context: StepContext,
  servers: readonly [Server, Server],
  database: string,
  only: Outcome | null,
): Promise<Outcome> {
  const [standby, winner] = servers;
  return await withSession(winner.open(database), async (other) => {
    await other.rows('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
    const oldest = (await other.value('SELECT txid_snapshot_xmin(txid_current_snapshot())')) as string;
    const all = [...(await winnerTables(winner, other)).values()];
    const tables = all.filter(({ oid, isPartitioned, isUnlogged }) => !isPartitioned && !isUnlogged && (only?.failures.has(oid) ?? true));
    const position = tables.length === 0 ? 0 : await winner.flushedPosition();
    await context.until(`${standby.node} has caught up`, async () => {
      const left = position - (await standby.flushedPosition());
      return left <= 0 || { text: `${left} bytes are left`, remaining: left };
    });
    return await withSession(standby.open(database), async (own) => {
      await own.rows('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT 1');
      const failures = new Map<number, string>();
      const both = (statement: string): Promise<unknown> => Promise.all([own, other].map((session) => session.rows(statement)));
      await both('SAVEPOINT part');
      for (const table of tables) {
        context.progress(`comparing ${labelOf(table)} in ${database}`);
        // A lock at the standby holds up its replay, for which the winner's commits may wait.
        const atStandby = (): Promise<boolean> => givingWay(standby, own, () => areEqual(context, table, own, other, oldest));
        const result = await givingWay(winner, other, atStandby).catch((error: unknown) =>
          isRetryable(error) ? error.message : Promise.reject(error),
        );
        if (result !== true)
          failures.set(table.oid, `${labelOf(table)} in ${database} ${result === false ? DIFFERS : `was not compared (${result})`}`);
        if (await isRolledBack(both)) continue;
        const rest = tables.slice(tables.indexOf(table) + 1);
        for (const one of rest) failures.set(one.oid, `${labelOf(one)} in ${database} was not compared (the session was ended)`);
        break;
      }
      return { compared: (only?.compared ?? 0) + tables.length - failures.size, failures };
    });
  });
}

/** Throws LC_RECOVERY if a table differs. */
export async function compareTables(context: StepContext, standby: Server, winner: Server): Promise<void> {
  let compared = 0;
  for (const [name, isOpen] of await winner.use((session) => session.rows(DATABASES))) {
    let outcome: Outcome | null = null;
    for (let attempt = 1; isOpen === 't' && attempt <= ATTEMPTS && outcome?.failures.size !== 0; attempt++)
      try {
        outcome = await compareOnce(context, [standby, winner], name as string, outcome);
      } catch (error) {
        if (!isRetryable(error)) throw error;
        if (attempt === ATTEMPTS) context.say(`The database ${name} was not compared (${error.message}).`);
      }
    compared += outcome?.compared ?? 0;
    for (const failure of outcome?.failures.values() ?? []) {
      if (failure.endsWith(DIFFERS))
        throw refusal(
          `${failure} between ${standby.node} and ${winner.node}: copy that standby anew with pg_basebackup, and run the same command again`,
        );
      context.say(`${failure}.`);
    }
  }
  context.say(`Tables that are equal on ${standby.node} and ${winner.node}: ${compared}.`);
}
