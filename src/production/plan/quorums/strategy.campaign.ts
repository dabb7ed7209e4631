import { expect, it } from 'vitest';
import { loadLinearSolver } from '../node/index.ts';
import { farFromListed } from './testing.ts';

it('the best strategies of 10,000 random systems are those of a program that lists every quorum', async () => {
  const solve = await loadLinearSolver();
  const wrong = Array.from({ length: 10_000 }, (_, seed) => ({ seed, apart: farFromListed(seed, solve) })).filter(
    ({ apart }) => !(apart < 1e-6),
  );
  expect(wrong).toEqual([]);
});
