/** Where files that each run rewrites are kept. */
import { existsSync, statfsSync } from 'node:fs';

const MEMORY = '/dev/shm';
/** Containers often have less. */
const ENOUGH_BYTES = 1e9;

/** A folder in memory that has room, or null. */
export function memoryFolder(): string | null {
  const { bavail = 0, bsize = 0 } = existsSync(MEMORY) ? statfsSync(MEMORY) : {};
  return bavail * bsize > ENOUGH_BYTES ? MEMORY : null;
}
