/** What would keep the losers from following a winner with their own configuration. It only reads. */
import { shellWord } from '../../../../verdicts/report/index.ts';
import type { HostCommands } from '../../host-commands.ts';
import { installationOf } from '../installation.ts';
import { IS_SUPERUSER, type Server } from '../server.ts';
import { leadsTo, listsStandby, parseConninfo } from './conninfo.ts';
import { passwordAdvice } from './keep.ts';
import { inspectReplication, type Remarks } from './probes.ts';
import { type Profile, profileOf, settingOf } from './profile.ts';
import { isOnThisHost } from './same-host.ts';
import { FIND_PLACE } from './scripts.ts';
import { overrideObstacles, targetOverrides, unsafeToInherit } from './standby-settings.ts';

interface Party {
  readonly server: Server;
  readonly profile: Profile;
}

type Commands = HostCommands[string];

const TOOLS = 'find grep sed cp sync';

async function hostObstacles({ server, profile }: Party): Promise<readonly string[]> {
  if (!(await server.holds(IS_SUPERUSER))) return [];
  if (!(await server.succeeds(`for tool in ${TOOLS}; do command -v $tool >/dev/null || exit 1; done; ${FIND_PLACE}`)))
    return [
      `${server.node} cannot put its configuration aside: give its user sh, ${TOOLS.replaceAll(' ', ', ')}, and the right to write /var/tmp or the parent of its data folder`,
    ];
  const trigger = settingOf(profile, 'promote_trigger_file');
  if (trigger === '' || !(await server.succeeds(`test -e ${shellWord(trigger)}`))) return [];
  return [`${server.node} would promote itself, because its promote_trigger_file exists: remove ${trigger}`];
}

/** Host commands without `configure` start a remote server with the winner's files. */
async function startsUnrestored({ server, profile }: Party, { start, rewind, replace, configure }: Commands): Promise<boolean> {
  if (configure !== undefined || start === undefined || (rewind ?? replace) === undefined) return false;
  return !(await isOnThisHost(server, settingOf(profile, 'data_directory')));
}

/** Whether a command visibly leaves a data folder that starts as a primary. */
export const leavesPrimary = (command: readonly string[] = []): boolean =>
  /\bpg_(rewind|basebackup)\s/.test(command.join(' ')) && !/\s-[a-zA-Z]*R|--write-recovery-conf|standby\.signal/.test(command.join(' '));

async function firstStartObstacles({ server, profile }: Party, winner: Party, { rewind, replace }: Commands): Promise<readonly string[]> {
  if (leavesPrimary(rewind) || leavesPrimary(replace))
    return [`${server.node} would start as an open primary: add --write-recovery-conf to its commands \`rewind\` and \`replace\``];
  const names = [...unsafeToInherit(profile, winner.profile)];
  if (!(await winner.server.holds(IS_SUPERUSER))) names.push(...Object.keys(targetOverrides(winner.profile)));
  const mayLoseWalFolder = replace !== undefined && !replace.join(' ').includes('--waldir');
  if (mayLoseWalFolder && (await server.holds(IS_SUPERUSER)) && (await server.succeeds('test -L pg_wal'))) names.push('WAL folder');
  if (names.length === 0) return [];
  return [
    `the command \`start\` would start ${server.node} without its own ${names.join(', ')}: add a command \`configure\` that runs \`sh {script}\` on its host as the server's user, or leave \`start\` out`,
  ];
}

/** A command that calls a script of the user's own cannot be judged. */
async function tablespaceObstacles({ server, profile }: Party, { rewind, replace = [] }: Commands): Promise<readonly string[]> {
  const text = replace.join(' ');
  if (!text.includes('pg_basebackup') || /pg_basebackup.*\s(-T|--tablespace-mapping)/s.test(text)) return [];
  const ignored = Object.values(profile.tablespaces).filter((path) => !text.includes(path));
  if (ignored.length === 0 || (rewind !== undefined && (await installationOf(server)).canRewind)) return [];
  return [
    `the command \`replace\` of ${server.node} ignores its tablespaces in ${ignored.join(', ')}: move them away and map them with --tablespace-mapping, or leave \`replace\` out`,
  ];
}

function conninfoObstacles({ profile }: Party, winner: Server): readonly string[] {
  const setting = profile.settings.get('primary_conninfo');
  if (setting?.origin !== 'command line' || leadsTo(parseConninfo(setting.value), winner.address)) return [];
  return [
    `${profile.node} has primary_conninfo on its command line, so it would not follow ${winner.node}: move that into a file, and restart it`,
  ];
}

/** A role that cannot replicate at all is an outdated login, which the resync replaces. Groups and patterns are taken to match. */
const IS_SHUT_OUT = `EXISTS (SELECT FROM pg_roles WHERE rolname = $1::text AND rolcanlogin AND (rolsuper OR rolreplication))
  AND bool_and(name NOT IN ('all', $1::text) AND name !~ '^[+/]')
  FROM pg_hba_file_rules, unnest(user_name) name WHERE 'replication' = ANY(database) AND auth_method <> 'reject'`;

async function loginObstacles({ profile }: Party, winner: Server): Promise<readonly string[]> {
  const user = parseConninfo(settingOf(profile, 'primary_conninfo')).get('user');
  if (user === undefined || !(await winner.holds(IS_SUPERUSER))) return [];
  if (!(await winner.use((session) => session.holds(IS_SHUT_OUT, [user])))) return [];
  return [
    `${winner.node} does not admit the role ${user}, as which ${profile.node} replicates: add a line for \`replication\` to its pg_hba.conf`,
  ];
}

async function slotObstacles(losers: readonly Party[], winner: Party): Promise<readonly string[]> {
  const rows = await winner.server.use((session) =>
    session.rows("SELECT slot_name, active OR slot_type <> 'physical' FROM pg_replication_slots"),
  );
  const isTaken = new Map(rows.map(([name, taken]) => [name, taken === 't']));
  const { node } = winner.server;
  const obstacles: string[] = [];
  for (const { profile } of losers) {
    const slot = settingOf(profile, 'primary_slot_name');
    if (slot === '') continue;
    if (isTaken.get(slot) === true)
      obstacles.push(`${profile.node} would share the slot ${slot} of ${node} with another consumer: change its primary_slot_name`);
    isTaken.set(slot, true);
  }
  if (isTaken.size > Number(settingOf(winner.profile, 'max_replication_slots')))
    obstacles.push(`${node} needs ${isTaken.size} replication slots: raise max_replication_slots, or drop a slot`);
  return obstacles;
}

/** Which standbys are synchronous is the winner's setting, and stays. */
async function roleNotes({ server }: Party, winner: Profile): Promise<readonly string[]> {
  const rows = await server.use((session) => session.rows("SELECT application_name FROM pg_stat_replication WHERE sync_state <> 'async'"));
  const listed = settingOf(winner, 'synchronous_standby_names');
  return rows
    .filter(([name]) => !listsStandby(listed, '*') && !listsStandby(listed, name ?? ''))
    .map(
      ([name]) =>
        `if ${winner.node} is kept, the standby ${name} is no longer synchronous, unless you add it to synchronous_standby_names there`,
    );
}

export async function inspectConfiguration(servers: readonly Server[], kept: Server, hosts: HostCommands): Promise<Remarks> {
  const partyOf = async (server: Server): Promise<Party> => ({ server, profile: await profileOf(server) });
  const [winner, losers] = await Promise.all([partyOf(kept), Promise.all(servers.map(partyOf))]);
  const obstacles = [...(await slotObstacles(losers, winner))];
  const notes: string[] = [];
  for (const loser of losers) {
    const commands = hosts[loser.server.node] ?? {};
    if (await startsUnrestored(loser, commands)) {
      obstacles.push(...(await firstStartObstacles(loser, winner, commands)));
      notes.push(
        `if ${loser.server.node} loses, its first start has the winner's files and may admit readers: a command \`configure\` prevents that`,
      );
    }
    const shutOut = await loginObstacles(loser, kept);
    const replication = await inspectReplication(loser.server, kept, commands);
    obstacles.push(
      ...overrideObstacles(loser.profile, winner.profile),
      ...conninfoObstacles(loser, kept),
      ...(shutOut.length > 0 ? shutOut : replication.obstacles),
      ...(await hostObstacles(loser)),
      ...(await tablespaceObstacles(loser, commands)),
    );
    notes.push(...replication.notes, ...(await roleNotes(loser, winner.profile)));
    notes.push(`if ${kept.node} is kept and ${await passwordAdvice(loser.server.node, kept)}`);
  }
  return { obstacles, notes };
}
