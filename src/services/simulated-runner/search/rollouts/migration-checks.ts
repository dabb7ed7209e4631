/** Whether the steps that a rollout takes for migrations are migrations, and have done their work. Tools may exit with 0 although they have not. */
import { groupBy, LightconeError } from '../../../../base/core/index.ts';
import type { ProgramDatabases } from '../../../definition/index.ts';
import { oneLine } from '../../../wire/index.ts';
import { createQueries } from '../../databases/queries.ts';
import { isServerFailure } from '../../run/operations/probe.ts';
import { errorCodeOf } from '../../run/rollout/oracle/behaviour.ts';
import { lacksSchema } from '../../run/rollout/oracle/causes.ts';
import type { Message, RolloutLog } from '../../run/rollout/oracle/log.ts';
import type { Release } from '../../run/rollout/settings.ts';
import { stopRun } from '../../runtime/process/life.ts';

export const NAME_MIGRATIONS = "name the steps that a deployment runs, as in `upgradeFrom: { migrate: { command: 'npm run migrate' } }`";

const DESTROYS_ROWS = /\b(drop +(table|schema|database)|truncate( +table)?) +[^;]*|\bdelete +from +[\w."`\\]+ *(?=;|"|$)/i;
const DESTROYS_DOCUMENTS = /^(dropDatabase|FLUSH(ALL|DB)|\S+\.(drop\(|delete\(\{\}\)))/i;
/** PostgreSQL and MySQL: a table, a column, an index or another object exists already. */
const EXISTS_ALREADY = /^(42P0[467]|42701|42710|42723|10(50|60|61))$/;
const MOST_NAMED = 5;

const COLUMNS = {
  postgres: "SELECT table_name || '.' || column_name AS name FROM information_schema.columns WHERE table_schema = current_schema()",
  mysql: "SELECT concat(table_name, '.', column_name) AS name FROM information_schema.columns WHERE table_schema = database()",
};

/** Within a simulated process: each `table.column` of the program's SQL databases. */
export async function readColumns(program: ProgramDatabases): Promise<readonly string[]> {
  const { sql } = createQueries(program);
  const columns: string[] = [];
  for (const server of ['postgres', 'mysql'] as const)
    if (program.databases.includes(server))
      for (const { name } of await sql<{ name: string }>(COLUMNS[server], [], { server })) columns.push(name);
  return columns.sort();
}

/** A whole file may be one message. A table of locks is the tool's own. */
function destructionIn({ exchange, peer }: Message): string | undefined {
  const text = (exchange.whole ?? exchange.text).replace(/\\[nrt]|\s/g, ' ');
  const found = peer === 'mongodb' || peer === 'redis' ? (DESTROYS_DOCUMENTS.test(text) ? text : undefined) : DESTROYS_ROWS.exec(text)?.[0];
  return exchange.failed || /(^|[\W_])locks?\b/i.test(found ?? '') ? undefined : found;
}

/** `log` is of a run in which the steps ran on databases that they had prepared themselves. Throws LC_USAGE unless they left those alone. */
export function checkRepeatable({ failedMigration, messages }: RolloutLog): void {
  const destroys = messages.find((message) => message.process.migration !== undefined && destructionIn(message) !== undefined);
  const label = destroys?.process.migration ?? failedMigration?.label;
  if (label === undefined) return;
  const what = destroys === undefined ? `fails (${failedMigration?.reason[0]})` : `sends ${destructionIn(destroys)}`;
  const message = `a rollout cannot migrate with ${label}: on a database that is set up, it ${oneLine(what, 300)}; ${NAME_MIGRATIONS}`;
  throw stopRun(new LightconeError('LC_USAGE', message));
}

/** For each step that counts as done, although its last statement has failed. */
export function describeSwallowedErrors({ messages, failedMigration }: RolloutLog): readonly string[] {
  const own = messages.filter(({ process, exchange }) => process.migration !== undefined && exchange.control !== 'rollback');
  return [...groupBy(own, ({ process }) => process.migration as string)].flatMap(([label, sent]) => {
    const last = sent.at(-1) as Message;
    const code = errorCodeOf(last);
    if (code === undefined || EXISTS_ALREADY.test(code) || label === failedMigration?.label) return [];
    return [`the migration ${label} ended as a success, although its last statement got ${last.exchange.result}`];
  });
}

/** Undefined if the rollout has led to the columns that the new release gets from its own `setup`. */
export function describeOtherSchema(migrated: readonly string[], wanted: readonly string[]): string | undefined {
  const listed = (verb: string, these: readonly string[], others: readonly string[]): readonly string[] => {
    const names = these.filter((name) => !others.includes(name));
    return names.length === 0 ? [] : [`${verb} ${names.slice(0, MOST_NAMED).join(', ')}${names.length > MOST_NAMED ? ' and more' : ''}`];
  };
  const differences = [...listed('lacks', wanted, migrated), ...listed('still has', migrated, wanted)];
  return differences.length === 0
    ? undefined
    : `the schema of the new release's \`setup\`: after the rollout, the database ${differences.join(', and ')}`;
}

/**
 * An operation that works on only one release is new or removed. That cannot be said if it misses a table or a column on the other
 * release, or if the new release answers it with a server error. `others` are the operations that work on the other release.
 */
export function describeBrokenOperation(
  release: Release,
  { messages, operations }: RolloutLog,
  others: readonly string[],
): readonly string[] {
  const working = new Set(operations.flatMap(({ result }) => (result.ok ? [result.name] : [])));
  for (const { result } of operations.filter(({ result: { name } }) => others.includes(name) && !working.has(name))) {
    const failed = messages.find((one) => one.sentUs >= result.startMs * 1000 && one.sentUs <= result.endMs * 1000 && lacksSchema(one));
    if (failed !== undefined)
      return [`the ${release} release does not fit its own \`setup\`: ${result.name} got ${failed.exchange.result}`];
    if (release === 'new' && isServerFailure(result.error))
      return [`${result.name} works on the old release, but gets ${result.error} on the new one, even without a rollout`];
  }
  return [];
}
