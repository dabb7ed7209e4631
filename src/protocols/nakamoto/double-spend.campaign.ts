import { expect, test } from 'vitest';
import { rosenfeldReversal } from './double-spend.ts';
import { measuredReversal } from './testing-private-mining.ts';

test('confirmations against lost transactions: the measured share agrees with the exact one', { timeout: 300_000 }, () => {
  const runs = 400;
  for (const q of [10, 20, 30])
    for (const z of [1, 2, 3, 6]) {
      const exact = rosenfeldReversal(q / 100, z);
      const measured = measuredReversal(q, z, runs);
      // Twelve cells: four standard errors, and half a run.
      expect(Math.abs(measured - exact), `${q} %, ${z} confirmations`).toBeLessThan(
        4 * Math.sqrt((exact * (1 - exact)) / runs) + 0.5 / runs,
      );
    }
});
