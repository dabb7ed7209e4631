/** Stores how far `reapply` has read the winner's backlog. Its own writes fill that, so a later run could not start at the save again. */
import { appendFileSync, existsSync, readFileSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { OWNER_ONLY, onDisk } from '../saved-files.ts';
import { passesThrough } from './saved-point.ts';
import type { Fields } from './server.ts';
import type { Checkpoint, WinnerWrites } from './winner-writes.ts';

/** Returns null for a line that a crash has damaged. */
function parseCheckpoint(line: string): Checkpoint | null {
  try {
    const checkpoint = JSON.parse(line) as Checkpoint;
    return Array.isArray(checkpoint.written) && typeof checkpoint.position.offset === 'number' ? checkpoint : null;
  } catch {
    return null;
  }
}

/** Resumes `writes` at the last checkpoint in the primary's history, which a failover may have shortened, and stores new checkpoints. */
export function useCheckpoints(groupFile: string, writes: WinnerWrites, primary: Fields, isDryRun: boolean): void {
  const path = join(dirname(groupFile), 'winner-writes.jsonl');
  const text = existsSync(path) ? onDisk(path, () => readFileSync(path, 'utf8')) : '';
  let validBytes = 0;
  for (const line of text.split('\n').slice(0, -1)) {
    const checkpoint = parseCheckpoint(line);
    if (checkpoint === null || !passesThrough(primary, checkpoint.position.id, checkpoint.position.offset)) break;
    writes.resume(checkpoint);
    validBytes += Buffer.byteLength(line) + 1;
  }
  if (isDryRun) return;
  if (text !== '') onDisk(path, () => truncateSync(path, validBytes));
  writes.onCheckpoint = (checkpoint) => onDisk(path, () => appendFileSync(path, `${JSON.stringify(checkpoint)}\n`, { mode: OWNER_ONLY }));
}
