import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import fc from 'fast-check';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { AddWinsSet } from '../crdt/index.ts';
import { frame, HEADER, header, parseFile } from './file-format.ts';
import { SavedReplica } from './index.ts';
import { fileStorage } from './node.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-files-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

let files = 0;
const newPath = (): string => join(folder, `replica-${files++}`);
const open = (path: string, salvage = false) => SavedReplica.open(fileStorage(path, { salvage }), (name) => new AddWinsSet<string>(name));

async function itemsIn(path: string, salvage = false): Promise<readonly string[]> {
  const replica = await open(path, salvage);
  await replica.close();
  return [...replica.data.value];
}

/** A file with three items, as a crash leaves it and as `close` does. */
async function written(): Promise<{ readonly crashed: Buffer; readonly closed: Buffer }> {
  const path = newPath();
  const replica = await open(path);
  for (const item of ['a', 'b', 'c']) await replica.publish(replica.data.add(item));
  const crashed = readFileSync(path);
  await replica.close();
  return { crashed, closed: readFileSync(path) };
}

function fileWith(bytes: Uint8Array): string {
  const path = newPath();
  writeFileSync(path, bytes);
  return path;
}

function flipped(bytes: Buffer, bit: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[bit >> 3] = (copy[bit >> 3] as number) ^ (1 << (bit & 7));
  return copy;
}

const keptCopies = (path: string): readonly Buffer[] =>
  readdirSync(folder)
    .filter((name) => name.startsWith(`${basename(path)}.damaged-`))
    .map((name) => readFileSync(join(folder, name)));

it('every flipped bit is detected, in closed and crashed files of both versions', async () => {
  const released = ['closed', 'crashed'].map((name) =>
    readFileSync(join(import.meta.dirname, `../../../test/released/sync-1/cart-${name}.replica`)),
  );
  for (const bytes of [...Object.values(await written()), ...released]) {
    const bits = Array.from({ length: 8 * bytes.length }, (_, bit) => bit);
    expect(parseFile(bytes).problem).toBeUndefined();
    expect(bits.filter((bit) => parseFile(flipped(bytes, bit)).status !== 'damaged')).toEqual([]);
  }
});

it('any records are read back, a closed file that is cut is damaged, and bytes after the last sync are ignored', () =>
  fc.assert(
    fc.property(fc.array(fc.uint8Array(), { minLength: 1 }), fc.nat(), fc.uint8Array({ minLength: 1 }), (records, cut, tail) => {
      const body = Buffer.concat(records.map(frame));
      const bytes = Buffer.concat([header(HEADER + body.length, HEADER + body.length), body]);
      expect(parseFile(bytes)).toEqual({ records, status: 'whole' });
      expect(parseFile(bytes.subarray(0, cut % bytes.length)).status).toBe('damaged');
      expect(parseFile(Buffer.concat([bytes, tail]))).toEqual({ records, status: 'outdated' });
    }),
    { seed: 1 },
  ));

it('a damaged, cut or empty file is refused and left as it is', async () => {
  const { closed } = await written();
  for (const bytes of [flipped(closed, 8 * closed.length - 1), closed.subarray(0, -1), Buffer.alloc(0)]) {
    const path = fileWith(bytes);
    await expect(open(path)).rejects.toMatchObject({ code: 'LC_FILE', message: expect.stringContaining('is damaged') });
    expect([readFileSync(path), existsSync(`${path}.lock`)]).toEqual([bytes, false]);
  }
});

it('salvage opens the records before the damage, and keeps the original', async () => {
  const logged = vi.spyOn(console, 'error').mockImplementation(() => {});
  const { closed } = await written();
  const bytes = flipped(closed, 8 * closed.length - 1);
  const path = fileWith(bytes);
  expect(await itemsIn(path, true)).toEqual(['a', 'b']);
  expect(keptCopies(path)).toEqual([bytes]);
  expect(logged).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('wrong checksum'));
});

it('an append that a crash interrupted is left out, and later changes are kept', async () => {
  const path = fileWith((await written()).crashed);
  appendFileSync(path, frame(new Uint8Array(100)).subarray(0, 50));
  const replica = await open(path);
  await replica.publish(replica.data.add('d'));
  await replica.close();
  expect(await itemsIn(path)).toEqual(['a', 'b', 'c', 'd']);
});

it('a file that was not closed and is cut inside its last append opens with a warning, and the original is kept', async () => {
  const logged = vi.spyOn(console, 'error').mockImplementation(() => {});
  const bytes = (await written()).crashed.subarray(0, -3);
  const path = fileWith(bytes);
  expect(await itemsIn(path)).toEqual(['a', 'b']);
  expect(keptCopies(path)).toEqual([bytes]);
  expect(logged).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('was opened without its end'));
});

it('a snapshot that cannot be written does not block the next write', async () => {
  const path = newPath();
  const replica = await open(path);
  mkdirSync(`${path}.new`);
  await expect(replica.publish(replica.data.add('x'.repeat(70_000)))).rejects.toMatchObject({ code: 'LC_FILE' });
  rmSync(`${path}.new`, { recursive: true });
  await replica.publish(replica.data.add('next'));
  await replica.close();
  expect(await itemsIn(path)).toEqual(['x'.repeat(70_000), 'next']);
});

it('a symbolic link shares the lock of its target, and survives a snapshot', async () => {
  const [path, link] = [fileWith((await written()).closed), newPath()];
  symlinkSync(path, link);
  const replica = await open(link);
  await expect(open(path)).rejects.toThrow('is open in process');
  await replica.publish(replica.data.add('x'.repeat(70_000)));
  await replica.close();
  expect([lstatSync(link).isSymbolicLink(), (await itemsIn(path)).length]).toEqual([true, 4]);
});

/** The lock that this process writes, with some fields replaced. */
async function lockText(fields: object): Promise<string> {
  const path = newPath();
  const replica = await open(path);
  const lock = JSON.parse(readFileSync(`${path}.lock`, 'utf8'));
  await replica.close();
  return JSON.stringify({ ...lock, ...fields });
}

/** Lets simulated time pass until the promise is settled. */
async function withFakeTime<T>(work: () => Promise<T>): Promise<T> {
  let isDone = false;
  const result = work().finally(() => {
    isDone = true;
  });
  result.catch(() => {});
  while (!isDone) await vi.advanceTimersByTimeAsync(100);
  return result;
}
const fakeTimers = (): void => void vi.useFakeTimers({ toFake: ['setTimeout', 'setInterval', 'clearInterval'] });

it.each([
  ['an empty lock', async () => ''],
  ['an old lock whose pid now belongs to another program', async () => String(process.ppid)],
  ['a lock whose pid now belongs to another program', () => lockText({ pid: process.ppid })],
  ['a lock with the pid of this process', () => lockText({})],
  ['the lock of a container that has ended', () => lockText({ pid: 1, scope: 'another container' })],
])('%s is taken over', async (_, text) => {
  const path = newPath();
  writeFileSync(`${path}.lock`, await text());
  fakeTimers();
  expect(await withFakeTime(() => itemsIn(path))).toEqual([]);
});

it('the lock of a running container is respected, although its pid is the same', async () => {
  const path = newPath();
  const text = await lockText({ scope: 'another container' });
  writeFileSync(`${path}.lock`, text);
  fakeTimers();
  setInterval(() => appendFileSync(`${path}.lock`, ' '), 1000);
  await expect(withFakeTime(() => open(path))).rejects.toThrow('is open in process');
});

it('a holder that lost its lock acknowledges no more writes', async () => {
  const path = newPath();
  const stalled = await open(path);
  rmSync(`${path}.lock`);
  const next = await open(path);
  await expect(stalled.publish(stalled.data.add('lost'))).rejects.toThrow('taken over by another process');
  await expect(stalled.close()).rejects.toThrow('taken over by another process');
  await next.publish(next.data.add('kept'));
  await next.close();
  expect(await itemsIn(path)).toEqual(['kept']);
});

it('a worker thread holds the lock until it is terminated', async () => {
  const path = newPath();
  const program = `
    const { parentPort, workerData } = require('node:worker_threads');
    import(workerData.module).then((m) => m.fileStorage(workerData.path).read()).then(() => parentPort.postMessage('open'));
    setInterval(() => {}, 1000);`;
  const worker = new Worker(program, { eval: true, workerData: { module: new URL('file-storage.ts', import.meta.url).href, path } });
  await once(worker, 'message');
  await expect(open(path)).rejects.toThrow('is open in process');
  await worker.terminate();
  expect(await itemsIn(path)).toEqual([]);
});
