import { expect, test } from 'vitest';
import { campaign } from '../../../simulator/index.ts';
import { pbftSubject } from './pbft.ts';

test('600 seeds of PBFT under every fault and up to f liars', { timeout: 900_000 }, () => {
  const { failures } = campaign({ subject: pbftSubject(), seeds: 600, firstSeed: 3000, keepGoing: true });
  expect(failures.map(({ seed, result }) => [seed, result.violation])).toEqual([]);
});
