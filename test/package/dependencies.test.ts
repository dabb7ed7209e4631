import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { allFiles, importsOf, sourceFile } from '../tidy/source.ts';

interface Package {
  readonly dependencies?: { readonly [name: string]: string };
  readonly devDependencies?: { readonly [name: string]: string };
  readonly peerDependencies?: { readonly [name: string]: string };
  readonly bundleDependencies?: readonly string[];
  readonly optionalDependencies?: { readonly [name: string]: string };
}
interface Locked {
  readonly version?: string;
  readonly license?: string;
  readonly resolved?: string;
  readonly link?: boolean;
  readonly inBundle?: boolean;
  readonly peerDependencies?: { readonly [name: string]: string };
  readonly peerDependenciesMeta?: { readonly [name: string]: { readonly optional?: boolean } };
  readonly engines?: { readonly node?: string };
}

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const manifest = JSON.parse(read('package.json')) as Package;
const runtime = JSON.parse(read('tools/runtime/package.json')) as Package;
const locked = (path: string): { readonly [path: string]: Locked } =>
  (JSON.parse(read(path)) as { packages: { [path: string]: Locked } }).packages;
const lock = locked('package-lock.json');
const page = read('docs/decisions/dependencies.md');

const permissive = new Set([
  'MIT',
  'MIT-0',
  'ISC',
  'Apache-2.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  '0BSD',
  'BlueOak-1.0.0',
  'CC0-1.0',
  'Unlicense',
]);
const named = { ...manifest.dependencies, ...manifest.devDependencies };
const installed = [lock, locked('test/frameworks/package-lock.json')]
  .flatMap(Object.entries<Locked>)
  .filter(([path, { link }]) => path.includes('node_modules/') && link !== true);

describe('dependencies', () => {
  it('are exact in package.json; the Node of the runtime workspace is exact in the lock file', () => {
    expect(Object.entries(named).filter(([, version]) => !/^\d+\.\d+\.\d+(-[\w.]+)?$/.test(version))).toEqual([]);
    for (const name of Object.keys(runtime.optionalDependencies ?? {}))
      expect(lock[`node_modules/${name}`]?.version).toMatch(/^24\.\d+\.\d+$/);
  });

  it('are each named with a reason in docs/decisions/dependencies.md, and nothing else is', () => {
    const table = [...page.matchAll(/^\| (`.*`) \| [^|]+ \| [^|]{10,} \|$/gm)].flatMap(([, names = '']) => names.split(', '));
    const expected = [...Object.keys(named), ...Object.keys(runtime.optionalDependencies ?? {})];
    expect(table.map((name) => name.replaceAll('`', '')).sort()).toEqual(expected.sort());
  });

  it('are imported by the modules that the page names', () => {
    const texts = allFiles()
      .filter((path) => /^src\/.*\.ts$/.test(path))
      .map((path) => [path, read(path)] as const);
    for (const name of Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies })) {
      const sources = texts
        .flatMap(([path, text]) => (text.includes(`'${name}`) ? sourceFile(path, text) : []))
        .filter(({ kind }) => kind === 'source');
      const importing = sources.filter((file) => importsOf(file).some(({ from }) => from === name || from.startsWith(`${name}/`)));
      const row = page.split('\n').find((line) => line.split('|')[1]?.includes(`\`${name}\``)) ?? '';
      const [, listed = ''] = /Imported by ([^.]+)\./.exec(row) ?? [];
      expect(new Set(listed.replaceAll('`', '').split(', ').filter(Boolean)), name).toEqual(new Set(importing.map(({ module }) => module)));
    }
  });

  it('at run time are twenty-six, as the page says', () => {
    expect(Object.keys(manifest.dependencies ?? {})).toHaveLength(26);
  });

  it("cannot conflict with a project's packages, nor move their locked versions", () => {
    // As a list, because Yarn 1 crashes on `true`.
    expect(manifest.bundleDependencies).toEqual(Object.keys(manifest.dependencies ?? {}));
    expect(new Set(Object.values(manifest.peerDependencies ?? {}))).toEqual(new Set(['*']));
  });

  it("include each required peer of a bundled package, because npm packs no peers and a project's `npm ci` would miss it", () => {
    const peers = Object.values(lock)
      .filter(({ inBundle }) => inBundle === true)
      .flatMap(({ peerDependencies = {}, peerDependenciesMeta }) =>
        Object.keys(peerDependencies).filter((name) => peerDependenciesMeta?.[name]?.optional !== true),
      );
    expect(Object.keys(manifest.dependencies ?? {})).toEqual(expect.arrayContaining(peers));
  });

  it('at run time accept Node.js 22.19, because Yarn 1 enforces their engines', () => {
    const tooNew = Object.entries(lock).filter(([, { inBundle, engines }]) => {
      const [, major = 0, minor = 0] = /(\d+)(?:\.(\d+))?/.exec(engines?.node ?? '') ?? [];
      return inBundle === true && Number(major) * 1000 + Number(minor) > 22_019;
    });
    expect(tooNew).toEqual([]);
  });

  it('have permissive licences, down to the last, save those that the page names', () => {
    const allowed = (licence: string): boolean => licence.split(/ OR /).some((part) => permissive.has(part.replace(/[()]/g, '')));
    const others = installed.filter(([, { license }]) => license === undefined || !allowed(license));
    const names = new Set(others.map(([path]) => path.replace(/^.*node_modules\//, '').replace(/^lightningcss-.*/, 'lightningcss')));
    expect([...names].filter((name) => !page.includes(`\`${name}\` (`))).toEqual([]);
  });

  it('are locked without download addresses, so that any mirror of the registry serves them', () => {
    expect(installed.filter(([, { resolved }]) => resolved?.startsWith('http'))).toEqual([]);
  });
});
