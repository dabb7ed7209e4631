/** Tries on a losing server's host what it will do as a standby: log in at the winner, and ask its WAL archive for a newer timeline. */
import { type HostCommands, usesKeepHost } from '../../host-commands.ts';
import { loopbackObstacles } from '../../on-host.ts';
import type { StepContext } from '../../step.ts';
import { hex8 } from '../copy/wal-check.ts';
import { PROGRAMS } from '../installation.ts';
import { IS_SUPERUSER, type Server } from '../server.ts';
import { literal } from '../sql-text.ts';
import { type Conninfo, formatConninfo, leadsTo, optionsMatching, parseConninfo } from './conninfo.ts';
import { currentSetting, isOutdatedLogin, PROTECTION } from './keep.ts';
import { scriptStatement } from './scripts.ts';

export interface Remarks {
  readonly obstacles: readonly string[];
  readonly notes: readonly string[];
}

/** It succeeds if the login has the outcome `expected`. */
const LOG_IN = `outcome=admitted
answer=$(LC_ALL=C "$programs/psql" -Xw -d "$conninfo" -c IDENTIFY_SYSTEM 2>&1 </dev/null) || case $answer in
  *'no password supplied'*|*'password authentication failed'*) [ -n "$has_password" ] || outcome=refused;;
  *pg_hba.conf*|*certificate*|*'private key'*|*'SSL was required'*|*'authentication failed'*) outcome=refused;;
  *) outcome=unknown;;
esac
[ $outcome = "$expected" ]`;

/** Patroni writes a new login and password file for each leader. */
const HAS_PATRONI = "EXISTS (SELECT FROM pg_stat_activity WHERE application_name LIKE 'Patroni%')";

/** A password is left out, because the host's list of processes would show it. `isOutdatedLogin` tries it. */
async function loginVariables(own: Conninfo, keepsLogin: boolean, winner: Server): Promise<Record<string, string>> {
  const { host, port } = winner.address;
  const keepsAddress = keepsLogin && own.has('hostaddr') && leadsTo(own, winner.address);
  // Beside `hostaddr`, `host` is the name that the certificate and the password file must have.
  const name = keepsAddress ? own.get('host')?.split(',')[own.get('hostaddr')?.split(',').indexOf(host) ?? 0] : undefined;
  const address = name === undefined ? { host, port } : { host: name, hostaddr: host, port };
  const login = keepsLogin
    ? optionsMatching(own, /^(user|passfile|service|channel_binding|(ssl|gss|krb)\w+)$/)
    : { ...optionsMatching(own, PROTECTION), user: await winner.administrator() };
  return {
    programs: `(${PROGRAMS})`,
    conninfo: literal(formatConninfo({ ...login, ...address, dbname: 'replication', replication: 'true', connect_timeout: 2 })),
    has_password: literal(own.has('password') || !keepsLogin ? 'yes' : ''),
  };
}

/** Only a refusal is an obstacle. The fence must not wait until the sides can reach each other. */
export async function inspectReplication(server: Server, winner: Server, commands: HostCommands[string]): Promise<Remarks> {
  const seen = await server.use((session) => session.value("SELECT host(inet_server_addr()) || ':' || inet_server_port()"));
  const misled = loopbackObstacles(server.node, seen ?? server.node, winner.node, winner.address.host);
  if (misled.length > 0 && usesKeepHost(commands)) return { obstacles: misled, notes: [] };
  const unverified = (reason: string): Remarks => ({
    obstacles: [],
    notes: [`if ${winner.node} is kept, the replication login of ${server.node} there is not verified, because ${reason}`],
  });
  if (!(await server.holds(IS_SUPERUSER))) return unverified('this user is no superuser');
  if (await server.holds(HAS_PATRONI)) return unverified('Patroni writes that login');
  const own = parseConninfo(await currentSetting(server, 'primary_conninfo'));
  const keepsLogin = own.size > 0 && !(await isOutdatedLogin(own, winner));
  if ((commands.rewind ?? commands.replace) !== undefined && !keepsLogin) return unverified('your commands choose that login');
  if (!usesKeepHost(commands) && !leadsTo(own, winner.address)) return unverified('your commands choose the address');
  if (keepsLogin && own.has('sslpassword')) return unverified('its key needs a password');
  const variables = await loginVariables(own, keepsLogin, winner);
  const hasOutcome = async (expected: string): Promise<boolean> =>
    await server.programSucceeds(scriptStatement(LOG_IN, { ...variables, expected: literal(expected) }));
  if (await hasOutcome('unknown')) return unverified('psql on its host is missing, or gets no connection to the winner');
  if (!(await hasOutcome('refused'))) return { obstacles: [], notes: [] };
  const obstacle = keepsLogin
    ? `${server.node} cannot log in at ${winner.node} with its primary_conninfo: add ${winner.node} to its password file, or its host to the lines for \`replication\` in the winner's pg_hba.conf, or make its TLS options and the certificates fit that address`
    : `${server.node} would replicate as ${await winner.administrator()}, which ${winner.node} refuses: give it a primary_conninfo with your replication login, or add a line for \`replication\` to the winner's pg_hba.conf`;
  return { obstacles: [obstacle], notes: [] };
}

/** Waits while `pg_isready` on the server's host says "no response", with exit code 2. */
export async function awaitRoute(context: StepContext, server: Server, { node, address: { host, port } }: Server): Promise<void> {
  if (!(await server.holds(IS_SUPERUSER))) return;
  const variables = { programs: `(${PROGRAMS})`, conninfo: literal(formatConninfo({ host, port })) };
  const probe = scriptStatement('"$programs/pg_isready" -q -d "$conninfo" </dev/null || [ $? != 2 ]', variables);
  const advice = 'it gets no answer there: connect the sides, or use --undo and name the winner by another address';
  await context.until(`${server.node} reaches ${node}`, async () => (await server.programSucceeds(probe)) || advice);
}

/** PostgreSQL removes a file of this name before it restores a history file there. */
const RESTORED_HISTORY = 'pg_wal/RECOVERYHISTORY';
const LACKS_FILE = `rm -f ${RESTORED_HISTORY}; limit=; if command -v timeout >/dev/null; then limit='timeout 5'; fi
$limit sh -c "$restore" </dev/null >/dev/null 2>&1 || true
lacks=true; [ ! -s ${RESTORED_HISTORY} ] || lacks=false; rm -f ${RESTORED_HISTORY}; $lacks`;

/** A standby prefers its archive to its primary, and follows the newest timeline there (findNewestTimeLine in timeline.c). */
export async function archiveObstacles(server: Server, timeline: number, winnerTimeline: number): Promise<readonly string[]> {
  if (timeline < winnerTimeline || (await currentSetting(server, 'restore_command')) === '') return [];
  const fault = `${server.node} would read the discarded history from its WAL archive`;
  if (timeline === winnerTimeline && (await currentSetting(server, 'archive_mode')) !== 'off')
    return [`${fault}, where the files of both sides have the same names: clear its restore_command until it follows`];
  if (!(await server.holds(IS_SUPERUSER))) return [];
  const file = `${hex8(winnerTimeline + 1)}.history`;
  const restore = `replace(replace(replace(current_setting('restore_command'), '%f', '${file}'), '%p', '${RESTORED_HISTORY}'), '%r', repeat('0', 24))`;
  const hasFile = !(await server.programSucceeds(scriptStatement(LACKS_FILE, { restore })));
  return hasFile ? [`${fault}: move ${file} out of the archive, or clear its restore_command`] : [];
}
