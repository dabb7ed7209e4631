/** Each search is a command of its own: a process keeps the modules of every seed, some megabytes each. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { races } from './races.ts';

const SEEDS = 200;

it.each(races)(`%s passes ${SEEDS} seeds with its fix`, (folder) => {
  const args = ['bin/lightcone.js', 'simulate', `./examples/${folder}/fixed.ts`, '--seeds', String(SEEDS), '--json'];
  const env = { ...process.env, LIGHTCONE_ENGINE: 'real' };
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' });
  // Runs that tested nothing would be listed in `not_tested`.
  expect(stdout === '' ? stderr : JSON.parse(stdout)).toMatchObject({ verdict: 'pass', seeds: SEEDS, not_tested: [] });
});
