import { expect, it } from 'vitest';
import { errorsApart } from './testing.ts';

it('1,000 random placements are as available as random states say, within the error of drawing', () => {
  const apart = Array.from({ length: 1000 }, (_, seed) => errorsApart(seed));
  expect(apart.filter((errors) => errors > 4.5)).toEqual([]);
  // Of a normal distribution 4.6 % are more than two standard errors away.
  expect(apart.filter((errors) => errors > 2).length).toBeLessThan(80);
});
