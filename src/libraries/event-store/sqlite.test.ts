import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync, truncateSync, writeFileSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, expect, it } from 'vitest';
import { openEventStore, verifyFile } from './index.ts';
import { SqliteConnection } from './sqlite.ts';
import { all } from './testing.ts';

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

function edit(file: string, sql: string): void {
  const database = new DatabaseSync(file);
  database.exec(sql);
  database.close();
}

it('an empty file is refused and stays empty, unless its creation was interrupted', async () => {
  writeFileSync(path('empty.db'), '');
  expect(refusal(path('empty.db'))).toMatchObject({ code: 'LC_STORE', message: expect.stringContaining('empty.db is empty') });
  expect(() => verifyFile(path('empty.db'))).toThrow('is empty');
  expect(readFileSync(path('empty.db')).length).toBe(0);
  writeFileSync(path('empty.db-creating'), '');
  await filled(path('empty.db'));
  expect([verifyFile(path('empty.db')), existsSync(path('empty.db-creating'))]).toEqual([{ events: 500, problem: null }, false]);
});

it('an empty name is refused, and verify creates no file', () => {
  expect(refusal('')).toMatchObject({ code: 'LC_USAGE' });
  expect(() => verifyFile(path('absent.db'))).toThrow('there is no such file');
  expect(existsSync(path('absent.db'))).toBe(false);
});

it('lost events at the end fail verify and export, and their positions are not used again', async () => {
  await filled(path('end.db'));
  edit(path('end.db'), 'DELETE FROM events WHERE position > 496');
  expect(verifyFile(path('end.db')).problem).toBe('the events after position 496 are missing: the store reached position 500');
  const store = openEventStore(path('end.db'));
  await expect(all(store.lines())).rejects.toMatchObject({ code: 'LC_STORE' });
  expect((await store.append('t', [{ type: 'A', data: 1 }]))[0]?.position).toBe(501);
  await store.close();
  expect(verifyFile(path('end.db')).problem).toBe('the event at position 497 is missing');
});

it('a read refuses an event with a flipped bit, until an operator accepts it', async () => {
  await filled(path('flipped.db'));
  edit(path('flipped.db'), `UPDATE events SET data = replace(data, '"i":6,', '"i":7,')`);
  const store = openEventStore(path('flipped.db'));
  for (const filter of [{}, { stream: 's' }])
    await expect(all(store.read(filter))).rejects.toMatchObject({ code: 'LC_STORE', message: expect.stringContaining('position 7 ') });
  edit(path('flipped.db'), 'UPDATE events SET checksum = -1 WHERE position = 7');
  expect((await all(store.read())).length).toBe(500);
  await store.close();
});

it('two stores of one process append to one file at the same time', async () => {
  const stores = [openEventStore(path('two.db')), openEventStore(path('two.db'))];
  const appended = await Promise.all(stores.map((store) => store.append('s', [{ type: 'A', data: 1 }])));
  expect(appended.map(([event]) => event?.version).sort()).toEqual([1, 2]);
  await Promise.all(stores.map((store) => store.close()));
});

it('the event loop runs while a subscription or a projection catches up', async () => {
  await filled(path('busy.db'));
  const store = openEventStore(path('busy.db'));
  await store.append('s', [{ type: 'A', data: 'on the second page' }]);
  for (const kind of ['subscription', 'shared', 'projection']) {
    const stop = new AbortController();
    let hasRun = false;
    let hadRunAtEnd = false;
    const handler = ({ position }: { position: number }): void => {
      if (position === 1) {
        setImmediate(() => {
          hasRun = true;
        });
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
      }
      if (position < 501) return;
      hadRunAtEnd = hasRun;
      stop.abort();
    };
    if (kind === 'projection') await store.projection({ name: kind, ids: () => ['a'], evolve: (_, event) => handler(event) }).catchUp();
    else await store.subscribe(kind, handler, { shared: kind === 'shared', signal: stop.signal });
    expect([kind, hadRunAtEnd]).toEqual([kind, true]);
  }
  await store.close();
});

it('with an older SQLite, a file is open in one place only', async () => {
  const first = new SqliteConnection(path('alone.db'), Date.now, { alone: true });
  const refused = {
    code: 'LC_OVERLOADED',
    message: expect.stringMatching(/alone\.db is open elsewhere, .*: close it there, or use Node\.js 24$/),
  };
  expect(() => new SqliteConnection(path('alone.db'), Date.now, { alone: true })).toThrow(expect.objectContaining(refused));
  first.close();
  new SqliteConnection(path('alone.db'), Date.now, { alone: true }).close();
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
