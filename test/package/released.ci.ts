/** The service of the first version, with a run that ends after its operations and not after a time. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { lightcone, ownFolder } from '../support/command-line.ts';

const folder = ownFolder('released');

it('a system that was written against the first version is checked by the same command', async () => {
  const workload = { kind: 'register', clients: 3, operations: 100, keys: 3, placement: 'pinned', timeoutMs: 30_000 };
  const scenario = { scenario: 1, name: 'counted', target: 'my-service', nodes: 3, workload, durationMs: 240_000 };
  writeFileSync(join(folder, 'counted.json'), JSON.stringify(scenario));
  const system = join(root, 'test', 'released', 'my-service', 'my-system.ts');
  const { code, out } = await lightcone(folder, ['check', system, '--scenario', 'counted.json']);
  expect([code, out]).toEqual([0, expect.stringContaining('PASS: my-service kept what it promises')]);
});
