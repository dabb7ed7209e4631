/** What would keep a server from being fenced, copied or resynced if its side loses. It only reads. */
import { shellWord } from '../../../verdicts/report/index.ts';
import { FENCE_DATABASE } from '../../watch/index.ts';
import { MAY_READ_WAL, MAY_REPLICATE } from './copy/obtain-backup.ts';
import { UNLOGGED_RELATIONS } from './copy/unlogged.ts';
import { HAS_TARGET } from './replay.ts';
import { IS_SUPERUSER, type Server } from './server.ts';
import { isRefusal, TOO_MANY_CONNECTIONS, withSession } from './session.ts';

const WITHOUT_COPY = 'or copy it yourself and add --have-copy';

const texts = async (server: Server, query: string): Promise<readonly string[]> =>
  (await server.use((session) => session.rows(query))).map(([text]) => text as string);

/** A reload ignores a file that has an error. The text of the error is left out, because it may quote a password. */
const FILE_ERRORS = `SELECT format('line %s of %s', line_number, current_setting('hba_file')) FROM pg_hba_file_rules WHERE error IS NOT NULL
  UNION ALL SELECT format('line %s of %s', sourceline, sourcefile) FROM pg_file_settings
    WHERE error IS NOT NULL AND error <> 'setting could not be applied' AND error NOT LIKE '%without restarting%'`;

/** The fence keeps all WAL, and a copy begins and ends with a new segment. A server that cannot write its WAL shuts down. */
const SPARE_SEGMENTS = 3;

/** A shell without `df` shows no obstacle. */
async function spaceObstacles(server: Server): Promise<readonly string[]> {
  const [size] = await texts(server, "SELECT setting FROM pg_settings WHERE name = 'wal_segment_size'");
  const kilobytes = (SPARE_SEGMENTS * Number(size)) / 1024;
  const isFull = await server.succeeds(`df -Pk pg_wal/. | awk 'NR == 2 && $4 < ${kilobytes} { full = 1 } END { exit !full }'`);
  return isFull ? [`${server.node} has less than ${kilobytes / 1024} MB free for its WAL, and would shut down: free some space there`] : [];
}

/** No function of SQL shows the permissions of a file, so the server's shell is asked. Null: it has none that answers. */
async function canWriteRules(server: Server): Promise<boolean | null> {
  const succeeds = (command: string): Promise<boolean> => server.succeeds(command);
  const [path = ''] = await texts(server, "SELECT current_setting('hba_file')");
  const file = shellWord(path);
  const backup = `${file}.lightcone`;
  if (await succeeds(`test -w ${file} && if test -e ${backup}; then test -w ${backup}; else test -w "$(dirname ${file})"; fi`)) return true;
  return (await succeeds('test -d "$(dirname .)"')) ? false : null;
}

/** Each server of a losing side gets rules in `pg_hba.conf`, and is restarted. */
export async function fileObstacles(server: Server): Promise<readonly string[]> {
  const { node } = server;
  if (!(await server.holds(IS_SUPERUSER))) return [];
  const errors = (await texts(server, FILE_ERRORS)).map((place) => `${node} cannot load its configuration: correct ${place}`);
  errors.push(...(await spaceObstacles(server)));
  if ((await canWriteRules(server)) !== false) return errors;
  return [...errors, `${node} cannot write its pg_hba.conf, or a copy beside it: let the server's own user write that file and its folder`];
}

/** ALTER SYSTEM overrides neither of these sources. */
const FIXED_SETTINGS = `SELECT name || ' on its command line' FROM pg_settings WHERE name = 'synchronous_standby_names' AND source = 'command line'
  UNION SELECT 'default_transaction_read_only for this user or its database' FROM pg_db_role_setting, unnest(setconfig) setting
    WHERE setting ~* '^default_transaction_read_only=(of|f|n|0)' AND setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = current_user))
      AND setdatabase IN (0, (SELECT oid FROM pg_database
        WHERE datname = CASE WHEN ${IS_SUPERUSER} THEN '${FENCE_DATABASE}' ELSE current_database() END))`;
const SUBSCRIPTIONS = `SELECT string_agg(format('%s in %s', subname, datname), ', ') FROM pg_subscription JOIN pg_database d ON d.oid = subdbid
  WHERE subenabled HAVING count(*) > 0`;
/** Since PostgreSQL 17. Such a trigger may write at each login, which fails behind the fence. */
const LOGIN_TRIGGERS = `SELECT string_agg(datname, ', ') FROM pg_database d
  WHERE to_jsonb(d) ->> 'dathasloginevt' = 'true' AND current_setting('event_triggers', true) = 'on' HAVING count(*) > 0`;
/** A session of the recovery sets the read-only default itself, which hides where that came from. */
const IS_WRITABLE_BY_COMMAND = "source = 'command line' AND setting = 'off' FROM pg_settings WHERE name = 'default_transaction_read_only'";

export async function fenceObstacles(server: Server): Promise<readonly string[]> {
  const { node } = server;
  const fixed = [...(await texts(server, FIXED_SETTINGS))];
  if (await withSession(server.plain({ database: await server.controlDatabase() }), (session) => session.holds(IS_WRITABLE_BY_COMMAND)))
    fixed.push('default_transaction_read_only on its command line');
  return [
    ...fixed.map((what) => `${node} has ${what}, which the fence cannot override: remove that`),
    ...(await texts(server, LOGIN_TRIGGERS)).map(
      (names) => `${node} has login triggers in ${names}: run ALTER SYSTEM SET event_triggers = off and SELECT pg_reload_conf() there`,
    ),
    ...(await texts(server, SUBSCRIPTIONS)).map(
      (names) => `the subscriptions of ${node} would write behind its fence: run ALTER SUBSCRIPTION ... DISABLE for ${names}`,
    ),
  ];
}

export async function replayObstacles(server: Server): Promise<readonly string[]> {
  if (!(await server.holds(HAS_TARGET))) return [];
  return [`${server.node} has a recovery target, so it would not replay all that it has received: remove that, and restart it`];
}

async function backupObstacles(server: Server): Promise<readonly string[]> {
  const { node } = server;
  const full = `${node} has no free WAL sender for its copy: raise max_wal_senders, end a replication session, ${WITHOUT_COPY}`;
  if (await server.holds("current_setting('max_wal_senders')::int <= (SELECT count(*) FROM pg_stat_replication)")) return [full];
  if (!(await server.holds(MAY_REPLICATE))) return [];
  try {
    return await withSession(server.replicate(), async () => []);
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return [
      error.reason === TOO_MANY_CONNECTIONS ? full : `${node} refuses a replication session (${error.message}): allow it, ${WITHOUT_COPY}`,
    ];
  }
}

const UNREADABLE = `SELECT string_agg(c.oid::regclass::text, ', ') FROM ${UNLOGGED_RELATIONS}
  AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT') AND NOT row_security_active(c.oid))`;
/** Only a superuser can list the files of a database that admits nobody. */
const CLOSED_WITH_UNLOGGED = `SELECT datname FROM pg_database d WHERE NOT datallowconn AND datconnlimit <> -2
  AND EXISTS (SELECT FROM pg_ls_dir('base/' || d.oid, true, false) name WHERE name LIKE '%\\_init')`;

/** A superuser reads them as the rescuer, whom the fence admits to every database. */
async function unloggedObstacles(server: Server): Promise<readonly string[]> {
  const { node } = server;
  if (await server.holds(IS_SUPERUSER))
    return (await texts(server, CLOSED_WITH_UNLOGGED)).map(
      (name) =>
        `the database ${name} of ${node} has unlogged tables, and admits nobody to copy them: set its ALLOW_CONNECTIONS, ${WITHOUT_COPY}`,
    );
  const obstacles: string[] = [];
  for (const name of await texts(
    server,
    'SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND NOT datistemplate',
  )) {
    const problem = await withSession(server.open(name), (session) => session.value(UNREADABLE)).catch((error: unknown) =>
      isRefusal(error) ? error.message : Promise.reject(error),
    );
    if (problem !== null)
      obstacles.push(`this user cannot copy the unlogged tables of ${name} at ${node} (${problem}): grant it that, ${WITHOUT_COPY}`);
  }
  return obstacles;
}

async function laterWalObstacles(server: Server): Promise<readonly string[]> {
  const { node } = server;
  const obstacles: string[] = [];
  if (!(await server.holds(MAY_READ_WAL)))
    obstacles.push(`this user cannot copy the WAL that the standby ${node} has received: use a superuser, ${WITHOUT_COPY}`);
  if (!(await server.holds('full_page_writes FROM pg_control_checkpoint()')))
    obstacles.push(
      `the standby ${node} allows no base backup, because its primary had full_page_writes off: stop it, copy its folder, start it, and add --have-copy`,
    );
  return obstacles;
}

export async function copyObstacles(server: Server, isPrimary: boolean): Promise<readonly string[]> {
  return [...(await backupObstacles(server)), ...(await (isPrimary ? unloggedObstacles : laterWalObstacles)(server))];
}
