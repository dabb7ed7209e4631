import { expect, test } from 'vitest';
import { exploreProtocol } from '../../../simulator/index.ts';
import { commitWorld } from './commit-world.ts';

test('three sites: all 288 states of the specification, and every run of the real nodes within the bounds, agree', () => {
  const result = exploreProtocol({ ...commitWorld(3), seed: 1, walks: 50 });
  const covered = result.parts.filter(({ role }) => role === 'cover');
  expect([result.verdict, covered.map(({ verdict }) => verdict)]).toEqual(['pass', ['pass', 'pass']]);
  expect(covered[0]?.unique).toBe(288);
  expect(result.properties).toContain('agreement');
});

test('five sites: every run within the bounds agrees', () => {
  expect(exploreProtocol({ ...commitWorld(5), seed: 1, walks: 20 }).verdict).toBe('pass');
});
