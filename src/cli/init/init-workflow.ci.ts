import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createRepository, workIn } from '../../../test/support/repository.ts';
import { condaBinary } from '../../../tools/conda.ts';
import { runInProcess } from '../testing.ts';

const actionlint = condaBinary('actionlint');
const NODE_PROGRAM = "export default { entry: '../server.js', databases: ['postgres', 'redis'], operations: {} };";

const projects = [
  {
    folder: '.',
    name: 'lightcone-races',
    files: { 'lightcone/program.mjs': NODE_PROGRAM, 'pnpm-lock.yaml': '', 'package.json': '{ "scripts": { "build": "tsc" } }' },
    steps:
      /install -y postgresql redis-server\n.*pnpm install --frozen-lockfile.*npm run build.*lightcone simulate \.\/lightcone.*'pull_request' && '--quick'/s,
  },
  {
    folder: 'my #api',
    name: 'lightcone-my-api-races',
    files: {
      'my #api/lightcone/program.mjs': "export default { command: 'flask run', databases: ['mysql', 'mongodb'], operations: {} };",
      'my #api/requirements.txt': 'flask',
      'my #api/app.py': 'from flask import Flask\napp = Flask(__name__)',
    },
    steps: /mariadb-server-core.*LIGHTCONE_MONGODB.*unprivileged_userns=0.*pip install.*lightcone check .*working-directory: "my #api"/s,
  },
];

it.for(projects)('the workflow $name installs what its project needs, and actionlint accepts it', async (project, { skip }) => {
  const root = createRepository(project.files as Record<string, string>);
  workIn(join(root, project.folder));
  expect(await runInProcess('init program --workflow')).toMatchObject({ code: 0, out: expect.stringContaining('Add Lightcone to') });
  const path = join(root, `.github/workflows/${project.name}.yml`);
  expect(readFileSync(path, 'utf8')).toMatch(project.steps);
  if (actionlint === null) skip('needs actionlint');
  else expect(spawnSync(actionlint, [path], { encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' });
});

async function workflowOfBackend(files: Record<string, string>): Promise<string> {
  const root = createRepository({ 'lightcone/program.mjs': "export default { command: 'serve', operations: {} };", ...files });
  workIn(root);
  await runInProcess('init program --workflow');
  return readFileSync(join(root, '.github/workflows/lightcone-races.yml'), 'utf8');
}

it.each([
  ['`record`', { effects: [] }, /unprivileged_userns=0.*lightcone check /s],
  ['a browser', {}, /lightcone simulate /],
])('a Node.js service with a recording of %s is searched in the way that was tried', async (_, _lightcone, steps) => {
  const har = JSON.stringify({ log: { entries: [{ _lightcone, request: { method: 'POST', url: 'http://localhost/buy' } }] } });
  expect(await workflowOfBackend({ 'lightcone/program.mjs': NODE_PROGRAM, 'lightcone/program.recording.har': har })).toMatch(steps);
});

it('the job names a version of Ruby only if the project has no file for it', async () => {
  const files = { Gemfile: "gem 'rails'", 'config/application.rb': 'class App < Rails::Application; end', 'bin/rails': '' };
  expect(await workflowOfBackend(files)).toContain('ruby-version: ruby\n');
  expect(await workflowOfBackend({ ...files, '.ruby-version': '3.3' })).toMatch(/setup-ruby(?!.*ruby-version)/s);
});

it.each([
  ['requirements.txt', '.venv'],
  ['uv.lock', '.venv'],
  ['poetry.lock', '.venv'],
  ['venv/bin/python', 'venv'],
])('with %s, the job finds the commands of a definition in %s', async (file, environment) => {
  const workflow = await workflowOfBackend({ 'app.py': 'from flask import Flask\napp = Flask(__name__)', [file]: 'flask' });
  expect(workflow).toContain(`- run: echo "$PWD/${environment}/bin" >> "$GITHUB_PATH"\n`);
});

it.each([
  ['git+file:///home/ada/lightcone', true],
  ['file:/home/ada/lightcone-0.1.0.tgz', true],
  ['file:../../lightcone-0.1.0.tgz', true],
  ['file:../lightcone-0.1.0.tgz', false],
  ['file:lightcone-0.1.0.tgz', false],
  ['git+https://git.example/lightcone', false],
  ['^0.1.0', false],
])('Lightcone from %s is reported as outside the repository: %s', async (lightcone, isOutside) => {
  const manifest = JSON.stringify({ devDependencies: { lightcone } });
  workIn(join(createRepository({ 'api/lightcone/program.mjs': NODE_PROGRAM, 'api/package.json': manifest }), 'api'));
  const { code, out } = await runInProcess('init program --workflow');
  expect([code, out.includes('outside the repository')]).toEqual([0, isOutside]);
});

it.each([
  [{}, 'needs a definition'],
  [{ 'lightcone/program.mjs': 'export default {}' }, 'exports no program'],
  [{ 'lightcone/program.mjs': NODE_PROGRAM, '.github/workflows/lightcone-races.yml': 'mine' }, 'nothing is overwritten'],
])('no workflow is written for %j', async (files, reason) => {
  workIn(createRepository(files));
  expect(await runInProcess('init program --workflow')).toMatchObject({ code: 2, out: '', err: expect.stringContaining(reason) });
});
