/**
 * The fence of a PostgreSQL primary. It survives a restart, and has three layers, because each alone leaks. `pg_hba.conf` admits no
 * application. Background jobs, which pass it, get read-only transactions. A commit that overrides that waits for a synchronous
 * standby that does not exist, whose name tells `watch` that this is a fence.
 */
import { FENCE_DATABASE, FENCE_STANDBY, standbysNeeded } from '../../watch/index.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import { closedDatabases, closedRoles, withoutRules, withRules } from './access-rules.ts';
import { recordInterruptions, recordReplication, recordSessionsEnded } from './acknowledgements.ts';
import { synchronousKey } from './prevention.ts';
import { IS_FENCED, IS_SUPERUSER, RESCUER, type Server } from './server.ts';
import { APPLICATION, NOT_ADMITTED, withSession } from './session.ts';
import { changing, restoring } from './settings.ts';

const READ_ONLY = '25006';

/** Without autovacuum no transaction id is used, so an unchanged snapshot proves that nothing was written. The WAL is kept for the save. */
const FENCE_SETTINGS = {
  default_transaction_read_only: 'on',
  synchronous_standby_names: FENCE_STANDBY,
  autovacuum: 'off',
  wal_keep_size: '1000GB',
};

/** Patroni writes nothing, and could not connect again. `watch` only reads, unless its canary runs into the read-only default. */
const OTHER_SESSIONS = `FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND backend_type IN ('client backend', 'autovacuum worker')
  AND application_name !~ '^(Patroni|${APPLICATION}$)' AND (application_name <> 'lightcone' OR backend_xid IS NOT NULL)`;
const END_SESSIONS = `SELECT pg_terminate_backend(pid) ${OTHER_SESSIONS}`;

/** The SQLSTATE with which an attempt fails. Null: it succeeds. */
const failureOf = (attempt: Promise<unknown>): Promise<string | null> =>
  attempt.then(
    () => null,
    (error: unknown) => (error instanceof ServerError ? error.reason : Promise.reject(error)),
  );

/** A login that the fence must refuse. Null: there is no other database or role. */
type Outsider = { readonly database: string } | { readonly user: string; readonly password: '' } | null;

async function outsiderOf(server: Server, isSuperuser: boolean): Promise<Outsider> {
  const name = await server.use((session) =>
    session.value(
      isSuperuser
        ? `SELECT datname FROM pg_database WHERE datallowconn AND datname <> '${FENCE_DATABASE}' AND datname !~ '[[:cntrl:]]' ORDER BY oid DESC`
        : "SELECT rolname FROM pg_roles WHERE rolcanlogin AND NOT rolsuper AND rolname <> current_user AND rolname !~ '[[:cntrl:]]' ORDER BY oid DESC",
    ),
  );
  if (name === null) return null;
  return isSuperuser ? { database: name } : { user: name, password: '' };
}

/** Whether the rules and settings are in force: a login is refused, and so is a write in a session that is admitted. */
async function refusesWrites(server: Server, outsider: Outsider, database: string): Promise<true | string> {
  if (!(await server.holds(IS_FENCED))) return 'its settings are unchanged';
  const login = outsider === null ? NOT_ADMITTED : await failureOf(withSession(server.plain(outsider), async () => null));
  if (login !== NOT_ADMITTED) return 'pg_hba.conf still admits applications';
  const write = await failureOf(
    withSession(server.plain({ database }), (session) => session.rows('BEGIN; CREATE TEMP TABLE probe (); ROLLBACK')),
  );
  return write === READ_ONLY ? true : 'a write was not refused: this role or database overrides default_transaction_read_only';
}

async function fence(server: Server, context: StepContext): Promise<void> {
  if (await server.holds('pg_is_in_recovery()')) return context.say(`${server.node} has become a standby, which takes no writes.`);
  const isSuperuser = await server.holds(IS_SUPERUSER);
  if (context.recall(synchronousKey(server.node)) === undefined) {
    const names = await server.use((session) =>
      session.value(`SELECT nullif(current_setting('synchronous_standby_names'), '${FENCE_STANDBY}')`),
    );
    context.remember(synchronousKey(server.node), standbysNeeded(names ?? ''));
  }
  const outsider = await outsiderOf(server, isSuperuser);
  const own = await server.use((session) => session.value('SELECT current_user::regrole::oid'));
  const rules = withRules(isSuperuser ? closedDatabases : closedRoles(`NOT rolsuper AND oid <> ${own}`));
  const statements = [...(await changing(context, server, FENCE_SETTINGS)), ...rules];
  const isClosed = (): Promise<true | string> =>
    refusesWrites(server, outsider, isSuperuser ? FENCE_DATABASE : server.address.login.database);
  const isEmpty = (): Promise<true | string> =>
    server.use(async (session) => {
      const left = await session.rows(isSuperuser ? END_SESSIONS : `SELECT pid ${OTHER_SESSIONS}`);
      return left.length === 0 || `${left.length} sessions are left`;
    });
  const check = async (): Promise<true | string> => {
    const closed = await isClosed();
    if (closed !== true) return closed;
    await recordInterruptions(context, server);
    return await isEmpty();
  };
  await recordReplication(context, server);
  await server.asSuperuser(context, 'fence', isSuperuser ? statements : [...statements, 'SELECT pg_sleep(1)', END_SESSIONS], check);
  await recordSessionsEnded(context, server);
  context.say(`Fenced: ${server.node} refuses logins of applications (SQLSTATE ${NOT_ADMITTED}) and writes (${READ_ONLY}).`);
}

/** Runs the statements, which must restore the settings, and takes the rules away. */
export function unfence(server: Server, statements: readonly string[], context: StepContext): Promise<void> {
  const check = async (): Promise<true | string> => !(await server.holds(IS_FENCED)) || 'it still has the settings of the fence';
  return server.asSuperuser(context, 'unfence', [...statements, ...withoutRules], check);
}

export const fenceStep = (server: Server): Step => ({
  id: `fence ${server.node}`,
  title: `Fence ${server.node}: close pg_hba.conf, make it read-only, end its sessions, and prove it by a refused write`,
  undo: {
    title: `restore the settings and pg_hba.conf of ${server.node}`,
    run: (context) => unfence(server, [`DROP ROLE IF EXISTS ${RESCUER}`, ...restoring(context, server.node)], context),
  },
  run: (context) => fence(server, context),
});
