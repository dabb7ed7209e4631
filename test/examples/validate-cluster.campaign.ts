/** The examples of the two validator classes. The clock is faked, so that their partitions take no real time. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, test, vi } from 'vitest';
import { root } from '../../tools/modules.ts';
import { inVirtualTime } from '../support/virtual-time.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-validate-example-'));
afterAll(() => rmSync(folder, { recursive: true }));
const source = (name: string): string => readFileSync(join(root, 'examples', 'validate-cluster', name), 'utf8');
const entry = pathToFileURL(join(root, 'src', 'api', 'validator', 'index.ts')).href;

async function printedBy(name: string): Promise<string[]> {
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  for (const file of [name, 'cluster.ts']) writeFileSync(join(folder, file), source(file).replace("'lightcone'", `'${entry}'`));
  const lines: string[] = [];
  const log = vi.spyOn(console, 'log').mockImplementation((...words) => void lines.push(words.join(' ').trim()));
  await inVirtualTime(() => import(pathToFileURL(join(folder, name)).href)).finally(() => log.mockRestore());
  return lines;
}

test.each(['validator.ts', 'consensus.ts'])('%s has at most 25 lines', (name) => {
  expect(source(name).trimEnd().split('\n').length).toBeLessThanOrEqual(25);
});

test('the validator finds the stale reads of the example cluster, and nothing else', async () => {
  expect(await printedBy('validator.ts')).toEqual([
    'PASS eventual_consistency_bounds',
    expect.stringMatching(/^FAIL split_brain_prevention split 1-2: not linearizable: a read (lightcone_\w+)=.* after write \1=/),
    'SKIP byzantine_fault_tolerance the cluster has no `configureByzantineBehavior` and no `restoreNormalBehavior` and no `attemptConsensus` function',
    expect.stringMatching(/^FAIL linearizability_violations not linearizable: [abc] read /),
  ]);
});

test('PBFT passes the three tests of the consensus framework', async () => {
  expect(await printedBy('consensus.ts')).toEqual([
    'PASS network_partition_byzantine',
    'PASS network_partition_split_brain',
    'PASS network_partition_convergence',
  ]);
});
