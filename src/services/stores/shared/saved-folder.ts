/** Copies the data folder of a temporary server, so that this server or another server can return to that data. */
import { lstat, readdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { hasRoomForCopy } from '../../../base/node/free-space.ts';
import type { Keeper } from './server.ts';

/** Replaces the target, and keeps owners and modes. Resolves with null on success, or else with the error message. */
export async function copyFolder(keeper: Keeper, source: string, target: string): Promise<string | null> {
  await rm(target, { recursive: true, force: true });
  const copying = keeper.spawn({ file: 'cp', args: ['-a', source, target], cwd: '/' }, { env: { PATH: process.env.PATH ?? '' } });
  return (await copying.ended) === 0 ? null : copying.output().split('\n', 1).join();
}

/** Returns the size in bytes, or null if a symbolic link or a file that matches `pointsOutside` leads to data in another folder. */
async function measureFolder(data: string, pointsOutside: RegExp | undefined): Promise<number | null> {
  let bytes = 0;
  for (const entry of await readdir(data, { recursive: true, withFileTypes: true })) {
    if (entry.isSymbolicLink() || pointsOutside?.test(entry.name)) return null;
    bytes += (await lstat(join(entry.parentPath, entry.name))).size;
  }
  return bytes;
}

/** The server must not write meanwhile. False: the disk is too small, or the copy would be incomplete. */
export async function saveFolder(keeper: Keeper, data: string, saved: string, pointsOutside?: RegExp): Promise<boolean> {
  const bytes = await measureFolder(data, pointsOutside).catch(() => null);
  return bytes !== null && hasRoomForCopy(dirname(saved), bytes) && (await copyFolder(keeper, data, saved)) === null;
}

/** The server must be down. Rejects with LC_ENVIRONMENT. */
export async function loadFolder(keeper: Keeper, saved: string, data: string): Promise<void> {
  const problem = await copyFolder(keeper, saved, data);
  if (problem === null) return;
  const advice = 'if the disk is full, name a larger folder in TMPDIR';
  throw new LightconeError('LC_ENVIRONMENT', `the data saved after \`setup\` cannot be restored (${problem}): ${advice}`);
}
