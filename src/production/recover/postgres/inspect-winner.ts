/** What would keep the losers from becoming standbys of a winner. It only reads. */
import { IS_SUPERUSER, type Server } from './server.ts';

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
