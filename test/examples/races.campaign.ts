/** Each search is a command of its own: a process keeps the modules of every seed, some megabytes each. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { threadedServers } from '../support/threaded-servers.ts';
import { expectFound, races, racesOfOtherDatabases, racesOfReplicas } from './races.ts';

const SEEDS = 200;

for (const { env } of threadedServers) Object.assign(process.env, env);
// Only the finding is compared, and shrinking a run of a replica set takes minutes.
process.env.LIGHTCONE_SHRINK_SECONDS = '1';

it.each([...racesOfReplicas, ...racesOfOtherDatabases])('%s has a bug that the default faults show within 50 seeds', expectFound);

it.each([...races, ...racesOfReplicas, ...racesOfOtherDatabases])(`%s passes ${SEEDS} seeds with its fix`, (folder) => {
  const args = ['bin/lightcone.js', 'simulate', `./examples/${folder}/fixed.ts`, '--seeds', String(SEEDS), '--json'];
  const env = { ...process.env, LIGHTCONE_ENGINE: 'real' };
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' });
  expect(stdout === '' ? stderr : JSON.parse(stdout)).toMatchObject({ verdict: 'pass', seeds: SEEDS, not_tested: [] });
});
