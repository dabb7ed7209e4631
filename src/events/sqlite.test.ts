import { spawnSync } from 'node:child_process';
import { mkdtempSync, openSync, readFileSync, rmSync, truncateSync, writeFileSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, expect, it } from 'vitest';
import { openEventStore } from './index.ts';
import { SqliteConnection } from './sqlite.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-sqlite-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const path = (name: string): string => join(folder, name);

function refusal(file: string): unknown {
  try {
    void openEventStore(file).close();
  } catch (error) {
    return error;
  }
  return null;
}

async function filled(file: string): Promise<void> {
  const store = openEventStore(file);
  await store.append(
    's',
    Array.from({ length: 500 }, (_, i) => ({ type: 'A', data: { i, text: 'x'.repeat(100) } })),
  );
  await store.close();
}

it('a file that is not an event store is refused by name and stays as it is', () => {
  writeFileSync(path('text.db'), 'not a database, but a text that is longer than the header of one would be. '.repeat(5));
  expect(refusal(path('text.db'))).toMatchObject({
    code: 'LC_STORE',
    message: `${path('text.db')} is not an event store: it is not a SQLite database`,
  });

  const other = new DatabaseSync(path('other.db'));
  other.exec('CREATE TABLE mine (a)');
  other.close();
  const before = readFileSync(path('other.db'));
  expect(refusal(path('other.db'))).toMatchObject({
    code: 'LC_STORE',
    message: `${path('other.db')} is a SQLite database, but no event store`,
  });

  expect(readFileSync(path('other.db')).equals(before)).toBe(true);

  expect(refusal(path('no/such/folder.db'))).toMatchObject({ code: 'LC_FILE' });
});

it('a file of a newer format is refused, and says which', async () => {
  await filled(path('newer.db'));
  const database = new DatabaseSync(path('newer.db'));
  database.exec('PRAGMA user_version = 7');
  database.close();
  expect(refusal(path('newer.db'))).toMatchObject({
    code: 'LC_STORE',
    message: `${path('newer.db')} has format 7, and this version reads up to 1: update lightcone`,
  });
});

it('a file that was cut off or written over is called damaged, not read as if it were whole', async () => {
  const read = async (file: string): Promise<number> => {
    const store = openEventStore(file);
    try {
      let count = 0;
      for await (const _ of store.read()) count++;
      return count;
    } finally {
      await store.close();
    }
  };
  await filled(path('cut.db'));
  truncateSync(path('cut.db'), 30_000);
  await expect(read(path('cut.db'))).rejects.toMatchObject({ code: 'LC_STORE', message: `${path('cut.db')} is damaged` });
  await filled(path('torn.db'));
  writeSync(openSync(path('torn.db'), 'r+'), Buffer.alloc(20_000, 7), 0, 20_000, 20_000);
  await expect(read(path('torn.db'))).rejects.toMatchObject({ code: 'LC_STORE' });
});

it('with an older SQLite, a file is open in one place only', async () => {
  const first = new SqliteConnection(path('alone.db'), Date.now, true);
  const refused = {
    code: 'LC_OVERLOADED',
    message: expect.stringMatching(/alone\.db is open elsewhere, .*: close it there, or use Node\.js 24$/),
  };
  expect(() => new SqliteConnection(path('alone.db'), Date.now, true)).toThrow(expect.objectContaining(refused));
  first.close();
  new SqliteConnection(path('alone.db'), Date.now, true).close();
});

it('of two processes, one has a claim, until it gives it back or ends', async () => {
  const [one, other] = [new SqliteConnection(path('claim.db'), Date.now), new SqliteConnection(path('claim.db'), Date.now)];
  expect([await one.claim('mail/1'), await other.claim('mail/1'), await other.claim('mail/2')]).toEqual([true, false, true]);
  await one.release('mail/1');
  expect([await other.claim('mail/1'), await one.claim('mail/2')]).toEqual([true, false]);
  other.close();
  expect(await one.claim('mail/2')).toBe(true);
  one.close();
});

const mount = (...words: string[]): boolean => spawnSync('mount', words).status === 0;
const disk = mkdtempSync(join(tmpdir(), 'lightcone-disk-'));
const mounted = mount('-t', 'tmpfs', '-o', 'size=1m', 'none', disk);
afterAll(() => {
  if (mounted) spawnSync('umount', [disk]);
  rmSync(disk, { recursive: true });
});

it.skipIf(!mounted)('on a full disk an append fails as a whole, and later ones work (needs the right to mount)', async () => {
  const store = openEventStore(join(disk, 'small.db'));
  await store.append('s', [{ type: 'A', data: 1 }]);
  const large = Array.from({ length: 100 }, () => ({ type: 'Large', data: 'x'.repeat(20_000) }));
  await expect(store.append('s', large)).rejects.toMatchObject({ code: 'LC_DISK_FULL', definite: true });
  await store.append('s', [{ type: 'B', data: 2 }]);
  const types: string[] = [];
  for await (const { type } of store.read()) types.push(type);
  expect(types).toEqual(['A', 'B']);
  await store.close();
});
