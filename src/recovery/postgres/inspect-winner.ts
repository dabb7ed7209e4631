/** What would keep the losers from becoming standbys of a winner. It only reads. */
import { IS_SUPERUSER, type Server } from './server.ts';

/** A standby does not start with a lower value of one of these than its primary has. */
const LIMITS = ['max_connections', 'max_worker_processes', 'max_wal_senders', 'max_prepared_transactions', 'max_locks_per_transaction'];

interface Setting {
  readonly name: string;
  readonly value: string;
  /** Whether it comes from the data folder, which a resync replaces. Null: this user cannot see that, or it is on the command line. */
  readonly isInData: boolean | null;
}

const setting = (name: string): string => `(SELECT setting FROM pg_settings WHERE name = '${name}')`;

/** A value that no file sets belongs to the main configuration file. */
const SETTINGS = `SELECT name, setting AS value, CASE WHEN source <> 'command line'
    THEN starts_with(coalesce(sourcefile, ${setting('config_file')}), ${setting('data_directory')} || '/') END AS "isInData",
  coalesce(sourcefile LIKE '%postgresql.auto.conf', false) AS "isAltered"
  FROM pg_settings WHERE name = ANY($1)`;

export type StartSettings = ReadonlyMap<string, Setting & { readonly isAltered: boolean }>;

export async function startSettingsOf(server: Server): Promise<StartSettings> {
  const rows = await server.use((session) =>
    session.objects<Setting & { readonly isAltered: boolean }>(SETTINGS, [[...LIMITS, 'hot_standby']]),
  );
  return new Map(rows.map((row) => [row.name, row]));
}

export interface StartProblems {
  readonly obstacles: readonly string[];
  /** Where it is not known which value the standby will have. */
  readonly notes: readonly string[];
}

/** Judges the values that `node` will have after its files are replaced with those of `winner`. */
export function startProblems(node: string, own: StartSettings, winner: string, others: StartSettings): StartProblems {
  const problems = { obstacles: [] as string[], notes: [] as string[] };
  for (const [name, mine] of own) {
    const theirs = others.get(name);
    if (theirs === undefined) continue;
    const isInherited = mine.isInData !== null && (theirs.isAltered || (mine.isInData && theirs.isInData === true));
    const value = isInherited ? theirs.value : mine.value;
    const list = isInherited || mine.isInData === false ? problems.obstacles : problems.notes;
    if (name === 'hot_standby' && value === 'off')
      list.push(`as a standby, ${node} would admit no session: turn hot_standby on at ${isInherited ? winner : node}`);
    else if (Number(value) < Number(theirs.value))
      list.push(`${node} does not start as a standby of ${winner} with ${name} = ${value}: raise that to ${theirs.value}, and restart it`);
  }
  return problems;
}

const FREE_SENDERS = "SELECT current_setting('max_wal_senders')::int - (SELECT count(*) FROM pg_stat_replication)";
const ADMITS_STANDBYS =
  "EXISTS (SELECT FROM pg_hba_file_rules WHERE 'replication' = ANY(database) AND type <> 'local' AND auth_method <> 'reject')";
const MAY_FLUSH = "has_function_privilege('lo_create(oid)', 'EXECUTE') AND has_function_privilege('lo_unlink(oid)', 'EXECUTE')";

/** `standbys`: how many servers will be resynced. */
export async function winnerObstacles(winner: Server, standbys: number): Promise<readonly string[]> {
  const { node } = winner;
  const obstacles: string[] = [];
  const free = Number(await winner.use((session) => session.value(FREE_SENDERS)));
  // `pg_basebackup` takes two.
  if (free < standbys + 1)
    obstacles.push(
      `the resync needs ${standbys + 1} WAL senders at ${node}, where ${free} are free: raise max_wal_senders, or end a replication session`,
    );
  if ((await winner.holds(IS_SUPERUSER)) && !(await winner.holds(ADMITS_STANDBYS)))
    obstacles.push(`${node} admits no standby: add a line for \`replication\` to its pg_hba.conf`);
  if (!(await winner.holds(MAY_FLUSH)))
    obstacles.push(`this user cannot flush the WAL of ${node}: grant it EXECUTE on lo_create and lo_unlink`);
  return obstacles;
}
