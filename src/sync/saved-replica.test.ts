import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, expect, it } from 'vitest';
import { AddWinsSet, Cart, type Link, Replication } from '../crdt/index.ts';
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

it('a program that ends without closing its file goes on under the same name', async () => {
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
  expect(replica.data.state().seen.names).toHaveLength(1);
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

it('a file that is cut off anywhere opens with what is whole, under a new name, or is refused and left as it is', async () => {
  const path = join(folder, 'cut');
  const open = (name: string) => SavedReplica.open(fileStorage(name), (replica) => new Cart(replica, { deletion: 'wins' }));
  const whole = await open(path);
  await whole.publish(whole.data.add('milk'));
  await whole.publish(whole.data.add('bread'));
  const state = whole.data.state();
  await whole.close();
  const bytes = readFileSync(path);
  let opened = 0;
  for (let length = 0; length < bytes.length; length += 7) {
    const cut = join(folder, `cut-${length}`);
    writeFileSync(cut, bytes.subarray(0, length));
    try {
      const replica = await open(cut);
      opened++;
      // What it makes from here on is not taken for what was lost.
      await replica.publish(replica.data.add('milk'));
      const other = new Cart('other', { deletion: 'wins' });
      other.merge(state);
      await exchange(replica, new Replication(other, { name: 'other' }));
      expect(replica.data.value).toEqual(
        new Map([
          ['milk', 2],
          ['bread', 1],
        ]),
      );
      await replica.close();
    } catch (error) {
      expect(error).toMatchObject({ code: 'LC_FILE', message: expect.stringContaining('is not a replica of this version, or is damaged') });
      expect(readFileSync(cut)).toEqual(bytes.subarray(0, length));
    }
    expect(existsSync(`${cut}.lock`)).toBe(false);
  }
  expect(opened).toBeGreaterThan(5);
});

it('a second process, and a disk that is full: one clear sentence', async () => {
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

  const full: Storage = {
    name: 'full',
    read: async () => ({ records: [], isWhole: true }),
    append: () => Promise.reject(new Error('full')),
    replace: async () => {},
    close: async () => {},
  };
  const replica = await SavedReplica.open(full, (name) => new AddWinsSet<string>(name));
  const sent: Uint8Array[] = [];
  replica.connect((bytes) => sent.push(bytes));
  await settled();
  await expect(replica.publish(replica.data.add('x'))).rejects.toThrow('full');
  replica.connect((bytes) => sent.push(bytes));
  await settled();
  // Only the name, before.
  expect(sent).toHaveLength(1);
});
