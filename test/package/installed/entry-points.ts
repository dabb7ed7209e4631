/** The installed package is complete, and each entry point loads only what it needs, in Node.js and in a browser. */
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { build } from 'vite';
import { describe, expect, it } from 'vitest';
import { root } from '../../../tools/modules.ts';
import { Browser, browserMissing } from '../../../web/browser.ts';
import { bundleForBrowser } from '../../support/browser-bundle.ts';
import { command, systemNode } from '../../support/installed-package.ts';
import { byLevel } from '../../support/level.ts';
import { home, installed } from './installation.ts';

const read = (path: string): string => readFileSync(join(installed, path), 'utf8');
const shipped = (name: RegExp): string[] =>
  readdirSync(installed, { recursive: true, encoding: 'utf8' }).filter((path) => name.test(path) && !path.startsWith('node_modules'));

/** The files that `pattern` names in the file, as paths in the package. */
const targetsIn = (path: string, pattern: RegExp): string[] =>
  [...read(path).matchAll(pattern)].map(([, target = '']) => join(dirname(path), target));

const IMPORT = /^(?:(?:import|export) [^;]*?from |import |(?! \*).*\bimport\()["'](\.[^"']+)["']/gm;
/** The source files that a chunk was made of, such as `base/core/bytes.ts`. */
const sourcesIn = (text: string): string[] => [...text.matchAll(/^\/\/ src\/(\S+\.ts)$/gm)].map(([, path = '']) => path);
const manifest = () => JSON.parse(read('package.json'));

describe('the files of the package', () => {
  it.each([
    ['import', /^(dist|bin)\/.*\.js$/, IMPORT, 500],
    ['link', /\.md$/, /\]\((?!https?:|#)([^)#\s]+)/g, 100],
  ] as const)('every %s leads to a shipped file', (_, name, pattern, least) => {
    const targets = shipped(name).flatMap((path) => targetsIn(path, pattern).map((target) => ({ path, target })));
    expect(targets.length).toBeGreaterThan(least);
    expect(targets.filter(({ target }) => !existsSync(join(installed, target)))).toEqual([]);
  });

  it('every import of a declaration leads to a shipped declaration, and no file names a source map', () => {
    const targets = shipped(/^dist\/.*\.d\.ts$/).flatMap((path) => targetsIn(path, IMPORT));
    expect(targets.length).toBeGreaterThan(1000);
    expect(targets.filter((target) => !existsSync(join(installed, target.replace(/\.[jt]s$/, '.d.ts'))))).toEqual([]);
    // The lab's two sites are bundles for the browser.
    expect(shipped(/^dist\/(?!lab\/|lab-file\/).*\.js$/).filter((path) => /^\/\/# sourceMappingURL/m.test(read(path)))).toEqual([]);
  });

  it('all code is reached from an entry point, the command, or a script that `sideEffects` lists', () => {
    const scripts = manifest().sideEffects.filter((path: string) => !path.includes('*'));
    const reached = new Set([
      ...shipped(/^dist\/api\/.*\.js$/),
      'dist/cli/shell/process-io.js',
      ...scripts.map((path: string) => join(path)),
    ]);
    for (const path of reached) for (const target of targetsIn(path, IMPORT)) reached.add(target);
    // The lab's two sites are bundles for the browser.
    expect(shipped(/^dist\/(?!lab\/|lab-file\/).*\.js$/).filter((path) => !reached.has(path))).toEqual([]);
  });
});

describe('in Node.js', () => {
  it.each(['lightcone', 'lightcone/programs'])('%s loads few files, no slow package, and no built-in protocol', (entry) => {
    const program = `
      import { registerHooks } from 'node:module';
      registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) });
      await import('${entry}');`;
    const { code, out, err } = command('node', ['--input-type=module', '-e', program], home);
    const chunks = out.split('\n').filter((url) => /^file:.*\/lightcone\/dist\//.test(url));
    const sources = chunks.flatMap((url) => sourcesIn(readFileSync(new URL(url), 'utf8')));
    expect([code, err, sources]).toEqual([0, '', expect.arrayContaining(['services/simulated-runner/search/check-program.ts'])]);
    expect(chunks.length).toBeLessThan(150);
    expect(out).not.toMatch(/\/node_modules\/(amaro|tough-cookie|yaml|pg|ws)\//);
    // The root entry has Membership, which runs the gossip protocol.
    const unwanted =
      entry === 'lightcone'
        ? /^(api\/built-in-protocols|.*verify\/|protocols\/(?!gossip))/
        : /^(api\/built-in-protocols|protocols|libraries\/crdt)\//;
    expect(sources.filter((path) => unwanted.test(path))).toEqual([]);
  });

  it("the root entry loads silently on the system's own Node.js, which may be 20", () => {
    const program = "console.log(typeof (await import('lightcone')).checkOperations)";
    expect(command(systemNode, ['--input-type=module', '-e', program], home)).toEqual({ code: 0, out: 'function\n', err: '' });
  });

  it('the declarations of all entry points compile without skipLibCheck and without types of other packages', () => {
    mkdirSync(join(home, 'types'));
    symlinkSync(join(root, 'node_modules', '@types', 'node'), join(home, 'types', 'node'));
    const entries = Object.keys(manifest().exports).filter((entry) => !['./yjs', './package.json'].includes(entry));
    writeFileSync(join(home, 'all.mts'), entries.map((entry) => `import 'lightcone${entry.slice(1)}';\n`).join(''));
    const compilerOptions = { strict: true, noEmit: true, module: 'NodeNext', target: 'ES2023', typeRoots: ['types'], types: ['node'] };
    writeFileSync(join(home, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['all.mts'] }));
    expect(command('node', [join(root, 'node_modules', 'typescript', 'bin', 'tsc')], home)).toEqual({ code: 0, out: '', err: '' });
  });

  it('in a CommonJS bundle an event store opens its file, and a solver that lost its WebAssembly says what to do', async () => {
    const program = `
      import { openEventStore } from 'lightcone/events';
      import { loadLinearSolver } from 'lightcone/planner/node';
      const store = openEventStore('bundled.db');
      store.append('a', [{ type: 'T', data: 1 }]).then(() => store.close()).then(() => console.log('stored'))
        .then(loadLinearSolver).catch((error) => console.log(error.code, error.message));`;
    writeFileSync(join(home, 'server.mjs'), program);
    const transform = { define: { 'import.meta.url': 'undefined' } };
    const rolldownOptions = { transform, output: { format: 'cjs', entryFileNames: 'server.cjs', chunkFileNames: '[name].cjs' } } as const;
    await build({
      root: home,
      configFile: false,
      logLevel: 'silent',
      ssr: { noExternal: true },
      build: { ssr: 'server.mjs', rolldownOptions },
    });
    const { out } = command('node', ['--no-warnings', join('dist', 'server.cjs')], home);
    expect(out).toMatch(/^stored\n(.*\n)*LC_ENVIRONMENT the package highs cannot be loaded .* external/);
  });

  it('where module hooks are forbidden, as in Jest, every simulation is refused with the reason', () => {
    const program = `
      import nodeModule from 'node:module';
      import { simulateProgram } from 'lightcone';
      nodeModule.registerHooks = () => { throw new Error('not supported'); };
      const run = () => simulateProgram({ entry: './node_modules/lightcone/examples/my-program/settings.mjs', nodes: 1 }, async () => {});
      for (const _ of [1, 2]) await run().catch((error) => console.log(error.code, error.message));`;
    expect(command('node', ['--input-type=module', '-e', program], home).out).toMatch(/^(LC_RUNTIME .* needs module hooks.*\n){2}$/);
  });

  it("the command resolves `lightcone` in a user's module", () => {
    const protocol = read('examples/my-protocol/my-protocol.ts').replace("'lightcone/simulation'", "'lightcone'");
    expect(protocol).toContain("from 'lightcone';");
    writeFileSync(join(home, 'protocol.ts'), protocol);
    const { code, out } = command('node', [join(installed, 'bin', 'lightcone.js'), 'simulate', './protocol.ts', '--seed', '1'], home);
    expect([code, out]).toEqual([0, expect.stringMatching(/^PASS/m)]);
  });
});

describe('in a browser', () => {
  const guide = () => read('docs/guides/in-a-browser.md');
  const programs = () => [...guide().matchAll(/```ts\n(.*?)```/gs)].map(([, code = '']) => code);

  it('the entry points that the guide lists import nothing from Node.js', async () => {
    const listed = [...guide().matchAll(/^\| (`.*`) \|/gm)].flatMap(([, names = '']) => names.replaceAll('`', '').split(', '));
    const protocols = Object.keys(manifest().exports).flatMap((entry) =>
      entry.startsWith('./protocols/') ? `lightcone${entry.slice(1)}` : [],
    );
    const entries = listed.flatMap((entry) => (entry.endsWith('/NAME') ? protocols : entry));
    expect(entries.length).toBeGreaterThan(20);
    const reached = new Set(entries.map((entry) => `dist/api/${entry.slice('lightcone/'.length)}.js`));
    for (const path of reached) for (const target of targetsIn(path, IMPORT)) reached.add(target);
    expect([...reached].filter((path) => /^(import|export) [^;]*["']node:/m.test(read(path)))).toEqual([]);
  });

  it('a page that runs and explains a Raft scenario has no other protocol, and at most 150 kB gzipped', async () => {
    const { files, gzippedBytes, warnings } = await bundleForBrowser(programs()[0] ?? '', home);
    const protocols = files.flatMap((file) => /^dist\/(protocols\/\w+|libraries\/crdt)\//.exec(relative(installed, file))?.[1] ?? []);
    expect([new Set(protocols), warnings]).toEqual([new Set(['protocols/raft']), []]);
    expect(gzippedBytes).toBeLessThanOrEqual(150_000);
  });

  const outputs = [
    [0, /^violation\n.*was acknowledged/s],
    [1, /candidate \(term 1\)/],
  ] as const;

  // CI bundles the first program for the test of its size.
  it.skipIf(browserMissing).each(outputs.slice(byLevel({ test: 1, all: 0 })))(
    "the guide's program %i prints in Chromium what it prints in Node.js (skipped without Chromium)",
    async (index, expected) => {
      const { code } = await bundleForBrowser(programs()[index] ?? '', home);
      writeFileSync(join(home, 'page.mjs'), code);
      const { out } = command('node', ['page.mjs'], home);
      expect(out).toMatch(expected);
      const print =
        'console.log = (text) => document.querySelector("pre").append(text + "\\n"); document.documentElement.dataset.painted = "";';
      writeFileSync(
        join(home, 'page.html'),
        `<meta charset="utf-8"><pre></pre><script>${print}</script><script type="module">${code}</script>`,
      );
      const browser = await Browser.launch();
      try {
        const { page, trouble } = await browser.open(join(home, 'page.html'));
        expect([await page.locator('pre').textContent(), trouble]).toEqual([out, []]);
      } finally {
        await browser.close();
      }
    },
  );
});
