/** A replica's file among links and permissions, and on a full disk. */
import fs, { chmodSync, existsSync, lstatSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, it, vi } from 'vitest';
import { AddWinsSet } from '../crdt/index.ts';
import { SavedReplica } from './index.ts';
import { fileStorage } from './node.ts';

/** `room` is the largest write that fits. */
const disk = { room: Number.POSITIVE_INFINITY };

function checkRoom(length: number): void {
  if (length > disk.room) throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
}

beforeEach(() => {
  const { writeSync } = fs;
  const { open } = fs.promises;
  vi.spyOn(fs, 'writeSync').mockImplementation((...args: Parameters<typeof writeSync>) => {
    // Only the lock is written as text.
    if (typeof args[1] === 'string') checkRoom(args[1].length);
    return writeSync(...args);
  });
  vi.spyOn(fs.promises, 'open').mockImplementation(async (...args) => {
    const file = await open(...args);
    const [write, writeFile] = [file.write.bind(file), file.writeFile.bind(file)];
    return Object.assign(file, {
      async write(bytes: Buffer, offset: number, length: number, position: number) {
        const result = await write(bytes, offset, Math.min(length, disk.room), position);
        checkRoom(length);
        return result;
      },
      async writeFile(bytes: Buffer) {
        checkRoom(bytes.length);
        await writeFile(bytes);
      },
    });
  });
  syncBuiltinESMExports();
});

const folder = mkdtempSync(join(tmpdir(), 'lightcone-file-system-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  disk.room = Number.POSITIVE_INFINITY;
});
const openSet = (name: string) => SavedReplica.open(fileStorage(join(folder, name)), (own) => new AddWinsSet<string>(own));

async function addTo(name: string, ...items: readonly string[]): Promise<number> {
  const replica = await openSet(name);
  for (const item of items) await replica.publish(replica.data.add(item));
  await replica.close();
  return replica.data.size;
}

it('links to a file that does not exist yet stay links', async () => {
  symlinkSync('second', join(folder, 'first'));
  symlinkSync(join(folder, 'target'), join(folder, 'second'));
  await addTo('first', 'milk');
  expect([lstatSync(join(folder, 'first')).isSymbolicLink(), await addTo('target')]).toEqual([true, 1]);
});

it('a snapshot keeps the mode of the file', async () => {
  const path = join(folder, 'private');
  await addTo('private');
  chmodSync(path, 0o660);
  const { ino } = statSync(path);
  await addTo('private', 'x'.repeat(70_000));
  expect([statSync(path).ino === ino, statSync(path).mode & 0o777]).toEqual([false, 0o660]);
});

it('after a failed write, and when a snapshot does not fit, changes are appended', async () => {
  await addTo('tight', 'x'.repeat(70_000));
  const replica = await openSet('tight');
  const before = readFileSync(join(folder, 'tight'));
  disk.room = 500;
  await expect(replica.publish(replica.data.add('y'.repeat(1000)))).rejects.toMatchObject({ code: 'LC_DISK_FULL' });
  expect(readFileSync(join(folder, 'tight')).equals(before)).toBe(true);
  disk.room = 60_000;
  for (let i = 0; i < 8; i++) await replica.publish(replica.data.add(`${i}`.padEnd(50_000)));
  await replica.close();
  expect(await addTo('tight')).toBe(10);
});

it('a file opens on a full disk, and is locked by the first write unless it has changed', async () => {
  await addTo('full', 'milk');
  disk.room = 0;
  const [first, second] = [await openSet('full'), await openSet('full')];
  expect([...first.data.value]).toEqual(['milk']);
  await expect(first.publish(first.data.add('eggs'))).rejects.toMatchObject({ code: 'LC_DISK_FULL' });
  disk.room = Number.POSITIVE_INFINITY;
  await first.settled();
  expect(existsSync(join(folder, 'full.lock'))).toBe(true);
  await first.close();
  await expect(second.publish(second.data.add('tea'))).rejects.toThrow('was written by another process');
  await expect(second.close()).rejects.toMatchObject({ code: 'LC_FILE' });
  expect(await addTo('full')).toBe(2);
});
