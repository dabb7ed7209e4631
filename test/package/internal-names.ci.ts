/** What TypeScript's language service offers for the internal names that entry points must still export. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { API } from 'typescript/unstable/sync';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { internalNamesIn, tagInternalDeclarations } from '../../tools/api/internal-names.ts';
import { documentedNames } from '../../tools/api/page.ts';
import { root } from '../../tools/modules.ts';
import { build } from './api-guard/compiler.ts';
import { readDeclarations } from './api-guard/declarations.ts';

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone-completion-')));
const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
const entries = globSync('**/*.ts', { cwd: join(root, 'src/api') })
  .map((file) => ({ entry: file.slice(0, -'.ts'.length), names: internalNamesIn(read(root, 'src/api', file)) }))
  .filter(({ names }) => names.length > 0);

beforeAll(() => {
  build();
  for (const path of Object.keys(readDeclarations(root).files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), read(root, path));
  }
  tagInternalDeclarations(join(folder, 'dist'));
}, 300_000);
afterAll(() => rmSync(folder, { recursive: true }));

it('completion offers the internal names of each entry point after all others', () => {
  const [file, config] = [join(folder, 'user.ts'), join(folder, 'tsconfig.json')];
  const text = entries.map(({ entry }) => `import {  } from './dist/api/${entry}.js';`).join('\n');
  writeFileSync(file, text);
  writeFileSync(config, JSON.stringify({ compilerOptions: { module: 'NodeNext', types: [] }, files: [file] }));
  const api = new API({ cwd: folder });
  onTestFinished(() => api.close());
  const checker = api.updateSnapshot({ openProjects: [config] }).getProject(config)?.checker;
  const sortedLast = (entry: string): string[] => {
    const offered = checker?.getCompletionsAtPosition(file, text.indexOf(` } from './dist/api/${entry}.js'`))?.entries ?? [];
    // TypeScript puts a `z` before the rank of a deprecated name.
    const deprecated = offered.filter(({ sortText }) => sortText?.startsWith('z')).map(({ name }) => name);
    // `raftQuarry` and its like are deprecated because they have a successor.
    return deprecated.filter((name) => !name.endsWith('Quarry'));
  };
  expect(sortedLast('programs')).toEqual(expect.arrayContaining(['inTurn', 'hasStayedInUtc']));
  for (const { entry, names } of entries) expect(sortedLast(entry).sort(), entry).toEqual(names.toSorted());
});

it('a second build does not tag a declaration again', () => {
  const texts = (): string[] => globSync('dist/**/*.d.ts', { cwd: folder }).map((path) => read(folder, path));
  const before = texts();
  tagInternalDeclarations(join(folder, 'dist'));
  expect(texts().filter((text, i) => text !== before[i])).toHaveLength(0);
});

it('the manual imports no internal name', () => {
  const documented = documentedNames();
  const imported = entries.flatMap(
    ({ entry, names }) => documented.get(`lightcone/${entry}`)?.filter(({ name }) => names.includes(name)) ?? [],
  );
  expect(imported.map(({ name }) => name)).toEqual([]);
});
