import { describe, expect, test } from 'vitest';
import { exploreProtocol } from '../../../simulator/index.ts';
import { commitWorld } from './commit-world.ts';
import { commitMutantNamed } from './mutants/commit-mutants.ts';

describe('exploring two-phase commit', () => {
  test('two sites: every run within the bounds agrees', () => {
    expect(exploreProtocol({ ...commitWorld(2), seed: 1, walks: 50 }).verdict).toBe('pass');
  });

  test.each(['commit-on-missing-vote', 'decision-not-persisted', 'presumed-commit', 'abort-when-in-doubt', 'vote-forgotten-on-restart'])(
    '%s breaks agreement in a short story',
    (id) => {
      const { violation } = exploreProtocol({ ...commitWorld(3, commitMutantNamed(id)?.node), seed: 1 });
      expect(violation?.property).toBe('agreement');
      expect(violation?.path.length).toBeLessThanOrEqual(20);
    },
  );
});
