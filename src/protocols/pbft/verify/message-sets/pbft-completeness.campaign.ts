/**
 * Hearsay leaves nothing out: replicas that live on and remember all that they hear, in whatever order they hear it, get
 * nowhere where those of the model, which forget, do not get.
 */
import { expect, test } from 'vitest';
import { remember } from './testing.ts';

test.each([
  [1, 38_190],
  [2, 37_500],
  [3, 13_566],
])('two views, n%i lies: all %i states are good, and replicas that remember get nowhere else', (liar, states) => {
  const { model, reached, elsewhere } = remember(liar, 250);
  expect([model.verdict, model.truncated, model.unwitnessed, model.unique]).toEqual(['pass', null, [], states]);
  expect(elsewhere).toBeNull();
  const some = (of: string): boolean => [...reached].some((state) => state.includes(of));
  // It would be easy to get nowhere at all.
  expect([some('commit 0'), some('prepare 1'), some('commit 1'), some(';A'), reached.size > 200]).toEqual(Array(5).fill(true));
});
