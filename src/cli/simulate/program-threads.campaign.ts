import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { searchProgram, simulatedProgram } from '../../services/simulated-runner/index.ts';
import { createFolder, folder, store } from '../../services/simulated-runner/testing.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import { seedsInThreads } from './program-threads.ts';

afterAll(createFolder());

const program = (entry: string): string => `export default {
  entry: './${entry}',
  nodes: 1,
  faults: [],
  model: 'kv',
  write: (url, key, value) => fetch(url + '/' + key, { method: 'PUT', body: String(value) }),
  read: async (url, key) => Number(await (await fetch(url + '/' + key)).text()) || null,
};`;

it('threads find what one thread finds, up to the same seed', { timeout: 240_000 }, async () => {
  // It forgets so rarely that none of the first seeds shows it.
  writeFileSync(new URL('forgets.mjs', folder), store('if (Math.random() < 0.00003) values.clear();'));
  writeFileSync(new URL('program.mjs', folder), program('forgets.mjs'));
  const file = fileURLToPath(new URL('program.mjs', folder));
  const simulated = simulatedProgram(await defaultExportOf(file), file, folder);
  const range = { firstSeed: 1, seeds: 200 };
  const alone = await searchProgram(simulated, range);
  expect(alone.verdict).toBe('violation');
  expect(alone.result.runs).toBeGreaterThan(10);
  expect(await searchProgram(simulated, { ...range, runSeeds: seedsInThreads(file, simulated, {}) })).toEqual(alone);
});

it('the command runs services in UTC, wherever it is run itself', () => {
  const leaves =
    "if (new Date().getTimezoneOffset() !== 0 || new Intl.DateTimeFormat().resolvedOptions().timeZone !== 'UTC') process.exit(1);";
  writeFileSync(new URL('stands.mjs', folder), store(leaves));
  const file = fileURLToPath(new URL('stands-program.mjs', folder));
  writeFileSync(file, program('stands.mjs'));
  const command = fileURLToPath(new URL('../../../bin/lightcone.js', import.meta.url));
  const options = { encoding: 'utf8', env: { ...process.env, TZ: 'America/New_York' } } as const;
  // Threads take over after ten seeds.
  const { stdout, stderr } = spawnSync(process.execPath, [command, 'simulate', file, '--seeds', '12'], options);
  expect(stdout + stderr).toMatch(/^PASS {4}no violation in 12 seeds/m);
});

it('a thread whose heap has grown is replaced, and no seed is lost', () => {
  // The definition holds on to 150 MB of each start, and notes each thread that loads it.
  writeFileSync(new URL('leaks.mjs', folder), `kept.push(new ArrayBuffer(150 * 2 ** 20)); ${store()}`);
  const [file, log] = ['leaks-program.mjs', 'threads.log'].map((name) => fileURLToPath(new URL(name, folder))) as [string, string];
  const head = `globalThis.kept = []; process.getBuiltinModule('fs').appendFileSync(${JSON.stringify(log)}, '.');`;
  writeFileSync(file, head + program('leaks.mjs'));
  const command = fileURLToPath(new URL('../../../bin/lightcone.js', import.meta.url));
  const { stdout, stderr } = spawnSync(process.execPath, [command, 'simulate', file, '--seeds', '16', '--parallel', '1'], {
    encoding: 'utf8',
  });
  expect([stdout, stderr]).toEqual([expect.stringMatching(/^PASS {4}no violation in 16 seeds/m), expect.not.stringContaining('Warning')]);
  // The command's own thread runs ten seeds, the next one four, and the last one two.
  expect(readFileSync(log, 'utf8')).toBe('...');
});
