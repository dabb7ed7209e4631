/** Each search is a command of its own: a process keeps the modules of every seed. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { root } from '../../tools/modules.ts';
import { EXAMPLE_SEEDS } from '../support/level.ts';

const upgrades: readonly (readonly [folder: string, finding: string, cause: RegExp])[] = [
  ['renamed-column', 'upgrade:users:42703', /the migration migrations\/002-rename-name.sql sent: ALTER TABLE users RENAME/],
  ['early-backfill', 'upgrade:invoice', /could not handle this write of api-\d \(old\):\s+INSERT INTO orders/],
  ['blocking-migration', 'upgrade:lock:visits', /behind a lock, because the migration migrations\/002-add-referrer.sql/],
  ['job-payload', 'upgrade:lost:mail.example', /worker-1 \(\w+\) could not handle this write of api-\d \(\w+\):\s+LPUSH invitations/],
  ['cache-format', 'upgrade:product', /could not handle this write of api-\d \(\w+\):\s+SET product:\d/],
  ['rollback', 'crash:api:the-plan-annual-has-the-unknown-billing-period', /api-\d is rolled back to the old release/],
];

function simulate(file: string, ...options: string[]) {
  const args = ['bin/lightcone.js', 'simulate', `./examples/upgrades/${file}`, '--json', ...options];
  const env = { ...process.env, LIGHTCONE_ENGINE: 'real', LIGHTCONE_SHRINK_SECONDS: '0' };
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8', maxBuffer: 2 ** 28 });
  return stdout === '' ? stderr : JSON.parse(stdout);
}

it.each(upgrades)('%s is found within 50 seeds, with its cause', (folder, name, cause) => {
  const { findings } = simulate(`${folder}/program.ts`, '--seeds', '50', '--no-keep-going');
  expect(findings).toMatchObject([{ name }]);
  expect([...findings[0].details, findings[0].explanation.headline].join('\n')).toMatch(cause);
});

it.each(upgrades)(`the safe form of %s passes ${EXAMPLE_SEEDS} seeds`, (folder) => {
  const result = simulate(`${folder}/safe.ts`, '--seeds', String(EXAMPLE_SEEDS));
  expect(result).toMatchObject({ verdict: 'pass', seeds: EXAMPLE_SEEDS, rollouts: { seeds: { mixed: EXAMPLE_SEEDS } } });
  expect(result.rollouts.seeds.rolled_back).toBeGreaterThan(EXAMPLE_SEEDS / 4);
});

it('the recipe of the guide fails a pull request that renames a column, and passes one that adds it', () => {
  const guide = readFileSync(join(root, 'docs/guides/rollouts.md'), 'utf8');
  const [, command] = /- run: npx lightcone (.*--upgrade-from.*)/.exec(guide) ?? [];
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone-pull-request-')));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [origin, checkout] = [join(folder, 'origin'), join(folder, 'checkout')];
  const git = (cwd: string, ...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], { cwd, stdio: 'pipe' });
  const commit = (release: string) => {
    const example = join(root, 'examples/upgrades');
    cpSync(join(example, 'renamed-column', release), origin, { recursive: true });
    cpSync(join(example, 'support.js'), join(origin, 'support.js'));
    writeFileSync(join(origin, 'server.js'), readFileSync(join(origin, 'server.js'), 'utf8').replace('../../', './'));
    git(origin, 'add', '.');
    git(origin, 'commit', '-m', release);
  };
  mkdirSync(join(origin, 'lightcone'), { recursive: true });
  git(origin, 'init', '-b', 'main');
  writeFileSync(join(origin, 'package.json'), '{ "type": "module" }');
  commit('old');
  const definition = `export default { entry: '../server.js', nodes: 2, databases: ['postgres'], setup: '../migrations',
    operations: { register: ({ url, round }) => fetch(url + '/register/' + round, { method: 'POST' }) } };`;
  for (const release of ['unsafe', 'safe']) {
    git(origin, 'switch', '-c', release, 'main');
    mkdirSync(join(origin, 'lightcone'), { recursive: true });
    writeFileSync(join(origin, 'lightcone/program.mjs'), definition);
    commit(release);
  }
  git(folder, 'clone', origin, checkout);
  symlinkSync(join(root, 'node_modules'), join(checkout, 'node_modules'));
  const env = { ...process.env, GITHUB_BASE_REF: 'main', LIGHTCONE_SHRINK_SECONDS: '0' };
  const results = ['unsafe', 'safe'].map((release) => {
    // As actions/checkout leaves it: no branch is checked out, and the base is only a branch of the remote.
    git(checkout, 'checkout', '--detach', `origin/${release}`);
    const script = `"${process.execPath}" "${join(root, 'bin/lightcone.js')}" ${command}`;
    const { status, stdout, stderr } = spawnSync('sh', ['-c', script], { cwd: checkout, env, encoding: 'utf8' });
    return [status, /^(FINDING.*|PASS)/m.exec(stdout)?.[0] ?? stderr];
  });
  expect(results).toEqual([
    [1, 'FINDING 1  upgrade:users:42703'],
    [0, 'PASS'],
  ]);
});
