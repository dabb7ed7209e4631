/** A start writes a few small files, such as its locks. On a full disk, their room comes from the members' reserve files. */
import { stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { isDiskFull } from '../../real-time-host/index.ts';

const FIRST_STEP_BYTES = 64 * 1024;

export const reservePath = (memberDir: string): string => join(memberDir, 'reserve');

/** False if nothing was freed. It needs no lock, because the reserve holds no data. */
async function shrinkReserve(memberDir: string, bytes: number): Promise<boolean> {
  const path = reservePath(memberDir);
  try {
    const { size } = await stat(path);
    await truncate(path, Math.max(0, size - bytes));
    return size > 0;
  } catch {
    return false;
  }
}

/** Retries `write` while the disk is full and a reserve is left. The steps double, because other programs may take the room first. */
export async function retryWithReserve<T>(memberDirs: readonly string[], write: () => T | Promise<T>): Promise<T> {
  for (let bytes = FIRST_STEP_BYTES; ; bytes *= 2) {
    try {
      return await write();
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      const freed = await Promise.all(memberDirs.map((dir) => shrinkReserve(dir, bytes)));
      if (!freed.includes(true)) throw error;
    }
  }
}
