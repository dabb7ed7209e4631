/** The programs of the first version that run a service. A stale read must occur within three seconds, so this file needs idle cores. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-released-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const run = (script: string, ...args: readonly string[]): readonly [string, string] => {
  const { stdout, stderr } = spawnSync(process.execPath, [join(root, script), ...args], { cwd: folder, encoding: 'utf8' });
  return [stdout, stderr.match(/^\w*(?:Error|LC_)\w*:.*$/m)?.[0] ?? ''];
};
const released = (name: string): string => join(root, 'test', 'released', name);

it('vitest.ts gives what it gave then', () => {
  expect(run('test/released/print.ts', released('vitest.ts'))).toEqual([`${JSON.stringify({ kept: 'pass', broken: 'violation' })}\n`, '']);
});

it('my-service/my-system.ts is checked by the same command', () => {
  const [out] = run('bin/lightcone.js', 'check', released('my-service/my-system.ts'), '--time', '3s', '--seed', '2');
  expect(out).toContain('PASS: my-service kept what it promises');
});
