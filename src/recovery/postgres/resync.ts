/** The steps that turn a server of the losing side into a standby of the winner: stop, `pg_rewind` or a new copy, start. */
import { isAnswering, type ReplicationGraph } from '../../monitor/index.ts';
import { isFailedCommand } from '../host-process.ts';
import { checkOnce, following, hasStopped, onHost } from '../on-host.ts';
import type { Side } from '../situation.ts';
import { Redo, type Step, type StepContext } from '../step.ts';
import { checkCopyExists } from './full-copy.ts';
import { cameBackKey, checkUnchanged, hasComeBack, saveResultOf } from './save.ts';
import { IS_FENCED, type Server } from './server.ts';

export interface Resync {
  /** The loser, or one of its followers. */
  readonly server: Server;
  readonly side: Side;
  readonly winner: Server;
  readonly winnerSide: Side;
  look(): Promise<ReplicationGraph>;
}

/** What the printed commands need, read while the server runs. A user without `pg_monitor` sees no paths. */
interface Installation {
  readonly folder: string;
  readonly options: string;
  readonly canRewind: boolean;
}

const setting = (name: string): string => `(SELECT setting FROM pg_settings WHERE name = '${name}')`;

/** The winner's files replace this server's, so what makes it itself goes on the command line. */
const INSTALLATION = `SELECT coalesce(${setting('data_directory')}, 'DATA_FOLDER') AS folder,
  (SELECT string_agg(format('-c %s=''%s''', name, replace(setting, '''', '''\\''''')), ' ' ORDER BY name) FROM pg_settings
    WHERE name IN ('port', 'listen_addresses', 'config_file', 'hba_file', 'ident_file', 'unix_socket_directories')) AS options,
  (${setting('wal_log_hints')} = 'on' OR ${setting('data_checksums')} = 'on') AND ${setting('full_page_writes')} = 'on' AS "canRewind"`;

export const installationOf = async (server: Server): Promise<Installation> =>
  (await server.use((session) => session.objects<Installation>(INSTALLATION)))[0] as Installation;

const LOGICAL_SLOTS = "SELECT string_agg(slot_name, ', ') FROM pg_replication_slots WHERE slot_type = 'logical'";

const keyOf = ({ server }: Resync): string => `installation of ${server.node}`;

const startCommand = ({ folder, options }: Installation): readonly string[] => [
  'pg_ctl',
  'start',
  '-D',
  folder,
  '-l',
  `${folder}/start.log`,
  '-o',
  options,
];

async function stop(context: StepContext, resync: Resync): Promise<void> {
  const { server, side, look } = resync;
  const checked = server.node === side.node ? saveResultOf(context, side.node).snapshot : 'follower';
  await checkOnce(context, `stop of ${server.node}`, checked, async () => {
    if (server.node === side.node) await checkUnchanged(context, server);
    context.remember(keyOf(resync), await installationOf(server));
    const slots = await server.use((session) => session.value(LOGICAL_SLOTS));
    if (slots !== null)
      context.say(`The logical slots of ${server.node} end here, so their consumers must start anew at the winner: ${slots}.`);
  });
  // A person may take hours, so the check goes on until the server has stopped.
  const isStopped = async (): Promise<true | string> => {
    const state = await hasStopped(look, server.node);
    if (state !== true && server.node === side.node) await checkUnchanged(context, server).finally(() => server.close());
    return state;
  };
  server.close();
  const { folder } = context.recall<Installation>(keyOf(resync)) as Installation;
  await onHost(context, server.node, 'stop', [['pg_ctl', 'stop', '-D', folder, '-m', 'fast']], isStopped);
}

export const stopStep = (resync: Resync): Step => ({
  id: `stop ${resync.server.node}`,
  title: `Stop ${resync.server.node} (on its host)${resync.server.node === resync.side.node ? ', if it has committed nothing since the save' : ''}`,
  undo: {
    title: `start ${resync.server.node}`,
    async run(context) {
      const installation = context.recall<Installation>(keyOf(resync));
      const answers = (): Promise<true | string> => resync.server.use(async () => true as const);
      if (installation !== undefined) await onHost(context, resync.server.node, 'start', [startCommand(installation)], answers);
    },
  },
  run: (context) => stop(context, resync),
});

/** Why `pg_rewind` would fail, or would succeed and leave the loser's rows in place. Null: it will do. */
function againstRewind(context: StepContext, resync: Resync): string | null {
  const { side, winnerSide, server } = resync;
  if (side.epoch === winnerSide.epoch) return 'both sides have the same timeline number, so pg_rewind would change nothing';
  if (hasComeBack(context, server.node)) return 'it has been a primary again since';
  if (!saveResultOf(context, side.node).hasWal) return 'the WAL since the fork is not known to be complete';
  return context.recall<Installation>(keyOf(resync))?.canRewind === true ? null : 'pg_rewind needs wal_log_hints or data checksums';
}

/** Whether it follows the winner. A server that came back as an open primary is a new split brain, which is fenced and saved anew. */
async function follows(context: StepContext, { server, side, winner, look }: Resync): Promise<true | string> {
  const graph = await look();
  const isPrimary = graph.servers.filter(isAnswering).some(({ node, role }) => node === server.node && role === 'primary');
  if (isPrimary && server.node === side.node && side.leads && !(await server.holds(IS_FENCED))) {
    context.remember(cameBackKey(server.node), true);
    throw new Redo(`fence ${server.node}`, `${server.node} has come back as a primary, because standby.signal is missing`);
  }
  return following(graph, server.node, winner.node);
}

async function printedCommands({ winner }: Resync, installation: Installation, isRewind: boolean): Promise<readonly (readonly string[])[]> {
  const { folder } = installation;
  const { host, port } = winner.address;
  const quote = (value: string): string => (/^[\w.:-]+$/.test(value) ? value : `'${value.replace(/['\\]/g, '\\$&')}'`);
  const source = `host=${quote(host)} port=${port} user=${quote(await winner.administrator())} dbname=postgres`;
  const replace = [
    ['pg_basebackup', '-d', source, '-D', `${folder}.new`, '-c', 'fast', '--write-recovery-conf'],
    ['mv', '-T', folder, `${folder}.lost`],
    ['mv', '-T', `${folder}.new`, folder],
  ];
  return [
    ...(isRewind ? [['pg_rewind', '-D', folder, '--source-server', source, '--write-recovery-conf']] : replace),
    startCommand(installation),
  ];
}

/** Returns whether the configured command has succeeded. The writes are saved, so a new copy may follow a rewind that failed. */
async function rewound(context: StepContext, node: string): Promise<boolean> {
  try {
    await context.runHostCommand(node, 'rewind');
    return true;
  } catch (error) {
    if (!isFailedCommand(error) || !context.hasHostCommand(node, 'replace')) throw error;
    context.say('The command `rewind` failed, so the server is copied anew.');
    context.remember(`rewind failed at ${node}`, true);
    return false;
  }
}

async function resynchronise(context: StepContext, resync: Resync): Promise<void> {
  const { server, winner, look } = resync;
  const { node } = server;
  const check = (): Promise<true | string> => follows(context, resync);
  if ((await check()) === true) return;
  if (await server.holds(`${IS_FENCED} AND NOT pg_is_in_recovery()`).catch(() => false))
    throw new Redo(`stop ${node}`, `${node} is running again`);
  const { snapshot } = saveResultOf(context, resync.side.node);
  // Once its files are being replaced, a running server is the one that was started afterwards.
  if (context.recall(`resync of ${node}`) !== snapshot) {
    if ((await hasStopped(look, node)) !== true) throw new Redo(`stop ${node}`, `${node} is running again`);
    checkCopyExists(context, resync.side.node);
    // Before 16, pg_rewind reads the timeline from the control file, which only a checkpoint after the promotion updates.
    const isCurrent = async (): Promise<true | string> =>
      (await winner.holds(`timeline_id = ${resync.winnerSide.epoch} FROM pg_control_checkpoint()`)) || 'it has made no checkpoint yet';
    if ((await isCurrent()) !== true) await winner.asSuperuser(context, 'checkpoint', ['CHECKPOINT'], isCurrent);
    context.remember(`resync of ${node}`, snapshot);
  }
  const against = context.recall(`rewind failed at ${node}`) === true ? 'pg_rewind has failed' : againstRewind(context, resync);
  if (against !== null) context.say(`${node} needs a new copy: ${against}.`);
  const installation = context.recall<Installation>(keyOf(resync)) as Installation;
  let isDone = against === null && context.hasHostCommand(node, 'rewind') && (await rewound(context, node));
  if (!isDone && context.hasHostCommand(node, 'replace')) isDone = await context.runHostCommand(node, 'replace').then(() => true);
  if (isDone) return await onHost(context, node, 'start', [startCommand(installation)], check);
  await context.askOperator(
    `Run this on the host of ${node}, as the owner of its files`,
    await printedCommands(resync, installation, against === null),
    check,
  );
}

export const resyncStep = (resync: Resync): Step => ({
  id: `resync ${resync.server.node}`,
  title: `Make ${resync.server.node} a standby of ${resync.winner.node} (on its host): ${
    resync.side.epoch === resync.winnerSide.epoch
      ? 'copy it anew, because the timeline numbers are equal'
      : 'pg_rewind, or a new copy if that cannot work'
  }, then start it`,
  undo: 'irreversible',
  discards: true,
  run: (context) => resynchronise(context, resync),
});
