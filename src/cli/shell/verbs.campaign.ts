/** The whole runs of `lightcone validate` and `lightcone demo`. CI runs both commands in the installed package. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { rerunOf as again, runInProcess as lightcone } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-verbs-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('lightcone validate', () => {
  it('prints a verdict for each of the seven tests; Raft passes all but those of liars, which are skipped with the reason', async () => {
    const { code, out } = await lightcone('validate --operations 200');
    expect([code, out.match(/^ {2}PASS /gm)?.length, out.match(/^ {2}SKIP /gm)?.length]).toEqual([0, 5, 2]);
    expect(out).toContain('Raft tolerates crashes, not lies: needs a BFT protocol');
    expect(again(out)).toBe('validate raft --nodes 5 --seed 1 --operations 200');
  });

  it('--json is one object with snake_case fields, each result ending in its verdict', async () => {
    const { out } = await lightcone('validate --nodes 3 --operations 50 --json');
    const { results } = JSON.parse(out) as { results: { test: string; verdict: string }[] };
    expect(results.map(({ test }) => test)).toEqual([
      'network_partition_byzantine',
      'network_partition_split_brain',
      'network_partition_convergence',
      'eventual_consistency_bounds',
      'split_brain_prevention',
      'byzantine_fault_tolerance',
      'linearizability_violations',
    ]);
    for (const result of results) expect(Object.keys(result).at(-1)).toBe('verdict');
  });
});

describe('lightcone demo', () => {
  it('finds the bug, tells it, and shows that the same run passes without it', async () => {
    const { code, out } = await lightcone('demo');
    expect(code).toBe(0);
    expect(out).toMatch(/Found at seed \d+: linearizability is violated/);
    expect(out).toMatch(/=> linearizability: n\d read .* after write .* was acknowledged/);
    expect(out).toContain('The same run without the bug: PASS.');
    expect(out.replaceAll('\n', ' ')).toContain('bitcoin-fork, overselling, split-control-plane, two-primaries, discovery');
  });
});
