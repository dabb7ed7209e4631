/** Reads the state of a member that is not running, without changing its data. */
import { join } from 'node:path';
import { type Files, isDiskFull, SegmentedLog, systemFiles } from '../../real-time-host/index.ts';
import { commandsOf } from './consensus.ts';
import type { MemberMachine } from './contract.ts';
import { lockMember } from './folder.ts';
import { LogReplay } from './log-records.ts';
import { describeDiskError, unusableFolder } from './options.ts';
import { readSnapshotFile } from './snapshot-file.ts';
import { snapshotPath } from './storage.ts';

/** The last entry of a log. Of two members, the one with the later term, and then index, is ahead (Raft 5.4.1). */
export interface LogPosition {
  readonly term: number;
  readonly index: number;
}

const nothing = async (): Promise<void> => {};

/** Opening a log repairs its end and prepares a segment. Here those writes go nowhere. */
const readOnlyFiles: Files = {
  ...systemFiles,
  open: (path, mode) =>
    mode === 'read'
      ? systemFiles.open(path, mode)
      : Promise.resolve({ read: async () => Buffer.alloc(0), write: nothing, sync: nothing, close: nothing }),
  makeDirectory: nothing,
  rename: nothing,
  remove: nothing,
  syncDirectory: nothing,
};

async function replay(dir: string, machine: MemberMachine<unknown>): Promise<LogPosition | null> {
  const log = new LogReplay();
  const options = { dir: join(dir, 'log'), files: readOnlyFiles, onRecord: log.add.bind(log), onFailure() {} };
  await (await SegmentedLog.open(options)).close();
  if (log.state === null) throw unusableFolder(dir, `${dir} has no data: its log is empty`);
  if (log.state.snapshotIndex === 0) return null;
  const { snapshotIndex, snapshotTerm } = log.state;
  const restore = machine.restore();
  for await (const slice of readSnapshotFile(systemFiles, snapshotPath(dir, snapshotIndex), snapshotIndex)) restore.add(slice);
  restore.finish();
  const { first, entries } = log.checkpoint(log.state);
  const later = entries.slice(snapshotIndex + 1 - first);
  for (const entry of later) for (const command of commandsOf(entry)) machine.apply(command);
  return { term: later.at(-1)?.term ?? snapshotTerm, index: snapshotIndex + later.length };
}

/** `readFolder` for a caller that holds the folder. Returns null for a member that joined and never got any data. */
export async function replayFolder(dir: string, machine: MemberMachine<unknown>): Promise<LogPosition | null> {
  try {
    return await replay(dir, machine);
  } catch (error) {
    const { code, path = dir } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw unusableFolder(path, `${path} is missing`);
    throw describeDiskError(error, dir);
  }
}

/**
 * Gives `machine` every entry of the log. The stored commit index lags, so the last entries may have been acknowledged.
 * @throws LC_FILE if the folder is damaged or in use
 */
export async function readFolder(dir: string, machine: MemberMachine<unknown>): Promise<LogPosition> {
  const lock = await lockMember(dir).catch((error: NodeJS.ErrnoException) => {
    if (isDiskFull(error) || ['EROFS', 'EACCES', 'EPERM'].includes(error.code ?? '')) return null;
    throw describeDiskError(error, dir);
  });
  try {
    const position = await replayFolder(dir, machine);
    if (position === null) throw unusableFolder(dir, `${dir} has no data: its member never caught up`);
    return position;
  } finally {
    lock?.release();
  }
}
