import { expect, test } from 'vitest';
import { epochInWords } from './records.ts';

test.each([
  [undefined, 7, 'epoch 7'],
  ['term {}', 7, 'term 7'],
  ['ballot {/1000}.{%1000}', 3002, 'ballot 3.2'],
  ['height {/65536}, round {%65536}', 131_073, 'height 2, round 1'],
])('an epoch is told as its protocol calls it: %s, %i', (epochs, epoch, words) => {
  expect(epochInWords(epochs === undefined ? {} : { epochs }, epoch)).toBe(words);
});
