import { expect, it } from 'vitest';
import { quorum } from './quorum.ts';

it('the store without a leader is seen in every run of a small world', () => {
  const request = { nodes: 3, mutant: undefined, seed: 1, walks: 50, onPart: () => {}, expired: () => false };
  const { verdict, violation } = quorum.explore(request);
  expect([violation, verdict]).toEqual([null, 'pass']);
});
