import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, lutimesSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Files, outputOf, readIn, TestProject } from '../../testing/git-projects.ts';
import { cachedRelease, KEPT_RELEASES } from './release-cache.ts';

const createProject = (files: Files): TestProject => new TestProject({ '.gitignore': 'node_modules\ndist\n', ...files }, onTestFinished);

describe('git', () => {
  it('gives a submodule the commit that the release names', () => {
    const library = createProject({ 'index.js': 'old' }).commit();
    const project = createProject({ 'server.js': '' }).commit();
    project.git('submodule', 'add', '--quiet', library.folder, 'library');
    project.commit().write({ 'library/index.js': 'new' }).git('-C', 'library', 'commit', '--all', '--message=new');
    expect(readIn(project.previous(), 'library/index.js')).toBe('old');
  });

  it('replaces an LFS pointer whose content the working tree has, and names the others', () => {
    const pointerTo = (text: string): string =>
      `version https://git-lfs.github.com/spec/v1\noid sha256:${createHash('sha256').update(text).digest('hex')}\nsize ${text.length}\n`;
    const project = createProject({
      'server.js': '',
      'a.bin': pointerTo('same'),
      'b.bin': pointerTo('old'),
      '.gitattributes': '*.big filter=lfs',
    });
    const previous = project.commit().write({ 'a.bin': 'same', 'b.bin': 'new' }).previous();
    expect([readIn(previous, 'a.bin'), previous.lines]).toEqual(['same', [expect.stringMatching(/only a Git LFS pointer for .*b\.bin:/)]]);
  });

  it('keeps a sparse checkout sparse', () => {
    const project = createProject({ 'api/server.js': '', 'films/large': '' }).commit();
    project.git('sparse-checkout', 'set', 'api');
    expect(readdirSync(project.previous({ entry: 'api/server.js' }).folders.previous)).toEqual(['.gitignore', 'api']);
  });
});

describe('npm', () => {
  it('installs other dependencies once, and builds the libraries before the service', () => {
    const build = 'mkdir dist && cp source.js dist/index.js';
    const project = createProject({
      'package.json': { workspaces: ['api', 'lib', 'dropped'] },
      'api/package.json': {
        name: 'api',
        dependencies: { lib: '*', dropped: '*' },
        scripts: { build: `test -f ../lib/dist/index.js && ${build}` },
      },
      'api/source.js': 'console.log(require("lib"), require("dropped"))',
      'lib/package.json': { name: 'lib', version: '1.0.0', main: 'dist/index.js', scripts: { build } },
      'lib/source.js': 'module.exports = "old"',
      'dropped/package.json': { name: 'dropped', version: '1.0.0' },
      'dropped/index.js': 'module.exports = "library"',
      '.npmrc': 'offline=true',
    });
    project.commit().write({ 'api/package.json': { name: 'api' }, 'api/dist/index.js': '', 'lib/dist/index.js': '' });
    const fields = { entry: 'api/dist/index.js' };
    expect(outputOf(project.previous(fields))).toBe('old library');
    project.write({ 'package.json': { dependencies: { other: '1' } } }).previous(fields);
    expect(project.announced.map((line) => line.replace(/ the previous.*once:/, ''))).toEqual([
      'Installing `npm install --include=dev --no-audit --no-fund`',
      'Building `npm run build` in lib',
      'Building `npm run build` in api',
    ]);
  });

  it('says in one sentence that a lock file does not fit', () => {
    const files = {
      'server.js': '',
      '.npmrc': 'offline=true',
      'package.json': { dependencies: { a: 'file:a' } },
      'a/package.json': { version: '1.0.0' },
    };
    const project = createProject({ ...files, 'package-lock.json': { lockfileVersion: 3, packages: { '': {} } } }).commit();
    expect(project.write({ 'package.json': {} }).refusal()).toMatch(
      /^LC_ENVIRONMENT `npm ci .*` failed in the previous release main .* in sync.*$/,
    );
  });
});

describe('the cache', () => {
  const foldersIn = ({ cache }: TestProject) => readdirSync(cache, { withFileTypes: true }).filter((entry) => entry.isDirectory());

  /** A process that gets the release, and whose build waits for the file `go`. */
  function startProcess(project: TestProject) {
    const [started, go] = [join(project.outer, 'started'), join(project.outer, 'go')];
    const build = `echo >> ${started}; while [ ! -e ${go} ]; do sleep 0.1; done`;
    const script = `import { checkedOperations } from ${JSON.stringify(new URL('../../../definition/operations.ts', import.meta.url))};
      import { previousReleaseOf } from ${JSON.stringify(new URL('./previous-release.ts', import.meta.url))};
      const given = { entry: 'server.js', operations: { ping() {} }, upgradeFrom: { from: 'main', build: ${JSON.stringify(build)} } };
      previousReleaseOf(given, checkedOperations(given, 'test', import.meta.url), 'test', import.meta.url);`;
    const child = spawn(process.execPath, ['--input-type=module', '--eval', script], { cwd: project.folder, detached: true });
    const kill = (): void => void (child.exitCode === null && child.signalCode === null && process.kill(-(child.pid as number), 'SIGKILL'));
    onTestFinished(kill);
    return { child, kill, ended: once(child, 'exit'), builds: () => (existsSync(started) ? readFileSync(started, 'utf8').length : 0) };
  }

  it('lets a second process wait for the build of the first, and take over when that is killed', async () => {
    const project = createProject({ 'server.js': '' }).commit();
    const first = startProcess(project);
    await vi.waitUntil(() => first.builds() === 1, { timeout: 60_000 });
    const second = startProcess(project);
    expect(String(await once(second.child.stderr, 'data'))).toContain('Waiting for another process');
    first.kill();
    project.write({ '../go': '' });
    expect([await second.ended, await startProcess(project).ended]).toEqual(Array(2).fill([0, null]));
    expect([first.builds(), foldersIn(project).length]).toEqual([2, 1]);
  });

  it('keeps the latest releases, and those that are in use', () => {
    const project = createProject({});
    const add = (key: string): string => cachedRelease({ keys: [key], fill: () => key, onWait() {} });
    const inUse = add('used');
    lutimesSync(join(project.cache, 'used'), 0, 0);
    const others = Array.from({ length: KEPT_RELEASES + 2 }, (_, i) => {
      const folder = add(`key${i}`);
      rmSync(join(folder, 'users'), { recursive: true });
      project.write({ [`../cache/lightcone/releases/key${i}/release.json`]: {} });
      lutimesSync(join(project.cache, `key${i}`), new Date(), new Date(Date.now() - 60_000 + i * 1000));
      return folder;
    });
    expect([inUse, ...others].filter(existsSync)).toEqual([inUse, ...others.slice(2)]);
  });
});
