import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import { AddWinsSet, Cart, type Link, MessageLog, Replication } from '../crdt/index.ts';
import { type Connects, SavedReplica, type Storage } from './index.ts';
import { fileStorage } from './node.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-sync-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const openSet = (path: string) => SavedReplica.open(fileStorage(path), (name) => new AddWinsSet<string>(name));
const settled = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 1));

/** Exchanges until nothing is left to say; tells how many messages went each way. */
async function exchange(a: Connects, b: Connects): Promise<readonly [number, number]> {
  const sent: [number, number] = [0, 0];
  const links: Link[] = [];
  const send = (from: 0 | 1) => (bytes: Uint8Array) => {
    sent[from]++;
    queueMicrotask(() => links[1 - from]?.receive(bytes));
  };
  links.push(a.connect(send(0)), b.connect(send(1)));
  for (let quiet = 0, last = 0; quiet < 5; quiet = sent[0] + sent[1] === last ? quiet + 1 : 0) {
    last = sent[0] + sent[1];
    await settled();
    // A saved replica sends and applies only what is on its disk.
    for (const side of [a, b]) if (side instanceof SavedReplica) await side.settled();
  }
  for (const link of links) link.close();
  return sent;
}

it('after days offline and restarts, only what is missing is sent', async () => {
  const paths = [join(folder, 'phone'), join(folder, 'laptop')] as const;
  let [phone, laptop] = [await openSet(paths[0]), await openSet(paths[1])];
  for (let i = 0; i < 200; i++) void phone.publish(phone.data.add(`item ${i}`));
  await exchange(phone, laptop);
  await Promise.all([phone.close(), laptop.close()]);
  [phone, laptop] = [await openSet(paths[0]), await openSet(paths[1])];
  expect(laptop.data.value.size).toBe(200);
  await phone.publish(phone.data.add('one more'));
  await laptop.publish(laptop.data.delete('item 7'));
  // A name each, and a change each.
  expect(await exchange(phone, laptop)).toEqual([2, 2]);
  expect(phone.data.value).toEqual(laptop.data.value);
  expect(phone.data.size).toBe(200);
  await Promise.all([phone.close(), laptop.close()]);
});

it('a process that is killed with SIGKILL keeps every change that it said was saved', async () => {
  const path = join(folder, 'killed');
  const program = `
    import { AddWinsSet } from ${JSON.stringify(join(import.meta.dirname, '../crdt/index.ts'))};
    import { SavedReplica } from ${JSON.stringify(join(import.meta.dirname, 'index.ts'))};
    import { fileStorage } from ${JSON.stringify(join(import.meta.dirname, 'node.ts'))};
    const replica = await SavedReplica.open(fileStorage(${JSON.stringify(path)}), (name) => new AddWinsSet(name));
    for (let i = 0; ; i++) { await replica.publish(replica.data.add('x'.repeat(500) + i)); console.log(i); }`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  let saved = -1;
  // Long enough that a snapshot takes the place of the records.
  for await (const line of createInterface(child.stdout)) {
    saved = Number(line);
    if (saved >= 150) child.kill('SIGKILL');
  }
  await ended;
  const replica = await openSet(path);
  expect(saved).toBeGreaterThanOrEqual(150);
  for (let i = 0; i <= saved; i++) expect(replica.data.has('x'.repeat(500) + i)).toBe(true);
  await replica.close();
});

it('a program that ends without closing its file releases the lock and keeps its changes', async () => {
  const path = join(folder, 'ended');
  const program = `
    import { AddWinsSet } from ${JSON.stringify(join(import.meta.dirname, '../crdt/index.ts'))};
    import { SavedReplica } from ${JSON.stringify(join(import.meta.dirname, 'index.ts'))};
    import { fileStorage } from ${JSON.stringify(join(import.meta.dirname, 'node.ts'))};
    const replica = await SavedReplica.open(fileStorage(${JSON.stringify(path)}), (name) => new AddWinsSet(name));
    await replica.publish(replica.data.add(process.argv[1]));`;
  for (const item of ['one', 'two']) execFileSync(process.execPath, ['--input-type=module', '-e', program, item]);
  expect(existsSync(`${path}.lock`)).toBe(false);
  const replica = await openSet(path);
  expect([...replica.data.value]).toEqual(['one', 'two']);
  await replica.close();
});

it('a copy of a file is a replica of its own', async () => {
  const [path, copy] = [join(folder, 'original'), join(folder, 'copy')];
  const first = await openSet(path);
  await first.publish(first.data.add('both'));
  await first.close();
  copyFileSync(path, copy);
  const original = await openSet(path);
  const other = await SavedReplica.open(fileStorage(copy), (name) => new AddWinsSet<string>(name), { isCopy: true });
  await original.publish(original.data.add('here'));
  await other.publish(other.data.add('there'));
  await exchange(original, other);
  expect([...original.data.value].sort()).toEqual(['both', 'here', 'there']);
  expect(other.data.size).toBe(3);
  await Promise.all([original.close(), other.close()]);
});

it('a second opener, another type and a missing folder are refused in one sentence', async () => {
  const path = join(folder, 'busy');
  const first = await openSet(path);
  await expect(openSet(path)).rejects.toMatchObject({
    code: 'LC_FILE',
    message: `${path} is open in process ${process.pid}: a replica has one process at a time`,
  });
  await first.publish(first.data.add('still works'));
  await first.close();
  await expect(SavedReplica.open(fileStorage(path), (name) => new Cart(name, { deletion: 'wins' }))).rejects.toMatchObject({
    code: 'LC_DELTA',
    message: `${path}: a change of type "add-wins-set" cannot be merged into the type cart-deletion-wins`,
  });
  await expect(openSet(join(folder, 'no', 'folder'))).rejects.toMatchObject({ code: 'LC_FILE' });
});

/** A storage in memory whose writes fail while `isFull`, after taking half of a record. */
function memoryStorage() {
  const disk = { isFull: false, records: [] as Uint8Array[] };
  const storage: Storage = {
    name: 'memory',
    read: async () => ({ records: disk.records, isWhole: true }),
    async append(records) {
      disk.records.push(...records.map((record) => (disk.isFull ? record.slice(0, 5) : record)));
      if (disk.isFull) throw new Error('the disk is full');
    },
    async replace(record) {
      if (disk.isFull) throw new Error('the disk is full');
      disk.records = [record];
    },
    close: async () => {},
  };
  return { disk, open: () => SavedReplica.open(storage, (name) => new AddWinsSet<string>(name)) };
}

it('a change whose write failed is not sent, and is saved and sent with the next write', async () => {
  const { disk, open } = memoryStorage();
  const [replica, other] = [await open(), new AddWinsSet<string>('other')];
  const far = new Replication(other, { name: 'other' }).connect((bytes) => near.receive(bytes), true);
  const near: Link = replica.connect((bytes) => far.receive(bytes));
  await replica.settled();
  await replica.publish(replica.data.add('before'));
  disk.isFull = true;
  for (const item of ['one', 'two']) await expect(replica.publish(replica.data.add(item))).rejects.toThrow('the disk is full');
  expect([...other.value]).toEqual(['before']);
  disk.isFull = false;
  await replica.publish(replica.data.add('after'));
  expect([...other.value]).toEqual(['before', 'one', 'two', 'after']);
  expect((await open()).data.value).toEqual(other.value);
});

it('a failed write is retried when no other change follows', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const { disk, open } = memoryStorage();
  const replica = await open();
  disk.isFull = true;
  await expect(replica.publish(replica.data.add('one'))).rejects.toThrow('the disk is full');
  disk.isFull = false;
  await vi.advanceTimersByTimeAsync(1000);
  expect([...(await open()).data.value]).toEqual(['one']);
});

it('a closed replica refuses changes and connections', async () => {
  const replica = await openSet(join(folder, 'closed'));
  const link = replica.connect(() => {});
  const last = replica.publish(replica.data.add('last'));
  await Promise.all([replica.close(), last, replica.close()]);
  const closed = expect.objectContaining({ code: 'LC_CLOSED' });
  await expect(replica.publish(replica.data.add('late'))).rejects.toEqual(closed);
  expect(() => link.receive(Uint8Array.of(0, 1, 97, 0))).toThrow(closed);
  expect(() => replica.connect(() => {})).toThrow(closed);
  const again = await openSet(join(folder, 'closed'));
  expect([...again.data.value]).toEqual(['last']);
  await again.close();
});

it('a replica opens its own file after the clock was set back', async () => {
  const open = (nowMs: number) =>
    SavedReplica.open(fileStorage(join(folder, 'clock')), (name) => new MessageLog<string>(name, new HybridClock({ now: () => nowMs })));
  const first = await open(10_000_000);
  await first.publish(first.data.add('question'));
  await first.close();
  const second = await open(1_000_000);
  await second.publish(second.data.add('answer'));
  expect(second.data.value.map(({ value }) => value)).toEqual(['question', 'answer']);
  await second.close();
});
