/**
 * The folders `lightcone` in `test/released/init-program-1` are what `init program` of release 04e750d8 wrote: for a shop with an
 * OpenAPI description, and for an empty project. They are never changed to fit a later version.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { lightcone, ownFolder } from '../support/command-line.ts';
import { byLevel } from '../support/level.ts';

const QUICK = { LIGHTCONE_SHRINK_SECONDS: '0' };
const folder = ownFolder('released-init');
cpSync(join(root, 'test', 'released', 'init-program-1'), folder, { recursive: true });
mkdirSync(join(folder, 'node_modules'));
symlinkSync(root, join(folder, 'node_modules', 'lightcone'));
symlinkSync(join(root, 'node_modules', 'pg'), join(folder, 'node_modules', 'pg'));

it("the shop's definition logs in, and finds the double charge", async () => {
  const args = ['simulate', './lightcone/program.mjs', '--seeds', '1', '--parallel', '1', '--no-remedies', '--json'];
  const { code, out, err } = await lightcone(join(folder, 'shop'), args, QUICK);
  expect(code, out + err).toBe(1);
  const { findings } = JSON.parse(out) as { findings: { name: string }[] };
  expect(findings.map(({ name }) => name)).toEqual(['race:payOrder+payOrder:payments.example', 'retry:payOrder:payments.example']);
});

it.each([
  ['example', 'program.test.mjs', 'linearizability'],
  // Its hundred seeds on PostgreSQL take a minute.
  ...byLevel({ test: [], all: [['shop', 'program.node.mjs', 'race:payOrder+payOrder:payments.example']] }),
])('the test that was written for the %s fails with its bug', (project, file, finding) => {
  const options = { cwd: join(folder, project), env: { ...process.env, ...QUICK }, encoding: 'utf8' } as const;
  const { status, stdout } = spawnSync(process.execPath, ['--test', `lightcone/${file}`], options);
  expect([status, stdout]).toEqual([1, expect.stringContaining(finding)]);
});
