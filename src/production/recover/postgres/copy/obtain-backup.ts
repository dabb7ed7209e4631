/** Gets a verified base backup of a loser: from the user's command, over a replication session, or from a person. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';
import { lackOfSpace } from '../../free-space.ts';
import { isFailedCommand } from '../../host-process.ts';
import { refusal, type Side } from '../../situation.ts';
import type { StepContext } from '../../step.ts';
import { saveResultOf } from '../save.ts';
import type { Server } from '../server.ts';
import { withSession } from '../session.ts';
import { WalFiles } from '../wal/wal-files.ts';
import { filesIn } from './backup-files.ts';
import { BadCopy } from './bad-copy.ts';
import { takeBaseBackup } from './base-backup.ts';
import { BACKUP } from './contents.ts';
import { MANIFEST } from './manifest.ts';
import { type VerifiedBackup, verifyBackup } from './verify-backup.ts';
import type { WalSizes } from './wal-check.ts';

export const MAY_REPLICATE = '(SELECT rolsuper OR rolreplication FROM pg_roles WHERE rolname = current_user)';
export const MAY_READ_WAL = "has_function_privilege('pg_read_binary_file(text, bigint, bigint, boolean)', 'EXECUTE')";

/** The databases, and the WAL that a backup needs: a primary writes a new checkpoint, and a standby begins at its last one. */
const COPY_BYTES = `SELECT (SELECT sum(pg_database_size(oid)) FROM pg_database)
  + 2 * (SELECT setting::bigint FROM pg_settings WHERE name = 'wal_segment_size')
  + CASE WHEN pg_is_in_recovery() THEN (SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - redo_lsn FROM pg_control_checkpoint())
    ELSE 0 END`;

/** The estimated size of a full copy. */
export const copyBytesOf = async (server: Server): Promise<number> => Number(await server.use((session) => session.value(COPY_BYTES)));

export interface Source {
  readonly server: Server;
  readonly side: Side;
  readonly sizes: WalSizes;
}

/** A standby's backup may end before its save, because the later WAL is copied too. */
async function isOfServer(context: StepContext, { server, side }: Source, backup: VerifiedBackup): Promise<boolean> {
  const { cluster, timeline, end, wal } = backup;
  if (!(await server.holds(`system_identifier = ${cluster} FROM pg_control_system()`))) return false;
  const isStandby = await server.holds('pg_is_in_recovery()');
  if (!isStandby && end < saveResultOf(context, server.node).position) return false;
  if (timeline !== side.epoch && !(await server.holds(`timeline_id = ${timeline} FROM pg_control_checkpoint()`))) return false;
  if (!(await server.holds(`${isStandby ? 'pg_last_wal_replay_lsn()' : 'pg_current_wal_insert_lsn()'} - '0/0' >= ${end}`))) return false;
  // Two sides may have the same timeline number, but not the same WAL.
  if (isStandby || !(await server.holds(MAY_READ_WAL))) return true;
  return wal.tail.equals(await (await WalFiles.open(server, timeline)).bytesBefore(end));
}

/** The backup, or what is wrong with it. */
async function verified(context: StepContext, source: Source, folder: string): Promise<VerifiedBackup | string> {
  const { node } = source.server;
  try {
    const backup = await verifyBackup(folder, source.sizes, () => context.progress(`verifying the copy of ${node}`));
    return (await isOfServer(context, source, backup)) ? backup : `it is no copy of ${node} from after its fence`;
  } catch (error) {
    if (error instanceof BadCopy) return error.message;
    throw error;
  }
}

async function checkSpace(server: Server, folder: string): Promise<void> {
  const lack = lackOfSpace(folder, await copyBytesOf(server));
  const advice = 'free some space, or move the folder and name it with --folder; then run the same command again';
  if (lack !== null) throw new LightconeError('LC_DISK_FULL', `the copy of ${server.node} needs ${lack}: ${advice}`, { path: folder });
}

/** The command may still be running from before an interruption, so its folder is removed only after it has ended. */
async function byCommand(context: StepContext, source: Source, relative: string): Promise<VerifiedBackup> {
  const { server } = source;
  const copyFolder = context.files.path(relative);
  if (!existsSync(copyFolder)) await checkSpace(server, copyFolder);
  await context.runHostCommand(server.node, 'copy', { copyFolder }).catch((error: unknown) => {
    if (isFailedCommand(error)) context.files.remove(relative);
    throw error;
  });
  const result = await verified(context, source, copyFolder);
  if (typeof result !== 'string') return result;
  context.files.remove(relative);
  context.forgetHostCommand(server.node, 'copy');
  throw refusal(
    `the copy that the command \`copy\` has put into ${copyFolder} is unusable, because ${result}: correct the command, leave it out, or add --have-copy if the copy is elsewhere`,
  );
}

async function byReplication(context: StepContext, source: Source, relative: string): Promise<VerifiedBackup> {
  const { server } = source;
  const folder = context.files.path(relative);
  const earlier = await verified(context, source, folder);
  if (typeof earlier !== 'string') return earlier;
  for (const path of [relative, `${relative}.partial`]) context.files.remove(path);
  await checkSpace(server, folder);
  await withSession(server.replicate(), (session) => takeBaseBackup(context, session, folder));
  const result = await verified(context, source, folder);
  if (typeof result !== 'string') return result;
  throw refusal(`the copy in ${folder} is unusable, because ${result}: check the disk, and run the same command again`);
}

async function byPerson(context: StepContext, source: Source, relative: string): Promise<VerifiedBackup> {
  const { server } = source;
  const folder = context.files.path(relative);
  const { host, port } = server.address;
  const last: { state: string; result: VerifiedBackup | string } = { state: '', result: '' };
  // `pg_basebackup` gives the manifest its name last. A bad copy is read again only after it has changed.
  const check = async (): Promise<true | string> => {
    if (!existsSync(join(folder, MANIFEST))) return `${join(folder, MANIFEST)} does not exist yet`;
    const now = filesIn(folder)
      .map((path) => statSync(join(folder, path), { throwIfNoEntry: false })?.ctimeMs)
      .join();
    if (now !== last.state) {
      const result = await verified(context, source, folder);
      Object.assign(last, { state: now, result });
      if (typeof result === 'string') context.say(`The copy in ${folder} is unusable, because ${result}. Remove it, and take another.`);
    }
    return typeof last.result !== 'string' || last.result;
  };
  if (!existsSync(folder)) await checkSpace(server, folder);
  const login = ['-h', host, '-p', String(port), '-U', await server.administrator()];
  const command = ['pg_basebackup', ...login, '-D', folder, '-F', 'tar', '-c', 'fast', '-P'];
  const request = 'This user may not replicate. Take a full copy here, or take it elsewhere and start again with --have-copy';
  if ((await check()) !== true) await context.askOperator(request, [command], check);
  return last.result as VerifiedBackup;
}

/** `folder` is that of the save. */
export async function obtainBackup(context: StepContext, source: Source, folder: string): Promise<VerifiedBackup> {
  const { server } = source;
  const obtain = context.hasHostCommand(server.node, 'copy') ? byCommand : (await server.holds(MAY_REPLICATE)) ? byReplication : byPerson;
  return await obtain(context, source, `${folder}/${BACKUP}`);
}
