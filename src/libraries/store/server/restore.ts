/** The first state of a restored store. Its revisions begin above all that clients may hold as fencing tokens. */
import { createHash, randomInt } from 'node:crypto';
import { dirname, join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { TEMPORARY, writeAtomically } from '../../../base/node/write-atomically.ts';
import { readWholeFile, systemFiles } from '../../real-time-host/index.ts';
import { readBackup } from '../member/index.ts';
import { continueAt } from '../state/index.ts';
import type { StoreMachine } from './machine.ts';

/** A revision that follows the clock is above any that an earlier store can have reached, at 100,000 writes a second. */
const REVISIONS_PER_MS = 100;
/** Where the clock is behind, this is the most that an earlier store is taken to have written. */
const REVISION_STEP = 1e9;
const READ_BYTES = 1024 * 1024;

/** Holds the highest revision at which a backup of its folder was restored, because a clock can be wrong. */
const markPath = (backup: string): string => join(dirname(backup), '.lightcone-restored');

async function readMark(backup: string): Promise<number> {
  const mark = Number(String(await readWholeFile(systemFiles, markPath(backup)).catch(() => '')));
  return Number.isSafeInteger(mark) ? mark : 0;
}

const above = (floor: number, wanted: number): number => (wanted > floor ? wanted : floor + REVISION_STEP);

export const revisionByClock = (): number => Date.now() * REVISIONS_PER_MS;

/** By this machine's clock and the earlier restores that it knows. */
export const leastRevision = async (backup: string): Promise<number> => above(await readMark(backup), revisionByClock());

/** @throws LC_FILE if the file cannot be read */
export async function digestOf(backup: string): Promise<string> {
  const hash = createHash('sha256');
  try {
    const size = await systemFiles.size(backup);
    const file = await systemFiles.open(backup, 'read');
    try {
      for (let at = 0; at < size; at += READ_BYTES) hash.update(await file.read(at, Math.min(READ_BYTES, size - at)));
    } finally {
      await file.close();
    }
  } catch (error) {
    const text = `${backup} cannot be read (${(error as NodeJS.ErrnoException).code}): every machine needs the backup`;
    throw new LightconeError('LC_FILE', text, { path: backup }, error);
  }
  return hash.digest('hex');
}

/** All founders get the same state from the same backup and `least`. @throws LC_FILE if the backup is damaged */
export async function restoreBackup(backup: string, machine: StoreMachine, least: number, log: (line: string) => void): Promise<void> {
  await readBackup(backup, machine);
  const revision = above(machine.state.keys.revision, least);
  continueAt(machine.state, revision);
  // The clock will pass a revision that is ahead of it, and must not be trusted just then.
  const isAhead = revision > revisionByClock() + REVISION_STEP / 2;
  const mark = Buffer.from(`${Math.max(await readMark(backup), revision + (isAhead ? REVISION_STEP : 0))}\n`);
  const path = markPath(backup);
  await writeAtomically(systemFiles, path, (file) => file.write(mark, 0), `${path}.${randomInt(2 ** 47)}${TEMPORARY}`).catch(
    (error: NodeJS.ErrnoException) =>
      log(`cannot write ${path} (${error.code}): if this backup is restored again, only a correct clock keeps tokens from falling`),
  );
  log(`restored ${backup}, and continues at revision ${revision}`);
}
