import { expect, test } from 'vitest';
import { campaign } from '../../../simulator/index.ts';
import { threePhaseSubject } from './three-phase.ts';

test('600 seeds of three-phase commit under crashes: all or nothing, and progress after each heal', { timeout: 900_000 }, () => {
  const { failures } = campaign({ subject: threePhaseSubject(), seeds: 600, firstSeed: 3000 });
  expect(failures.map(({ seed, result }) => [seed, result.violation])).toEqual([]);
});
