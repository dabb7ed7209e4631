/**
 * A standby's base backup ends with the last change that has reached its data files. Commits after that, replayed or not, are only in
 * its WAL files, so those are copied too.
 */
import { basename } from 'node:path';
import type { StepContext } from '../../step.ts';
import type { Server } from '../server.ts';
import type { Session } from '../session.ts';
import { readFolder } from './backup-files.ts';
import { LATER_WAL } from './contents.ts';
import { WalCheck, type WalSizes, walFileName } from './wal-check.ts';

const CHUNK_BYTES = 1 << 20;
const POSITIONS = `SELECT pg_last_wal_replay_lsn() - '0/0', greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0'`;
const FILES = "SELECT name FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{24}$'";

function copyFile(context: StepContext, session: Session, target: string, { segmentBytes }: WalSizes): Promise<void> {
  return context.files.write(target, async (file) => {
    for (let at = 0; at < segmentBytes; at += CHUNK_BYTES) {
      context.progress(`copying the WAL file ${basename(target)}`);
      const text = await session.value('SELECT pg_read_binary_file($1, $2, $3, false)', [`pg_wal/${basename(target)}`, at, CHUNK_BYTES]);
      file.write(Buffer.from((text as string).slice(2), 'hex'));
    }
  });
}

/** Copies the WAL from `from` on, of `timeline` and its ancestors, into the folder of a save, and verifies it. Throws BadCopy. */
export function saveLaterWal(
  context: StepContext,
  server: Server,
  { timeline, from }: { readonly timeline: number; readonly from: number },
  sizes: WalSizes,
  folder: string,
): Promise<{ readonly bytes: number; readonly createsTablespace: boolean }> {
  return server.use(async (session) => {
    const target = `${folder}/${LATER_WAL}`;
    context.files.remove(target);
    const [replayed = 0, received = 0] = ((await session.rows(POSITIONS))[0] ?? []).map(Number);
    const names = (await session.rows(FILES)).map(([name]) => name as string).sort();
    const fileAt = (position: number): string => {
      const newest = walFileName(timeline, position, sizes);
      return names.findLast((name) => name <= newest && name.endsWith(newest.slice(8))) ?? newest;
    };
    let bytes = 0;
    for (let at = from - (from % sizes.segmentBytes); from < received && at < received; at += sizes.segmentBytes) {
      await copyFile(context, session, `${target}/${fileAt(at)}`, sizes);
      bytes += sizes.segmentBytes;
    }
    // What was received may end inside a record.
    const check = new WalCheck(sizes, from, replayed, fileAt);
    const tick = (): void => context.progress(`verifying the WAL of ${server.node}`);
    await readFolder(context.files.path(target), ({ path, size }) => check.file(path, size), tick);
    check.finish();
    return { bytes, createsTablespace: check.createsTablespace };
  });
}
