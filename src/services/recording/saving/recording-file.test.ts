import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Entry } from '../entry.ts';
import { readHar, writeHar } from '../har.ts';
import { entryOf, requestOf } from '../testing.ts';
import { RecordingFile, type RecordingFileOptions } from './recording-file.ts';

const post = (startedMs: number, name: string, path = `/${name}`, body = ''): Entry =>
  entryOf(requestOf(`POST ${path}`, body), undefined, { startedMs, name, client: 'script' });

function fileWith(...entries: Entry[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'lc-file-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeHar(join(folder, 'a.har'), { entries, notTested: [] });
  return join(folder, 'a.har');
}

const open = (path: string, options: Partial<RecordingFileOptions> = {}) =>
  new RecordingFile(path, { isFresh: false, client: undefined, takenNames: [], ...options });
const save = (file: RecordingFile, ...entries: Entry[]) => file.save({ entries, notTested: [] }, (recording) => recording);
const edit = (path: string, from: string | RegExp, to: string) => writeFileSync(path, readFileSync(path, 'utf8').replace(from, to));
const namesIn = (path: string) => readHar(path).entries.map(({ name }) => name);

it("two recorders keep each other's requests, under distinct names", () => {
  const path = fileWith(post(1, 'login'));
  const [first, second] = [open(path), open(path)];
  save(first, post(2, 'buy'));
  save(second, post(3, 'buy'));
  save(first, post(2, 'buy'), post(4, 'pay'));
  save(second, post(3, 'buy'), post(5, 'rate'));
  expect(namesIn(path)).toEqual(['login', 'buy', 'pay', 'buy2', 'rate']);
  expect(readdirSync(dirname(path))).toEqual(['a.har']);
});

it('names and earlier requests that are edited between two saves stay edited', () => {
  const path = fileWith(post(1, 'login', '/login', 'user=ann'));
  const file = open(path);
  save(file, post(2, 'buy'));
  edit(path, '"login"', '"enter"');
  edit(path, '"buy"', '"order"');
  edit(path, 'user=ann', 'user={{env:LOGIN}}');
  save(file, post(2, 'buy'));
  expect(save(file, post(2, 'buy'), post(3, 'pay')).entries[0]?.request.body).toBe('user={{env:LOGIN}}');
  expect(namesIn(path)).toEqual(['enter', 'order', 'pay']);
});

it.each([
  ['a merge conflict', '\n', '\n<<<<<<< HEAD\n'],
  ['the removal of an earlier request', /.*"login".*\n/, ''],
  ['an edit of a new request', '/buy', '/buy?gift=1'],
])('after %s, the file stays and the whole recording is saved beside it', (_, from, to) => {
  const path = fileWith(post(1, 'login'));
  const file = open(path);
  save(file, post(2, 'buy'));
  edit(path, from, to);
  const edited = readFileSync(path, 'utf8');
  save(file, post(2, 'buy'));
  save(file, post(2, 'buy'), post(3, 'pay'));
  expect(readFileSync(path, 'utf8')).toBe(edited);
  expect(namesIn(path.replace('a.har', 'a.unmerged.har'))).toEqual(['login', 'buy', 'pay']);
});

it('a fresh recording replaces an unreadable file, but not requests that were added meanwhile', () => {
  const path = fileWith();
  writeFileSync(path, '{');
  save(open(path, { isFresh: true }), post(1, 'login'));
  const fresh = open(path, { isFresh: true });
  save(open(path), post(2, 'buy'));
  save(fresh, post(3, 'sell'));
  expect([namesIn(path), namesIn(fresh.path)]).toEqual([['login', 'buy'], ['sell']]);
});

it.each([{ isFresh: true }, { client: 'script' }])(
  'with %j, requests keep their names despite other ids and a new request before them',
  (options) => {
    const path = fileWith(
      post(1, 'book', '/book', 'who=ann'),
      post(2, 'bookForBob', '/book', 'who=bob'),
      post(3, 'settle', '/bills/1/pay'),
    );
    const bookings = ['eve', 'bob', 'ann'].map((who, i) => post(4 + i, i === 0 ? 'book' : `book${i + 1}`, '/book', `who=${who}`));
    save(open(path, options), ...bookings, post(7, 'payBill', '/bills/2/pay'));
    expect(namesIn(path)).toEqual(['book2', 'bookForBob', 'book', 'settle']);
  },
);
