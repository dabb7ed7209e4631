import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { builtModules, layerOf, pureModules, root } from '../../tools/modules.ts';
import { bans, pureBans } from './bans.ts';
import { forgottenFields } from './copies.ts';
import { importRings, importRules, neverImported } from './imports.ts';
import { apply, describeComplaint } from './rule.ts';
import { shapeRules } from './shape.ts';
import { allFiles, readSources } from './source.ts';

const files = readSources();
const modules = builtModules();
const json = (path: string): unknown => JSON.parse(readFileSync(join(root, path), 'utf8'));

describe('every rule holds in the whole project', () => {
  for (const rule of [...importRules, ...pureBans, ...bans, ...shapeRules]) {
    it(rule.name, () => {
      expect(apply([rule], files).map(describeComplaint)).toEqual([]);
    });
  }

  it('every file of a module is imported', () => {
    expect(neverImported(files)).toEqual([]);
  });

  it('no files import each other in a cycle', () => {
    expect(importRings(files).map((ring) => ring.join(' -> '))).toEqual([]);
  });

  it('no class forgets a field when it is copied or encoded', () => {
    expect(forgottenFields(files)).toEqual([]);
  });

  it('no file names a path of the machine that it was written on', () => {
    const machine = new RegExp(`/(${['work', 'farm', 'root', 'tmp'].join('|')})/|${'\\.lib'}rary/|${'\\.mir'}ror/`);
    const text = allFiles().filter(
      (path) => /\.(tsx?|js|css|html|json|md|ya?ml|txt|sh)$|^\.ci\/|^\.npmrc$/.test(path) && path !== 'package-lock.json',
    );
    const found = text.flatMap((path) =>
      readFileSync(join(root, path), 'utf8')
        .split('\n')
        .flatMap((line, i) => (machine.test(line) ? [`${path}:${i + 1} ${line.trim()}`] : [])),
    );
    expect(found).toEqual([]);
  });
});

describe('every module', () => {
  const { exports } = json('package.json') as { exports: { [name: string]: unknown } };

  it('is in a layer', () => {
    expect(modules.filter((module) => layerOf(module) < 0)).toEqual([]);
  });

  it('has a public API and a README', () => {
    const wanted = modules.flatMap((module) => ['index.ts', 'README.md'].map((name) => `src/${module}/${name}`));
    expect(wanted.filter((path) => !existsSync(join(root, path)))).toEqual([]);
  });

  it('is compiled without the types of Node.js if it is pure, and publishes neither tests nor campaigns', () => {
    const tests = ['**/*.test.ts', '**/*.ci.ts', '**/*.campaign.ts', '**/*.soak.ts'];
    const compiled = (path: string): unknown => {
      const { include, exclude } = json(path) as { include: string[]; exclude: string[] };
      return { include, exclude };
    };
    const pure = [...pureModules];
    expect(compiled('src/tsconfig.pure.json')).toEqual({ include: pure.map((name) => `${name}/**/*.ts`), exclude: tests });
    expect(compiled('src/tsconfig.json')).toEqual({ include: ['**/*.ts'], exclude: [...tests, ...pure] });
  });

  it('is exported by the package, the command line aside', () => {
    const wanted = Object.fromEntries(
      modules
        .filter((module) => module !== 'cli')
        .map((module) => [`./${module}`, { types: `./dist/${module}/index.d.ts`, default: `./dist/${module}/index.js` }]),
    );
    // Entries of their own: for tests, for what no browser has, and for a package that not everybody has.
    const vitest = { types: './dist/runner/vitest.d.ts', default: './dist/runner/vitest.js' };
    const yjs = { types: './dist/sync/yjs.d.ts', default: './dist/sync/yjs.js' };
    const node = { types: './dist/sync/node.d.ts', default: './dist/sync/node.js' };
    expect(exports).toEqual({ ...wanted, './vitest': vitest, './sync/node': node, './yjs': yjs, './package.json': './package.json' });
  });
});
