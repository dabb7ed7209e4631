/** The step that waits for a full copy of a loser whose writes could not all be saved row by row. */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { refusal, type Side } from '../situation.ts';
import type { Step, StepContext } from '../step.ts';
import { saveResultOf } from './save.ts';
import type { Server } from './server.ts';
import { positionOf } from './sql-text.ts';

const TAIL_BYTES = 4096;

function tailOf(path: string): string {
  const fd = openSync(path, 'r');
  try {
    const tail = Buffer.alloc(TAIL_BYTES);
    return tail.toString('latin1', 0, readSync(fd, tail, 0, TAIL_BYTES, Math.max(0, fstatSync(fd).size - TAIL_BYTES)));
  } finally {
    closeSync(fd);
  }
}

/** `pg_basebackup` gives the manifest its name last. The copy must begin after the save, and at a position that this server has. */
async function isWholeCopy(folder: string, server: Server, { epoch }: Side, savedAt: number): Promise<true | string> {
  const manifest = join(folder, 'backup_manifest');
  if (!existsSync(manifest)) return `${manifest} does not exist yet`;
  const [, timeline, end = ''] =
    /"Timeline": (\d+), "Start-LSN": "[^"]+", "End-LSN": "([^"]+)".*"Manifest-Checksum"/s.exec(tailOf(manifest)) ?? [];
  const newest = 'CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END';
  const isOwn =
    (Number(timeline) === epoch || (await server.holds(`timeline_id = ${Number(timeline ?? 0)} FROM pg_control_checkpoint()`))) &&
    positionOf(end) >= savedAt &&
    (await server.holds(`${newest} - '0/0' >= ${positionOf(end)}`));
  if (!isOwn) return `${folder} is no copy of ${server.node} from after its fence: remove it, and take another`;
  const hasWal = existsSync(join(folder, 'pg_wal'))
    ? readdirSync(join(folder, 'pg_wal')).some((name) => /^[0-9A-F]{24}$/.test(name))
    : readdirSync(folder).some((name) => name.startsWith('pg_wal.tar'));
  return hasWal || `${folder} has no WAL: take the copy with --wal-method=stream`;
}

/** Throws LC_RECOVERY if the copy that was taken has gone. */
export function checkCopyExists(context: StepContext, node: string): void {
  const { folder } = saveResultOf(context, node);
  const manifest = context.files.path(`${folder}/full-copy/backup_manifest`);
  if (context.recall(`copy in ${folder}`) === true && !existsSync(manifest))
    throw refusal(`${manifest} is missing, so nothing is discarded: put the full copy back`);
}

export const fullCopyStep = (server: Server, side: Side, hasCopy: boolean): Step => ({
  id: `copy ${server.node}`,
  title: `If anything could not be saved row by row, wait for a full copy of ${server.node}`,
  undo: 'unneeded',
  async run(context) {
    const { folder, position, hasGaps } = saveResultOf(context, server.node);
    if (!hasGaps) return context.say('Everything was saved row by row.');
    if (hasCopy) return context.say('You have stated that a full copy exists (--have-copy).');
    const copyFolder = context.files.path(`${folder}/full-copy`);
    const check = (): Promise<true | string> => isWholeCopy(copyFolder, server, side, position);
    if (context.hasHostCommand(server.node, 'copy')) {
      await context.runHostCommand(server.node, 'copy', { copyFolder });
      const result = await check();
      if (result !== true) throw refusal(`the command \`copy\` has ended, but ${result}; if the copy is elsewhere, add --have-copy`);
    } else {
      const { host, port } = server.address;
      const command = [
        'pg_basebackup',
        '-h',
        host,
        '-p',
        String(port),
        '-U',
        await server.administrator(),
        '-D',
        copyFolder,
        '-F',
        'tar',
        '-c',
        'fast',
        '-P',
      ];
      await context.askOperator('Take a full copy here, or take it elsewhere and start again with --have-copy', [command], check);
    }
    context.remember(`copy in ${folder}`, true);
    context.say(`The full copy is in ${copyFolder}.`);
  },
});
