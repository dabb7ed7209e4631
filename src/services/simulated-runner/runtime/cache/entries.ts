/** The files in which results are kept. A file appears by one rename, so commands need no lock, and a damaged file is never used. */
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { cacheFolder } from '../../../../base/node/cache-folder.ts';
import { sha256 } from './inputs.ts';

const MOST_BYTES = 2 ** 30;
const UNUSED_AFTER_MS = 30 * 86_400_000;
const ABANDONED_AFTER_MS = 3_600_000;
/** The disk keeps this much room for the servers and for the user's own files. */
const LEAST_FREE_BYTES = 200e6;
const UNFINISHED = 'unfinished-';
const CHECKSUM_LENGTH = 64;

/** Undefined if the file is missing, damaged or unreadable. */
export function readEntry(name: string): unknown {
  try {
    const path = join(cacheFolder('results'), name);
    const bytes = fs.readFileSync(path);
    const data = bytes.subarray(CHECKSUM_LENGTH);
    if (bytes.toString('latin1', 0, CHECKSUM_LENGTH) !== sha256(data)) return undefined;
    fs.utimesSync(path, new Date(), new Date());
    return deserialize(data);
  } catch {
    return undefined;
  }
}

export function removeEntry(name: string): void {
  try {
    fs.rmSync(join(cacheFolder('results'), name), { force: true });
  } catch {
    // A folder that cannot be used has no entry.
  }
}

/** Removes the files that were used longest ago, until the rest take at most `mostBytes`. */
export function trimEntries(folder: string, mostBytes: number): void {
  const files = fs.readdirSync(folder).flatMap((name) => {
    const stats = fs.statSync(join(folder, name), { throwIfNoEntry: false });
    return stats === undefined ? [] : { name, size: stats.size, ageMs: Date.now() - stats.mtimeMs };
  });
  let bytes = 0;
  for (const { name, size, ageMs } of files.sort((a, b) => a.ageMs - b.ageMs)) {
    const isUnused = name.startsWith(UNFINISHED) ? ageMs > ABANDONED_AFTER_MS : ageMs > UNUSED_AFTER_MS || bytes + size > mostBytes;
    if (isUnused) fs.rmSync(join(folder, name), { force: true });
    else bytes += size;
  }
}

/** A result that cannot be kept is computed again the next time, so no error is thrown. */
export function writeEntry(name: string, value: unknown): void {
  try {
    const [folder, data] = [cacheFolder('results'), serialize(value)];
    if (data.length > MOST_BYTES / 2) return;
    trimEntries(folder, MOST_BYTES - data.length);
    const { bavail, bsize } = fs.statfsSync(folder);
    if (bavail * bsize < LEAST_FREE_BYTES + data.length) return;
    const draft = join(folder, UNFINISHED + randomUUID());
    try {
      fs.writeFileSync(draft, sha256(data), { mode: 0o600 });
      fs.appendFileSync(draft, data);
      fs.renameSync(draft, join(folder, name));
    } finally {
      fs.rmSync(draft, { force: true });
    }
  } catch {
    // The folder is read-only or full, or the value is no plain data.
  }
}
