/** The packed package in projects as people have them: each package manager, workspaces, old drivers and test runners. Needs the registry. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { testFileFor } from '../../src/cli/testing.ts';
import { root } from '../../tools/modules.ts';
import { hasOtherNodes, installNode } from '../node-versions/binaries.ts';
import { command, type Ended, environment, packInto } from '../support/installed-package.ts';

type Files = { readonly [path: string]: string | object };

const folder = mkdtempSync(join(tmpdir(), 'lightcone-adoption-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const tools = join(folder, 'tools');
const MANAGERS = {
  npm: 'npm',
  pnpm: join(tools, 'node_modules/pnpm/bin/pnpm.cjs'),
  'Yarn 1': join(tools, 'node_modules/yarn/bin/yarn.js'),
  'Yarn 4': join(tools, 'node_modules/@yarnpkg/cli-dist/bin/yarn.js'),
};
type Manager = keyof typeof MANAGERS;

let tarball = '';
let settings = {};

function write(project: string, files: Files): string {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), typeof content === 'string' ? content : JSON.stringify(content));
  }
  return project;
}

const run = (cwd: string, program: string, ...args: readonly string[]): Ended => command(program, args, cwd, settings);
const shell = (cwd: string, line: string): Ended => run(cwd, 'sh', '-c', line);

function succeed({ code, out, err }: Ended): void {
  expect(code, out + err).toBe(0);
}

beforeAll(() => {
  tarball = packInto(folder);
  const registry = command('npm', ['config', 'get', 'registry'], folder).out.trim();
  settings = {
    // The oldest supported Node.js, because Yarn 1 enforces `engines`.
    PATH: `${dirname(hasOtherNodes ? installNode(22) : process.execPath)}:${environment.PATH?.replace(/[^:]*node_modules[^:]*:/g, '')}`,
    NO_COLOR: '1',
    LIGHTCONE_SHRINK_SECONDS: '0',
    npm_config_audit: 'false',
    npm_config_ignore_scripts: 'true',
    npm_config_update_notifier: 'false',
    YARN_NPM_REGISTRY_SERVER: registry,
    YARN_ENABLE_TELEMETRY: '0',
    YARN_ENABLE_IMMUTABLE_INSTALLS: 'false',
  };
  const dependencies = { pnpm: '10.34.10', yarn: '1.22.22', '@yarnpkg/cli-dist': '4.19.0' };
  const yarnSettings = `registry "${registry}"\ndisable-self-update-check true\ncache-folder "${join(folder, 'yarn-cache')}"\n`;
  write(folder, { '.yarnrc': yarnSettings });
  succeed(run(write(tools, { 'package.json': { dependencies } }), 'npm', 'install'));
});

/** The example has a bug that seed 1 finds. */
const example: Files = Object.fromEntries(
  ['program.mjs', 'settings.mjs'].map((name) => [`lightcone/${name}`, readFileSync(join(root, 'examples/my-program', name), 'utf8')]),
);

const OLD_DRIVERS = { mysql2: '2.3.3', mongodb: '4.17.2', yjs: '13.5.52', '@electric-sql/pglite': '0.2.17' };

/** Returns the folder of the service's package. */
function install(manager: Manager, layout: 'project' | 'workspace', dependencies: object, files: Files = {}): string {
  const project = mkdtempSync(join(folder, 'project-'));
  const service = layout === 'workspace' ? join(project, 'packages', 'api') : project;
  if (layout === 'workspace')
    write(project, { 'package.json': { private: true, workspaces: ['packages/*'] }, 'pnpm-workspace.yaml': 'packages: [packages/*]' });
  if (manager === 'Yarn 4') write(project, { '.yarnrc.yml': 'nodeLinker: node-modules', 'yarn.lock': '' });
  const manifest = { name: 'api', version: '1.0.0', dependencies, devDependencies: { lightcone: `file:${tarball}` } };
  write(service, { ...example, 'package.json': manifest, ...files });
  succeed(run(project, MANAGERS[manager], 'install'));
  return service;
}

function lightcone(manager: Manager, service: string, line: string): Ended {
  const before = { npm: ['exec', '--no', '--'], pnpm: ['exec'], 'Yarn 1': ['run'], 'Yarn 4': ['run'] }[manager];
  return run(service, MANAGERS[manager], ...before, 'lightcone', ...line.split(' '));
}

const SIMULATE = 'simulate ./lightcone/program.mjs --seed 1';

describe.each(Object.keys(MANAGERS) as Manager[])('%s', (manager) => {
  it.each([
    ['project', {}],
    ['workspace', OLD_DRIVERS],
  ] as const)('installs the package into a %s, and it simulates a program', (layout, dependencies) => {
    const { code, out, err } = lightcone(manager, install(manager, layout, dependencies), SIMULATE);
    expect([code, out], err).toEqual([1, expect.stringMatching(/^VIOLATION +linearizability/m)]);
  });
});

it("Yarn's Plug'n'Play is refused with the setting that helps", () => {
  const { code, out, err } = lightcone('Yarn 4', install('Yarn 4', 'project', {}, { '.yarnrc.yml': 'nodeLinker: pnp' }), SIMULATE);
  expect([code, out + err]).toEqual([5, expect.stringMatching(/^LC_RUNTIME: .*Plug'n'Play: set `nodeLinker: node-modules`.*\n$/)]);
});

it('npm changes no locked version, although the ranges would allow it', () => {
  const locked = { pg: '8.11.0', 'pg-protocol': '1.6.0', bson: '7.0.0', ws: '8.13.0', yaml: '2.3.0', nodemailer: '6.9.0', mysql2: '3.2.0' };
  const project = write(join(folder, 'locked'), { 'package.json': { dependencies: { ...locked, mongodb: '5.9.2' } } });
  const versionsAfter = (...args: readonly string[]): object => {
    succeed(run(project, 'npm', 'install', '--package-lock-only', ...args));
    const { packages } = JSON.parse(readFileSync(join(project, 'package-lock.json'), 'utf8'));
    const others = Object.keys(packages).filter((path) => !path.startsWith('node_modules/lightcone'));
    return Object.fromEntries(others.map((path) => [path, packages[path].version]));
  };
  const before = versionsAfter();
  write(project, { 'package.json': { dependencies: Object.fromEntries([...Object.keys(locked), 'mongodb'].map((name) => [name, '*'])) } });
  expect(versionsAfter('--save-dev', tarball)).toEqual(before);
});

it('`setup`, `sql` and the comparison of contents work in a pnpm workspace whose only driver is `mysql`', () => {
  const service = install(
    'pnpm',
    'workspace',
    { mysql: '2.18.1' },
    {
      'schema.sql': 'CREATE TABLE visits (id int AUTO_INCREMENT PRIMARY KEY);',
      'server.cjs': `const pool = require('mysql').createPool(process.env.MYSQL_URL);
      require('node:http').createServer((_, response) => pool.query('INSERT INTO visits () VALUES ()', () => response.end())).listen(process.env.PORT);`,
      'visits.mjs': `export default { services: { api: { entry: './server.cjs' } }, databases: ['mysql'], setup: './schema.sql', faults: [], compare: true,
      operations: { visit: ({ url }) => fetch(url, { method: 'POST' }) }, check: async ({ sql }) => (await sql('SELECT id FROM visits')).length > 0 };`,
    },
  );
  const { code, out, err } = lightcone('pnpm', service, 'simulate ./visits.mjs --seeds 1');
  expect([code, out], err).toEqual([0, expect.stringMatching(/^PASS [\s\S]*tried: \d+ of \d+ operation/m)]);
});

describe('the test that `init program` writes', () => {
  /** Like a NestJS project: its tests are under src, and its setup needs something that is not there in a simulation. */
  const nestLike = (transform: object): Files => ({
    'jest.config.js': `module.exports = ${JSON.stringify({ rootDir: 'src', testRegex: '.*\\.spec\\.[jt]s$', ...transform })};`,
    'tsconfig.json': { compilerOptions: { module: 'commonjs', target: 'es2022', strict: true, skipLibCheck: true, outDir: 'dist' } },
  });
  const ownTest = `test('finds the bug', async () => {
    await expect(checkProgramFile('lightcone/program.mjs', ['--seed', '1'])).rejects.toThrow(/found a violation[^]*VIOLATION +linearizability/);
    await expect(checkProgramFile('lightcone/absent.mjs')).rejects.toMatchObject({ exitCode: 2 });
    expect(await checkProgramFile('lightcone/program.mjs', ['--seed', '1', '--faults', 'none', '--nodes', '1'])).toMatch(/^PASS/m);
  }, 600_000);`;
  const allTests = Object.fromEntries((['jest', 'vitest', 'node'] as const).map(testFileFor).map(({ path, text }) => [path, text]));

  function expectViolation(project: string, runner: 'jest' | 'vitest' | 'node'): void {
    const { code, out, err } = shell(project, testFileFor(runner).command);
    expect([code, out + err]).toEqual([1, expect.stringMatching(/linearizability: /)]);
    if (runner !== 'jest') expect(out + err).toContain(`again: LIGHTCONE_SEED=1 ${testFileFor(runner).command}`);
  }

  it("runs under Jest 29 with ts-jest, and breaks neither the project's suite nor its build", () => {
    const project = install(
      'pnpm',
      'project',
      { jest: '29.7.0', 'ts-jest': '29.2.5', typescript: '5.6.3', '@types/jest': '29.5.14' },
      {
        ...allTests,
        ...nestLike({ transform: { '\\.ts$': 'ts-jest' } }),
        'src/own.spec.ts': `import { checkProgramFile } from 'lightcone/jest';\n${ownTest}`,
      },
    );
    succeed(shell(project, 'npx jest && npx tsc --noEmit'));
    expectViolation(project, 'jest');
  });

  it('runs under Jest 30 with babel-jest, and no default pattern of Jest, Mocha, Vitest or node:test matches it', () => {
    const project = install(
      'pnpm',
      'project',
      { jest: '30.2.0', mocha: '11.7.5' },
      {
        ...allTests,
        'src/own.test.js': `const { checkProgramFile } = require('lightcone/jest');\n${ownTest}`,
      },
    );
    succeed(shell(project, 'npx jest'));
    expectViolation(project, 'jest');
    rmSync(join(project, 'src'), { recursive: true });
    symlinkSync(join(root, 'node_modules', 'vitest'), join(project, 'node_modules', 'vitest'));
    symlinkSync('../vitest/vitest.mjs', join(project, 'node_modules', '.bin', 'vitest'));
    expect(shell(project, "npx mocha 'lightcone/**/*.{test,spec}.*'").err).toContain('No test files found');
    expect(shell(project, 'npx vitest run').err).toContain('No test files found');
    expect(shell(project, 'node --test').out).toMatch(/tests 0$/m);
    write(project, { 'vitest.config.mjs': "export default { test: { root: 'src', setupFiles: ['absent.js'] } };" });
    expectViolation(project, 'vitest');
    expectViolation(project, 'node');
  });
});
