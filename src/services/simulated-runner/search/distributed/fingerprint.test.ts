import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { SearchedProgram } from '../searched-program.ts';
import { describeDifferences, fingerprintOf } from './fingerprint.ts';
import { haveChanged, listProject, stampsOf } from './project-files.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-fingerprint-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

type Files = { readonly [path: string]: string };
const PG = 'node_modules/pg/package.json';
const FILES: Files = { 'package.json': '{}', 'test/program.mjs': '', 'dist/main.js': '1', '.env': 'KEY=a', [PG]: '{"version":"8.1.0"}' };

/** Returns the path of the program. */
function checkout(files: Files): string {
  const folder = mkdtempSync(join(root, 'checkout-'));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return join(folder, 'test/program.mjs');
}

const fingerprint = (file: string, postgres = 'PostgreSQL 15.1', salt = 'search', faults = ['kill']) =>
  fingerprintOf({ subject: { engines: { postgres } }, program: { faults } } as unknown as SearchedProgram, listProject(file), salt);
const differences = (file: string, postgres?: string): string | null =>
  describeDifferences(fingerprint(file, postgres).facts, fingerprint(checkout(FILES)).facts);

describe('the fingerprint of a project', () => {
  it('is the same in another folder, with other logs and caches', () => {
    const other = checkout({ ...FILES, 'worker.log': 'x', '.git/HEAD': 'x', '.lightcone/run': 'x', 'node_modules/.cache/a': 'x' });
    expect(fingerprint(other)).toEqual(fingerprint(checkout(FILES)));
  });

  it('names the versions of Lightcone and Node.js', () => {
    expect(fingerprint(checkout(FILES)).facts).toMatchObject({
      Lightcone: expect.stringMatching(/^\d+\./),
      'the build of Lightcone': expect.stringMatching(/^\w{12}$/),
      'Node.js': process.version,
    });
  });

  it.each([
    [{ 'dist/main.js': '2' }, /^the file \.\.\/dist\/main\.js is \w{12} on the worker and \w{12} on the asking machine: use the same$/],
    [{ '.env': 'KEY=b' }, /^the file \.\.\/\.env is /],
    [{ 'test/data.bin': '' }, /^the file data\.bin is \w{12} on the worker and missing on the asking machine: .* \.lightconeignore$/],
    [{ [PG]: '{"version":"8.2.0"}' }, /^the package pg is 8\.2\.0 on the worker and 8\.1\.0 on the asking machine/],
    [{ [`node_modules/pg/${PG}`]: '{"version":"7.0.0"}' }, /^the package pg is 7\.0\.0 \+ 8\.1\.0 on the worker/],
    [
      { 'node_modules/.pnpm/x/node_modules/@a/b/package.json': '{"version":"1.0.0"}' },
      /^the package @a\/b is 1\.0\.0 on the worker and missing/,
    ],
  ])('tells a worker with %j how it differs', (changed, sentence) => {
    expect(differences(checkout({ ...FILES, ...changed }))).toMatch(sentence);
  });

  it('tells another server from the same one', () => {
    expect(differences(checkout(FILES), 'PostgreSQL 16.0')).toContain('postgres is PostgreSQL 16.0 on the worker and PostgreSQL 15.1 on');
  });

  it('tells a definition with other faults, although its file is the same', () => {
    const file = checkout(FILES);
    const withoutFaults = fingerprint(file, undefined, undefined, []);
    expect(describeDifferences(withoutFaults.facts, fingerprint(file).facts)).toMatch(
      /^`faults` of the definition is \w{12} on the worker/,
    );
  });

  it('has the files of a linked package, and ends at a cycle of links', () => {
    const file = checkout(FILES);
    const library = dirname(dirname(checkout({ 'package.json': '{}', 'index.js': '' })));
    symlinkSync(library, join(file, '../../node_modules/library'));
    symlinkSync('..', join(file, '../up'));
    expect([...listProject(file).files.keys()].filter((label) => /library|up/.test(label))).toEqual([
      '../node_modules/library/index.js',
      '../node_modules/library/package.json',
    ]);
  });

  it('leaves out the outputs of the search, and what .lightconeignore names', () => {
    const file = checkout({ ...FILES, '.lightconeignore': '# reports\n/dist/\n*.xml\n', 'test/a.xml': '', 'test/out.json': '' });
    expect([...listProject(file, undefined, ['out.json']).files.keys()]).toEqual([
      '../.env',
      '../.lightconeignore',
      '../package.json',
      'program.mjs',
    ]);
  });

  it('has another key for other files, and shares neither key nor hashes with another search', () => {
    const [own, edited] = [fingerprint(checkout(FILES)), fingerprint(checkout({ ...FILES, '.env': 'KEY=b' }))];
    const later = fingerprint(checkout(FILES), undefined, 'later');
    expect(new Set([own, edited, later].map(({ key }) => key.toString('hex'))).size).toBe(3);
    expect(later.facts['the file ../.env']).not.toBe(own.facts['the file ../.env']);
  });
});

it('stamps show a changed file, a new file and a removed package, but not an output', () => {
  const changes = (change: (folder: string) => void): boolean => {
    const file = checkout(FILES);
    const before = stampsOf(listProject(file));
    change(dirname(dirname(file)));
    return haveChanged(before, stampsOf(listProject(file)), ['../out.json']);
  };
  const writing = (name: string) => (folder: string) => writeFileSync(join(folder, name), 'longer than before');
  const all = [writing('.env'), writing('new.js'), (folder: string) => rmSync(join(folder, PG)), writing('out.json')];
  expect(all.map(changes)).toEqual([true, true, true, false]);
});
