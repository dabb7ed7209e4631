/** The step that keeps all data of a loser, so that nothing depends on what the save has found row by row. */
import { refusal, type Side } from '../../situation.ts';
import { Redo, type Step, type StepContext } from '../../step.ts';
import { checkUnchanged, saveResultOf } from '../save.ts';
import type { Server } from '../server.ts';
import { filesIn } from './backup-files.ts';
import { BadCopy } from './bad-copy.ts';
import { BACKUP, CONTENTS, type Contents, LATER_WAL, UNLOGGED } from './contents.ts';
import { saveLaterWal } from './later-wal.ts';
import { obtainBackup } from './obtain-backup.ts';
import { saveUnlogged } from './unlogged.ts';
import type { WalSizes } from './wal-check.ts';

const FACTS = `SELECT current_setting('server_version_num')::int / 10000 AS version, pg_is_in_recovery() AS "isStandby",
  json_build_object('pageBytes', current_setting('wal_block_size')::int,
    'segmentBytes', (SELECT setting::bigint FROM pg_settings WHERE name = 'wal_segment_size')) AS sizes,
  (SELECT json_object_agg(name, setting::int) FROM pg_settings
    WHERE name IN ('max_prepared_transactions', 'max_locks_per_transaction')) AS limits`;

interface Facts extends Pick<Contents, 'version' | 'limits'> {
  readonly isStandby: boolean;
  readonly sizes: WalSizes;
}

const keyOf = (node: string): string => `copied save of ${node}`;

/** Whether the latest save of a loser has its copy. */
export const hasCurrentCopy = (context: StepContext, node: string): boolean =>
  context.hasRecordedCopy(node) && context.recall(keyOf(node)) === saveResultOf(context, node).folder;

/** Throws Redo for a save that does not have whole transactions. */
export function checkSaveFormat(context: StepContext, node: string): void {
  if (saveResultOf(context, node).hasTransactions !== true) throw new Redo(`save ${node}`, `an earlier release has saved ${node}`);
}

async function copy(context: StepContext, server: Server, side: Side): Promise<void> {
  const { node } = server;
  const { files } = context;
  await checkUnchanged(context, server);
  const { folder } = saveResultOf(context, node);
  const { version, limits, isStandby, sizes } = (await server.use((session) => session.objects<Facts>(FACTS)))[0] as Facts;
  const backup = await obtainBackup(context, { server, side, sizes }, folder);
  const range = { timeline: Math.max(backup.timeline, side.epoch ?? 0), from: backup.end };
  const later = isStandby ? await saveLaterWal(context, server, range, sizes, folder) : null;
  // A standby has no rows in its unlogged tables.
  const unlogged = await saveUnlogged(context, server, isStandby ? [] : backup.unloggedIn, folder);
  const createsTablespace = backup.wal.createsTablespace || later?.createsTablespace === true;
  const contents: Contents = { format: 1, version, bytes: backup.bytes + (later?.bytes ?? 0), limits, createsTablespace, unlogged };
  await files.writeText(`${folder}/${CONTENTS}`, `${JSON.stringify(contents, null, 2)}\n`);
  const parts = [BACKUP, UNLOGGED, LATER_WAL].flatMap((part) => filesIn(files.path(`${folder}/${part}`)).map((path) => `${part}/${path}`));
  context.remember(keyOf(node), folder);
  context.reportCopy({ node, path: `${folder}/${BACKUP}`, files: [CONTENTS, ...parts].map((path) => `${folder}/${path}`) });
  context.say(`The full copy is in ${files.path(`${folder}/${BACKUP}`)}, and matches its manifest.`);
  const tables = unlogged.flatMap((database) => database.tables).length;
  if (tables > 0) context.say(`Unlogged tables, whose rows are in ${files.path(`${folder}/${UNLOGGED}`)}: ${tables}.`);
}

export const copyStep = (server: Server, side: Side, hasCopy: boolean): Step => ({
  id: `copy ${server.node}`,
  title: hasCopy
    ? `Take no copy of ${server.node}, because of --have-copy`
    : `Take a full copy of ${server.node}, with its unlogged tables, and verify it`,
  undo: 'unneeded',
  async run(context) {
    checkSaveFormat(context, server.node);
    if (hasCopy) return context.say('You have stated that a full copy exists (--have-copy).');
    await copy(context, server, side).catch((error: unknown) => {
      if (!(error instanceof BadCopy)) throw error;
      throw refusal(`the copy of ${server.node} is incomplete, because ${error.message}: run the same command again`);
    });
  },
});
