import { expect, it } from 'vitest';
import { nearest } from './nearest.ts';

it('takes two swapped letters for one mistake', () => {
  expect(nearest('sedes', ['nodes', 'seeds'])).toBe('seeds');
  expect(nearest('other', ['nodes', 'seeds'])).toBeNull();
});
