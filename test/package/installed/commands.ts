/** The installed package has the right files, and its commands run. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { root } from '../../../tools/modules.ts';
import { command, systemNode } from '../../support/installed-package.ts';
import { byLevel } from '../../support/level.ts';
import { folder, home, installed } from './installation.ts';

describe('the published package', () => {
  it('contains its dependencies, and puts no other package beside itself', () => {
    const { dependencies } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
    expect(Object.keys(dependencies).filter((name) => !existsSync(join(installed, 'node_modules', name)))).toEqual([]);
    expect(readdirSync(join(home, 'node_modules')).filter((name) => !name.startsWith('.'))).toEqual(['lightcone']);
  });

  it('holds what runs and what must come with it, no sources and no tests', () => {
    const files = readdirSync(installed, { recursive: true, encoding: 'utf8' }).map((path) => path.split('\\').join('/'));
    expect(files).toEqual(
      expect.arrayContaining([
        'LICENSE',
        'README.md',
        'CHANGELOG.md',
        'package.json',
        'bin/lightcone.js',
        'dist/cli/shell/process-io.js',
        'dist/cli/shell/worker.js',
        'dist/lab-file/api/simulation.js',
        'dist/lab-file/index.html',
        'dist/lab/index.html',
        'dist/lab/licences.txt',
        'dist/report/dashboard.html',
        'dist/report/plan.html',
        'dist/report/template.html',
        'native/conductor.c',
        'native/preload.c',
        'skills/lightcone/SKILL.md',
      ]),
    );
    const program = files.filter((path) => !/^(docs|examples|node_modules)\/|^bench\/README\.md$/.test(path));
    expect(program.filter((path) => /^(src|test|bench|tools)\/|\.test\.|testing|\.map$|tsbuildinfo|(?<!\.d)\.ts$/.test(path))).toEqual([]);
    const links = [...readFileSync(join(installed, 'README.md'), 'utf8').matchAll(/\]\((?!https?:|#)([^)#]+)/g)].map(
      ([, path]) => path as string,
    );
    expect(links.filter((path) => !existsSync(join(installed, path)))).toEqual([]);
  });

  it('could be published', () => {
    const { name, version, ...more } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
    expect([name, version, more.private]).toEqual(['lightcone', expect.stringMatching(/^\d+\.\d+\.\d+$/), undefined]);
    if (byLevel({ test: true, all: false })) return;
    const tarballs = readdirSync(folder).filter((file) => file.endsWith('.tgz'));
    const { code, out } = command('npm', ['publish', ...tarballs.map((file) => join(folder, file)), '--dry-run'], home);
    expect([code, out]).toEqual([0, expect.stringMatching(/^\+ lightcone@/)]);
  });

  it("runs on the system's own Node.js, which may be 20", () => {
    const lightcone = (...words: string[]) => command(systemNode, [join(installed, 'bin', 'lightcone.js'), ...words], home);
    const { code, out, err } = lightcone('validate', '--nodes', '3');
    expect([code, err.includes('LC_'), out]).toEqual([0, false, expect.stringContaining('0 FAIL')]);
    // A slow machine adds a line of progress.
    const quiet = expect.stringMatching(/^(1 seed, .*\n)*$/);
    expect(lightcone('simulate', 'raft', '--seeds', '1')).toMatchObject({ code: 0, out: expect.stringMatching(/^PASS /m), err: quiet });
  });

  if (byLevel({ test: false, all: true }))
    it("opens a user's protocol and its saved failure in the lab, on the system's own Node.js", () => {
      const project = join(home, 'own-protocol');
      mkdirSync(project);
      const bin = join(installed, 'bin', 'lightcone.js');
      const lightcone = (words: string) => command(systemNode, [bin, ...words.split(' ')], project, { PATH: dirname(systemNode) });
      const file = './lightcone/my-protocol.ts';
      expect(lightcone('init protocol').code).toBe(0);
      expect(lightcone(`lab ${file} --out play`)).toMatchObject({ code: 0, err: '' });
      expect(readFileSync(join(project, 'play', 'protocol.js'), 'utf8')).toContain('from "./api/simulation.js"');
      expect(lightcone(`simulate ${file} --seed 53 --save run.json`).out).toContain(`lightcone lab run.json --module ${file}`);
      expect(lightcone(`lab run.json --module ${file} --out run`).code).toBe(0);
      expect(JSON.parse(readFileSync(join(project, 'run', 'file.json'), 'utf8'))).toMatchObject({ verdict: 'violation', notes: [] });
    });

  it('opens every module, with types', () => {
    const modules = Object.keys(JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')).exports)
      .map((entry) => entry.slice(2))
      .filter((name) => !['', 'yjs', 'jest', 'regression', 'package.json'].includes(name));
    const program = `for (const name of ${JSON.stringify(modules)}) if (Object.keys(await import('lightcone/' + name)).length > 0) console.log(name)`;
    expect(command('node', ['--input-type=module', '-e', program], home)).toEqual({ code: 0, out: `${modules.join('\n')}\n`, err: '' });
    expect(modules.filter((name) => !existsSync(join(installed, 'dist', 'api', `${name}.d.ts`)))).toEqual([]);
  });

  it('has a CommonJS entry point for Jest, which fails with the report of the command', () => {
    const program = "require('lightcone/jest').checkProgramFile('absent.mjs').catch((error) => console.log(error.exitCode, error.message))";
    const { out } = command('node', ['--no-experimental-require-module', '-e', program], home);
    expect(out).toMatch(/^2 Lightcone could not simulate absent\.mjs \(exit code 2\)\.\n\nLC_FILE: /);
  });

  it('runs `npx lightcone --version`', () => {
    const { code, out, err } = command('npx', ['--no', 'lightcone', '--version'], home);
    expect([code, out, err.replace(/^npm warn .*\n/gm, '')]).toEqual([0, expect.stringMatching(/^\d+\.\d+\.\d+\n$/), '']);
  });

  it('writes the lab with every file that its page names', () => {
    const site = join(folder, 'lab-site');
    const { code, out } = command('npx', ['--no', 'lightcone', 'lab', '--out', site], home);
    expect([code, out]).toEqual([0, expect.stringContaining('Wrote the lab to')]);
    const named = [...readFileSync(join(site, 'index.html'), 'utf8').matchAll(/(?:src|href)="(?!data:)([^"]+)"/g)].map(
      ([, path]) => path as string,
    );
    expect(named.length).toBeGreaterThanOrEqual(2);
    expect(named.filter((path) => !path.startsWith('./') || !existsSync(join(site, path)))).toEqual([]);
  });

  it('runs `npx lightcone demo`, which finds its bug (exit code 0)', () => {
    const { code, out } = command('npx', ['--no', 'lightcone', 'demo'], home);
    expect([code, out]).toEqual([0, expect.stringContaining('Found at seed')]);
  });
});

describe('what `npx lightcone init program` writes', () => {
  /** A project of its own with the installed package. */
  const project = (name: string, files: { readonly [path: string]: string }): string => {
    const own = join(folder, name);
    mkdirSync(join(own, 'src'), { recursive: true });
    symlinkSync(join(home, 'node_modules'), join(own, 'node_modules'));
    for (const [path, text] of Object.entries(files)) writeFileSync(join(own, path), text);
    return own;
  };
  const lightcone = join(installed, 'bin', 'lightcone.js');
  const shrinking = byLevel<object>({ test: { LIGHTCONE_SHRINK_SECONDS: '0' }, all: {} });
  const seeds = byLevel<object>({ test: { LIGHTCONE_SEED: '1' }, all: {} });

  it('finds the bug of its example in an empty folder, with the command that is named and as a test', () => {
    const own = project('empty', {});
    const { code, out } = command('node', [lightcone, 'init', 'program'], own);
    const [, next = '', file = ''] =
      /^Next: npx lightcone (.*) \(finds the bug in the example\)\nAs a test: node --test (.*)$/m.exec(out) ?? [];
    expect([code, next, file]).toEqual([0, 'simulate ./lightcone/program.mjs', 'lightcone/program.test.mjs']);
    // In CI, the tests of the documented commands run it.
    if (byLevel({ test: false, all: true }))
      expect(command('node', [lightcone, ...next.split(' ')], own, shrinking)).toMatchObject({
        code: 1,
        out: expect.stringContaining('PUT /settings/'),
      });
    expect(command('node', ['--test', file], own, shrinking)).toMatchObject({
      code: 1,
      out: expect.stringContaining('; again: LIGHTCONE_SEED=1 node --test'),
    });
  });

  it('starts the service that package.json names, in a CommonJS project and with its test runner', () => {
    const own = project('own', {
      'package.json': '{ "type": "commonjs", "scripts": { "start": "node src/server.js" }, "devDependencies": { "vitest": "5" } }',
      'src/server.js': `const values = new Map();
        require('node:http').createServer(async (request, response) => {
          let body = '';
          for await (const piece of request) body += piece;
          if (request.method === 'PUT') values.set(request.url, body);
          response.end(values.get(request.url) ?? 'null');
        }).listen(process.env.PORT);`,
    });
    const { code, out } = command('node', [lightcone, 'init', 'program'], own);
    expect([code, out]).toEqual([0, expect.stringContaining('It starts src/server.js.')]);
    const definition = join(own, 'lightcone', 'program.mjs');
    writeFileSync(definition, readFileSync(definition, 'utf8').replace('nodes: 3', 'nodes: 1'));
    symlinkSync(join(root, 'node_modules', 'vitest'), join(home, 'node_modules', 'vitest'));
    const tested = command('node', ['node_modules/vitest/vitest.mjs', 'run', '--config', 'lightcone/program.vitest.mjs'], own, seeds);
    rmSync(join(home, 'node_modules', 'vitest'));
    expect([tested.code, tested.out]).toEqual([0, expect.stringMatching(/Tests .*1 passed/)]);
  });

  it.each([
    [['init', 'program', 'absent.ts'], 'LC_FILE: absent.ts cannot be read: there is no such file'],
    [['init', 'here', 'there'], 'LC_USAGE: init takes one folder: what is "there"?'],
  ])('%j: one sentence', (words, sentence) => {
    expect(command('node', [lightcone, ...words], home)).toEqual({ code: 2, out: '', err: `${sentence}\n` });
  });
});
