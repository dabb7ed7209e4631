/** The chunks in `dist` have the same contents as the sources, and a user's bundler can take them apart. */
import { globSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { rolldown } from 'rolldown';
import { describe, expect, it, onTestFinished } from 'vitest';
import { FRAME_FILES } from '../../src/services/simulated-runner/index.ts';
import { isUsedWhole } from '../../tools/chunks/partition.ts';
import { withOwnUrl } from '../../tools/chunks/rewrite.ts';
import { root } from '../../tools/modules.ts';

const dist = join(root, 'dist');
const paths = globSync('**/*.js', { cwd: dist, exclude: ['lab', 'lab-file'] });
const texts = new Map(paths.map((path) => [path, readFileSync(join(dist, path), 'utf8')]));
const sourcesIn = (text: string): string[] => [...text.matchAll(/^\/\/ (src\/\S+\.ts)$/gm)].map(([, path = '']) => path);

describe('the chunks', () => {
  it('hold each source file once', () => {
    const sources = [...texts.values()].flatMap(sourcesIn);
    expect(sources.length).toBeGreaterThan(1000);
    expect(sources.filter((path, i) => sources.indexOf(path) !== i)).toEqual([]);
  });

  it.each(Object.entries(FRAME_FILES))('leave the files of the pattern %s under their own names', (_, pattern) => {
    const sources = [...texts.values()].flatMap(sourcesIn).filter((path) => pattern.test(path));
    expect(sources).not.toEqual([]);
    for (const path of sources) expect(sourcesIn(texts.get(path.replace(/^src\/(.*)ts$/, '$1js')) ?? '')).toEqual([path]);
  });

  it('have no import cycles, which would change the order in which their files run', () => {
    const importsOf = (path: string): string[] =>
      [...(texts.get(path) ?? '').matchAll(/^import (?:.* from )?"(\..*)";$/gm)].map(([, target = '']) => posix.join(path, '..', target));
    const isInCycle = (path: string): boolean => {
      const reached = new Set(importsOf(path));
      for (const each of reached) for (const target of imports.get(each) ?? []) reached.add(target);
      return reached.has(path);
    };
    const imports = new Map(paths.map((path) => [path, importsOf(path)]));
    expect([...imports.values()].flat().length).toBeGreaterThan(500);
    expect(paths.filter(isInCycle)).toEqual([]);
  });

  it('export the same names as the sources, and their classes and functions keep their own names', async () => {
    const namesIn = async (path: string): Promise<unknown> =>
      Object.entries(await import(pathToFileURL(path).href)).map(([key, value]) => [
        key,
        typeof value === 'function' ? value.name : typeof value,
      ]);
    const entries = paths.filter((path) => path.startsWith('api/') && !/^api\/(validator|built-in-protocols)\//.test(path));
    expect(entries.length).toBeGreaterThan(40);
    for (const path of entries)
      expect(await namesIn(join(dist, path)), path).toEqual(await namesIn(join(root, 'src', path.replace(/js$/, 'ts'))));
  });

  it("leave nothing in a user's bundle that uses none of their names", async () => {
    const chunks = paths.filter((path) => /chunk-\d+\.js$/.test(path) && !isUsedWhole(path)).map((path) => join(dist, path));
    expect(chunks.length).toBeGreaterThan(50);
    const build = await rolldown({
      input: 'page',
      external: /^(?![./]|page$)/,
      treeshake: { moduleSideEffects: false },
      plugins: [
        {
          name: 'page',
          // As if the page used a name of each chunk, so that `sideEffects` does not remove it whole.
          resolveId: (id) => (id === 'page' || chunks.includes(id) ? { id, moduleSideEffects: true } : null),
          load: (id) => (id === 'page' ? chunks.map((path) => `import ${JSON.stringify(path)};`).join('\n') : null),
        },
      ],
    });
    const { output } = await build.generate({ comments: false });
    await build.close();
    expect(output[0].code.replace(/^(\/\/.*|export \{\};)$/gm, '').trim()).toBe('');
  });
});

describe('import.meta.url in a chunk', () => {
  it('is that of the source file, and a string that mentions it stays', async () => {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone chunk ')));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const chunk = join(folder, 'chunk-1.mjs');
    writeFileSync(chunk, withOwnUrl("export default [import.meta.url, 'import.meta.url'];", 'programs/run/setup/shell', 'programs/run'));
    const [url, text] = (await import(pathToFileURL(chunk).href)).default as [string, string];
    expect([fileURLToPath(url), text]).toEqual([join(folder, 'setup', 'shell.js'), 'import.meta.url']);
  });

  it('is the only part of import.meta that the build accepts', () => {
    expect(() => withOwnUrl('import.meta.dirname', 'core/a', 'core')).toThrow('src/core/a.ts: a chunk keeps only import.meta.url');
  });
});
