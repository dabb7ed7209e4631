/** Tries on a losing server's host what it will do as a standby: log in at the winner, and ask its WAL archive for a newer timeline. */
import type { HostCommands } from '../../host-commands.ts';
import { ServerError } from '../../step.ts';
import { IS_SUPERUSER, PROGRAM_FAILED, type Server } from '../server.ts';
import { literal } from '../sql-text.ts';
import { formatConninfo, leadsTo, optionsMatching, parseConninfo } from './conninfo.ts';
import { currentSetting, isOutdatedLogin } from './keep.ts';
import { scriptStatement } from './scripts.ts';

const scriptFails = (server: Server, script: string, variables: { readonly [name: string]: string }): Promise<boolean> =>
  server.run([scriptStatement(script, variables)]).then(
    () => false,
    (error: unknown) => (error instanceof ServerError && error.reason === PROGRAM_FAILED ? true : Promise.reject(error)),
  );

/** Only a refusal fails. The fence must not wait until the sides can reach each other. */
const LOG_IN = `answer=$(LC_ALL=C "$programs/psql" -Xw -d "$conninfo" -c IDENTIFY_SYSTEM 2>&1 </dev/null) || case $answer in
  *'no password supplied'*|*'password authentication failed'*) [ -n "$has_password" ] || exit 1;;
  *pg_hba.conf*) exit 1;;
esac`;

/** Patroni writes a new login and password file for each leader. */
const HAS_PATRONI = "EXISTS (SELECT FROM pg_stat_activity WHERE application_name LIKE 'Patroni%')";

/** A password of `primary_conninfo` is left out, because the host's list of processes would show it. `isOutdatedLogin` tries it. */
export async function replicationObstacles(
  server: Server,
  winner: Server,
  { rewind, replace }: HostCommands[string],
): Promise<readonly string[]> {
  const own = parseConninfo(await currentSetting(server, 'primary_conninfo'));
  const isAddressKnown = leadsTo(own, winner.address) || ((rewind ?? replace)?.join(' ').includes('{keepHost}') ?? true);
  if (own.size === 0 || own.has('sslpassword') || !isAddressKnown) return [];
  if (!(await server.holds(`${IS_SUPERUSER} AND NOT ${HAS_PATRONI}`))) return [];
  const { host, port } = winner.address;
  const login = optionsMatching(own, /^(user|passfile|service|channel_binding|(ssl|gss|krb)\w+)$/);
  const isRefused = await scriptFails(server, LOG_IN, {
    programs: "(SELECT setting FROM pg_config WHERE name = 'BINDIR')",
    conninfo: literal(formatConninfo({ ...login, host, port, dbname: 'replication', replication: 'true', connect_timeout: 2 })),
    has_password: literal(own.has('password') ? 'yes' : ''),
  });
  if (!isRefused || (await isOutdatedLogin(own, winner))) return [];
  return [
    `${server.node} cannot log in at ${winner.node} with its primary_conninfo: add ${winner.node} to its password file, or its host to the lines for \`replication\` in the winner's pg_hba.conf`,
  ];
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
  const file = `${(winnerTimeline + 1).toString(16).toUpperCase().padStart(8, '0')}.history`;
  const restore = `replace(replace(replace(current_setting('restore_command'), '%f', '${file}'), '%p', '${RESTORED_HISTORY}'), '%r', repeat('0', 24))`;
  const hasFile = await scriptFails(server, LACKS_FILE, { restore });
  return hasFile ? [`${fault}: move ${file} out of the archive, or clear its restore_command`] : [];
}
