/** A store that has stopped for another store is suspended. Its folders remember that in the file `suspended`. */
import { join } from 'node:path';
import { LightconeError, Reader, Writer } from '../../../base/core/index.ts';
import { writeAtomically } from '../../../base/node/write-atomically.ts';
import { readWholeFile } from '../../real-time-host/index.ts';
import {
  adviseOnConflict,
  descendsFrom,
  findStopReason,
  profileSchema,
  type StopReason,
  type StoreProfile,
  stopReasons,
} from './ancestry.ts';
import type { FolderFiles } from './folder.ts';
import { type PeerAnswer, profileOf } from './inquiry.ts';
import { unusableFolder } from './options.ts';
import { retryWithReserve } from './reserve.ts';

const SUSPENSION_FILE = 'suspended';

export interface Suspension {
  readonly reason: StopReason;
  readonly by: StoreProfile;
}

/** What follows for store `own` from the answer of another machine. A stopped member of `own` passes on what has stopped it. */
export function findSuspension(own: StoreProfile, answer: PeerAnswer): Suspension | undefined {
  const { folder, misdirectedTo } = answer;
  const passedOn = folder?.store.id === own.id ? folder.stoppedFor : null;
  const successor = misdirectedTo && descendsFrom(misdirectedTo, own.id) ? misdirectedTo : null;
  for (const by of [profileOf(answer), passedOn, successor]) {
    const reason = by && findStopReason(own, by);
    if (by && reason) return { reason, by };
  }
  return undefined;
}

export function suspensionError(dir: string, storeId: string, suspension: Suspension): LightconeError {
  const { reason, by } = suspension;
  const found = `${dir} holds store ${storeId}, which has stopped serving: store ${by.id} at ${by.memberUrls.join(', ')} ${stopReasons[reason]}`;
  const toJoin = `start with --peers to join store ${by.id}, or with --abandon ${by.id} to go on with store ${storeId}`;
  const advice = reason === 'successor' ? toJoin : adviseOnConflict(storeId, by.id);
  return unusableFolder(dir, `${found}; keep this folder, and ${advice}`, { suspension });
}

export const suspensionOf = (error: unknown): Suspension | undefined =>
  error instanceof LightconeError ? (error.data.suspension as unknown as Suspension | undefined) : undefined;

export async function writeSuspension({ dir, files }: FolderFiles, { reason, by }: Suspension): Promise<void> {
  const writer = new Writer();
  writer.text(reason);
  profileSchema.write(writer, by);
  const bytes = writer.take();
  await retryWithReserve([dir], () => writeAtomically(files, join(dir, SUSPENSION_FILE), (file) => file.write(bytes, 0)));
}

export async function readSuspension({ dir, files }: FolderFiles): Promise<Suspension | undefined> {
  if (!(await files.list(dir)).includes(SUSPENSION_FILE)) return undefined;
  const path = join(dir, SUSPENSION_FILE);
  const reader = new Reader(await readWholeFile(files, path));
  try {
    const reason = reader.text();
    if (Object.hasOwn(stopReasons, reason)) return { reason: reason as StopReason, by: profileSchema.read(reader) };
  } catch {
    // Reported below.
  }
  throw unusableFolder(path, `${path} is damaged; delete this file only if no other store has replaced the store of this folder`);
}

export async function endSuspension({ dir, files }: FolderFiles): Promise<void> {
  await files.remove(join(dir, SUSPENSION_FILE));
  await files.syncDirectory(dir);
}
