import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { readEntry, trimEntries, writeEntry } from './entries.ts';
import { type Aspect, isCurrent, observe, presenceOf } from './inputs.ts';
import { ReadLog } from './read-log.ts';

let folder: string;
const at = (...names: string[]): string => join(folder, ...names);

beforeEach(() => {
  folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'lightcone-inputs-')));
  vi.stubEnv('XDG_CACHE_HOME', at('cache'));
  fs.mkdirSync(at('node_modules'));
  for (const name of ['a', 'b', 'node_modules/a']) fs.writeFileSync(at(name), 'one');
  fs.symlinkSync('a', at('link'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  fs.rmSync(folder, { recursive: true });
});

function rewriteKeepingTime(name: string): void {
  const { atime, mtime } = fs.statSync(at(name));
  fs.writeFileSync(at(name), 'two');
  fs.utimesSync(at(name), atime, mtime);
}

function relink(): void {
  fs.rmSync(at('link'));
  fs.symlinkSync('b', at('link'));
}

it.each<[string, string, Aspect, () => void]>([
  ['an edit that keeps size and time', 'a', 'content', () => rewriteKeepingTime('a')],
  ['such an edit in a package', 'node_modules/a', 'content', () => rewriteKeepingTime('node_modules/a')],
  ['an edit behind a link', 'link', 'content', () => rewriteKeepingTime('a')],
  ['a link to another file with the same text', 'link', 'content', relink],
  ['a removal', 'a', 'content', () => fs.rmSync(at('a'))],
  ['a new mode', 'a', 'content', () => fs.chmodSync(at('a'), 0o400)],
  ['a file where none was', 'c', 'content', () => fs.writeFileSync(at('c'), '')],
  ['a new entry of a folder', '.', 'entries', () => fs.writeFileSync(at('c'), '')],
  ['a folder where none was', 'c', 'entries', () => fs.mkdirSync(at('c'))],
])('an input is not current after %s', (_, name, aspect, change) => {
  const input = observe(at(name), aspect);
  expect(isCurrent(input)).toBe(true);
  change();
  expect(isCurrent(input)).toBe(false);
});

it('the hash shows an edit that the times of a file do not show', () => {
  const { hash } = observe(at('a'), 'content');
  expect(hash).toMatch(/^[0-9a-f]{64}$/);
  fs.writeFileSync(at('a'), 'two');
  expect(isCurrent({ ...observe(at('a'), 'content'), hash: String(hash) })).toBe(false);
});

it('an edit changes no presence, and the folder of findings changes no listing', () => {
  const inputs = [presenceOf(observe(at('a'), 'content')), presenceOf(observe(at('link'), 'content')), observe(folder, 'entries')];
  fs.writeFileSync(at('a'), 'longer');
  fs.mkdirSync(at('.lightcone'));
  expect(inputs.map(isCurrent)).toEqual([true, true, true]);
  fs.rmSync(at('a'));
  expect(inputs.map(isCurrent)).toEqual([false, false, false]);
});

it('a log has each package.json above a file, and keeps only the presence of what no run has read', () => {
  const log = new ReadLog();
  for (const name of ['a', 'b']) log.note(at(name), 'content');
  log.beginRuns();
  log.note(at('b'), 'content');
  const own = log.inputsOfRuns.filter(({ path }) => path.startsWith(folder)).map(({ aspect, path }) => `${aspect} ${path}`);
  expect(own).toEqual([`presence ${at('a')}`, `content ${at('package.json')}`, `content ${at('b')}`]);
  expect(log.inputs.map(({ path }) => path)).toContain(join(folder, '..', 'package.json'));
});

it.each([
  ['{ "main": "dist/index.js" }', 'dist/index.js'],
  ['{ "main": "main" }', 'main.js'],
  ['{ "main": "lib" }', 'lib/index.json'],
  [null, 'index.js'],
])('a log of a package with the manifest %s is not current once it has %s', (manifest, made) => {
  const own = at('node_modules/@scope/name');
  fs.mkdirSync(join(own, made, '..'), { recursive: true });
  if (manifest !== null) fs.writeFileSync(join(own, 'package.json'), manifest);
  const log = new ReadLog();
  log.note(own, 'content');
  expect(log.inputsOfRuns.every(isCurrent)).toBe(true);
  fs.writeFileSync(join(own, made), '');
  expect(log.inputsOfRuns.every(isCurrent)).toBe(false);
});

it('a log that has seen two states of a file is not complete', () => {
  const log = new ReadLog();
  log.note(at('a'), 'content');
  log.adopt([observe(at('a'), 'content')]);
  expect(log.unknownReader).toBeNull();
  fs.writeFileSync(at('a'), 'longer');
  log.adopt([observe(at('a'), 'content')]);
  expect(log.unknownReader).toBe(`a run before the change of ${at('a')}`);
});

it('a log leaves out only what is inside its temporary folders, and takes /dev/shm for files', () => {
  const log = new ReadLog();
  log.ignore(at('made'));
  const paths = [at('made'), at('made/a'), at('made-by-user/a'), '/dev/shm/project/a', '/dev/null'];
  expect(paths.map((path) => log.isIgnored(path))).toEqual([true, true, false, false, true]);
});

it('a log that has noted the environment is not current after a variable has changed', () => {
  const log = new ReadLog();
  log.beginRuns();
  log.noteVariables();
  vi.stubEnv('OLDPWD', '/elsewhere');
  expect(log.inputsOfRuns.map(isCurrent)).toEqual([true]);
  vi.stubEnv('BABEL_ENV', 'other');
  expect(log.inputsOfRuns.map(isCurrent)).toEqual([false]);
});

it('an entry is not read after any of its bytes has changed, or its end is lost', () => {
  const value = { files: new Map([['a', Buffer.from('text')]]) };
  writeEntry('name', value);
  expect(readEntry('name')).toEqual(value);
  const path = at('cache/lightcone/results/name');
  const bytes = fs.readFileSync(path);
  for (let i = 0; i < bytes.length; i++)
    for (const damaged of [bytes.subarray(0, i), bytes.with(i, (bytes[i] as number) ^ 1)]) {
      fs.writeFileSync(path, damaged);
      expect(readEntry('name')).toBeUndefined();
    }
});

it('trimming removes abandoned and unused entries, and then those that were used longest ago', () => {
  const hoursAgo = { new: 0, 'unfinished-running': 0.5, 'unfinished-abandoned': 2, older: 3, oldest: 4, unused: 31 * 24 };
  fs.mkdirSync(at('entries'));
  for (const [name, hours] of Object.entries(hoursAgo)) {
    fs.writeFileSync(at('entries', name), name === 'unused' ? '' : '1234');
    fs.utimesSync(at('entries', name), new Date(), new Date(Date.now() - hours * 3_600_000));
  }
  trimEntries(at('entries'), 12);
  expect(fs.readdirSync(at('entries')).sort()).toEqual(['new', 'older', 'unfinished-running']);
});
