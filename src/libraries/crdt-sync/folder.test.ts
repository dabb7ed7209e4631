import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import { AddWinsSet, changeBytes, MessageLog, Replication } from '../crdt/index.ts';
import { SavedReplica } from './index.ts';
import { exchangeInFolder, fileStorage } from './node.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-folder-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const newFolder = (): string => mkdtempSync(join(root, 'shared-'));

function replica(...items: readonly string[]) {
  const name = crypto.randomUUID();
  const data = new AddWinsSet<string>(name);
  const link = new Replication(data, { name });
  for (const item of items) link.publish(data.add(item));
  return { data, link };
}

it('a restored replica takes back what only its own file in the folder has', async () => {
  const folder = newFolder();
  await exchangeInFolder(folder, replica('before the restore').link, 'phone');
  const [restored, laptop] = [replica('after'), replica()];
  await exchangeInFolder(folder, restored.link, 'phone');
  await exchangeInFolder(folder, laptop.link, 'laptop');
  expect([...laptop.data.value].sort()).toEqual(['after', 'before the restore']);
});

it('a folder that was restored or emptied is filled again', async () => {
  const [folder, backup] = [newFolder(), newFolder()];
  const phone = replica('a');
  await exchangeInFolder(folder, phone.link, 'phone');
  cpSync(folder, backup, { recursive: true });
  phone.link.publish(phone.data.add('b'));
  await exchangeInFolder(folder, phone.link, 'phone');
  for (const source of [backup, newFolder()]) {
    rmSync(folder, { recursive: true });
    cpSync(source, folder, { recursive: true });
    const laptop = replica();
    await exchangeInFolder(folder, phone.link, 'phone');
    await exchangeInFolder(folder, laptop.link, 'laptop');
    expect([...laptop.data.value]).toEqual(['a', 'b']);
  }
});

it('damaged and unreadable files are reported, the others are merged, and a damaged own file is kept', async () => {
  const folder = newFolder();
  await exchangeInFolder(folder, replica('good').link, 'good');
  const damaged = readFileSync(join(folder, 'good.replica'));
  damaged[damaged.length - 20] = (damaged.at(-20) as number) ^ 1;
  writeFileSync(join(folder, 'own.replica'), damaged);
  writeFileSync(join(folder, 'empty.replica'), '');
  mkdirSync(join(folder, 'folder.replica'));
  const own = replica();
  const errors = await exchangeInFolder(folder, own.link, 'own');
  expect(errors.map(({ code, data }) => `${code} ${data.name}`)).toEqual([
    'LC_CODEC empty.replica',
    'LC_FILE folder.replica',
    'LC_CODEC own.replica',
  ]);
  expect([...own.data.value]).toEqual(['good']);
  const kept = readdirSync(folder).filter((name) => name.startsWith('own.replica.'));
  expect(kept.map((name) => readFileSync(join(folder, name)))).toEqual([damaged]);
});

it('an exchange without news merges nothing and writes nothing', async () => {
  const folder = newFolder();
  const [phone, laptop] = [replica('a'), replica('b')];
  await exchangeInFolder(folder, phone.link, 'phone');
  await exchangeInFolder(folder, laptop.link, 'laptop');
  const work = () => [statSync(join(folder, 'laptop.replica')).ino, laptop.link.measures];
  const before = work();
  await exchangeInFolder(folder, laptop.link, 'laptop');
  expect(work()).toEqual(before);
});

it('a reader keeps no cursor for each session that wrote to the folder', async () => {
  const [folder, reader] = [newFolder(), replica()];
  const greetingBytes = new Set<number>();
  for (let i = 0; i < 5; i++) {
    await exchangeInFolder(folder, replica(`${i}`).link, 'phone');
    await exchangeInFolder(folder, reader.link, 'laptop');
    reader.link.connect(({ length }) => greetingBytes.add(length)).close();
  }
  expect([reader.data.size, greetingBytes.size]).toEqual([5, 1]);
});

it('the file of a replica stays within a multiple of its state, over many exchanges and restarts', async () => {
  const [folder, path] = [newFolder(), join(root, 'laptop')];
  const phone = replica(...Array.from({ length: 100 }, (_, i) => `${i} ${'x'.repeat(700)}`));
  let largest = 0;
  for (let i = 0; i < 30; i++) {
    phone.link.publish(phone.data.add(`new ${i}`));
    await exchangeInFolder(folder, phone.link, 'phone');
    const laptop = await SavedReplica.open(fileStorage(path), (name) => new AddWinsSet<string>(name));
    await exchangeInFolder(folder, laptop, 'laptop');
    await laptop.close();
    expect(laptop.data.size).toBe(101 + i);
    largest = Math.max(largest, statSync(path).size);
  }
  expect(largest).toBeLessThan(7 * changeBytes(phone.data.state()).length);
});

it("a writer learns that its clock is ahead of the folder's, and its file is still written", async () => {
  const folder = newFolder();
  const log = new MessageLog('phone', new HybridClock({ now: () => Date.now() + 3_600_000 }));
  log.add('hello');
  expect(await exchangeInFolder(folder, new Replication(log, { name: 'phone' }), 'phone')).toMatchObject([{ code: 'LC_CLOCK' }]);
  expect(readdirSync(folder)).toEqual(['phone.replica']);
});
