import { existsSync, readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { TestProject } from '../../services/simulated-runner/testing.ts';
import { commandIn, rerunOf } from '../testing.ts';

const SECRET = 'Zq7kW9xLm2RtVb4Hn6Jc8Pd';

/** TypeScript that only runs with its `tsconfig.json`, an installed package and an ignored `.env`. */
function createProject(check = '() => true') {
  const project = new TestProject(
    {
      '.gitignore': 'node_modules\n.env\n',
      '.env': 'STAGE=local',
      'old.env': `OLD_TOKEN=${SECRET}`,
      'package.json': { type: 'module' },
      'tsconfig.json': { compilerOptions: { paths: { '~/*': ['./src/*'] } } },
      'node_modules/greet/index.js': 'module.exports = "hello"',
      'src/version.ts': 'export enum Release { Name = "old" }',
      'src/server.ts': `import { createServer } from 'node:http';
        import greet from 'greet';
        import { Release } from '~/version';
        process.loadEnvFile('.env');
        createServer((_, response) => response.end([greet, Release.Name, process.env.STAGE].join(' '))).listen(8080);`,
    },
    onTestFinished,
  ).commit();
  project.git('rm', '--quiet', 'old.env');
  project.write({
    'src/version.ts': 'export enum Release { Name = "new" }',
    'program.mjs': `export default { entry: './src/server.ts', nodes: 2, faults: [], operations: { ask: ({ url }) => fetch(url) }, check: ${check} };`,
  });
  const env = { LIGHTCONE_SHRINK_SECONDS: '0', XDG_CACHE_HOME: process.env.XDG_CACHE_HOME as string };
  const lightcone = (line: string) => commandIn(project.folder).started(line, env).ended;
  return { project, lightcone, commit: project.git('rev-parse', 'main') };
}

it('the output names the release, and threads keep its commit when the branch is gone', async () => {
  const { project, lightcone, commit } = createProject();
  project.git('branch', 'live');
  const removeBranch = `import { rmSync, writeFileSync } from 'node:fs';
    process.env.LOADED ? (rmSync('.git/refs/heads/live', { force: true }), writeFileSync('thread', '')) : (process.env.LOADED = '1');`;
  // The command's own thread is spent after ten seeds, so another thread has to run the rest.
  const leaks = 'export default { state: () => void kept.push(new ArrayBuffer(50 * 2 ** 20)),';
  const definition = readFileSync(project.path('program.mjs'), 'utf8').replace('export default {', leaks);
  project.write({ 'program.mjs': `${removeBranch}\nconst kept = [];\n${definition}` });
  const { code, out, err } = await lightcone('simulate ./program.mjs --upgrade-from live --seeds 12 --parallel 1');
  expect([code, existsSync(project.path('thread')), err]).toEqual([0, true, expect.not.stringContaining('Warning')]);
  expect(out).toContain(`previous release: live (${commit.slice(0, 7)}). It shares the installed packages.`);
  expect(rerunOf(out)).toContain(`--upgrade-from ${commit.slice(0, 12)}`);
});

it('the old code runs from the cache, its secrets are hidden, and a saved run brings its release along', async () => {
  const { project, lightcone, commit } = createProject(
    `({ history }) => { if (/hello new local.*hello old local/.test(JSON.stringify(history))) throw new Error('old answer, ${SECRET}'); }`,
  );
  const found = await lightcone('simulate ./program.mjs --upgrade-from main --seeds 5 --save saved.json --json');
  expect(JSON.parse(found.out)).toMatchObject({ verdict: 'violation', upgrade_from: { commit, new_services: [] } });
  expect(found.out).toContain('old answer, [redacted]');
  project.commit();
  const repeated = await lightcone('simulate ./program.mjs --scenario saved.json --json');
  expect(JSON.parse(repeated.out)).toMatchObject({ as_saved: true, upgrade_from: { commit } });
  const other = await lightcone('simulate ./program.mjs --scenario saved.json --upgrade-from main --json');
  expect(JSON.parse(other.out)).toMatchObject({ violation: null, upgrade_from: { commit: project.git('rev-parse', 'main') } });
});

it('the flag is refused where it has no meaning', async () => {
  const { project, lightcone } = createProject();
  const keyValue = `entry: './src/server.ts', model: 'kv', write() {}, read() {}`;
  project.write({ 'kv.mjs': `export default { ${keyValue} };`, 'kv-from.mjs': `export default { ${keyValue}, upgradeFrom: 'main' };` });
  for (const [line, message] of [
    ['raft --upgrade-from main', '--upgrade-from is for programs with `operations`, not for raft'],
    ['raft --scenario any.yaml --upgrade-from main', '--upgrade-from is for programs with `operations`'],
    ['./kv.mjs --upgrade-from main', '--upgrade-from is for programs with `operations`, not for ./kv.mjs'],
    ['./kv-from.mjs', '`upgradeFrom` is for programs with `operations`'],
    ['./program.mjs --upgrade-from=', '--upgrade-from'],
  ] as const)
    expect(await lightcone(`simulate ${line}`)).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});
