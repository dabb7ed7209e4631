import { expect, it } from 'vitest';
import { faultInWords } from './fault-words.ts';

it.each([
  [200, 'the clock of n1 runs 200 ppm too fast'],
  [-200, 'the clock of n1 runs 200 ppm too slow'],
])('a drift of %i ppm is told with its direction', (ppm, words) => {
  expect(faultInWords({ fault: 'clock-drift', node: 'n1', ppm, atMs: 0 })).toBe(words);
});
