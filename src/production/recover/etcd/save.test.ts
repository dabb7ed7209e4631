import { expect, it } from 'vitest';
import { differenceOf } from './save.ts';

const FORK = 10;
const entry = (value: string, created: number, modified: number) => ({
  key: 'k',
  value,
  create_revision: `${created}`,
  mod_revision: `${modified}`,
});
const old = entry('old', 2, 5);

it.for([
  ['nobody changed it', old, old, null],
  ['only the winner updated it', old, entry('w', 2, 12), null],
  ['only the winner deleted it', old, null, null],
  ['only the winner inserted it', null, entry('w', 12, 12), null],
  ['the loser inserted it', entry('l', 11, 12), null, ['inserted', null]],
  ['the loser updated it', entry('l', 2, 11), old, ['updated', null]],
  ['the loser deleted it', null, old, ['deleted', null]],
  ['both wrote the same value', entry('x', 2, 11), entry('x', 2, 11), ['updated', 'both sides wrote this key']],
  ['the loser updated what the winner deleted', entry('l', 2, 11), null, ['updated', 'the winner deleted this key']],
  ['the loser deleted what the winner updated', null, entry('w', 2, 11), ['deleted', 'the winner updated this key']],
  ['it differs although nobody changed it', entry('altered', 2, 5), old, ['undecided', expect.stringContaining('not known')]],
] as const)('a key is classified if %s', ([, own, other, expected]) => {
  expect(differenceOf(own, other, FORK)).toEqual(expected);
});

it('without a fork, every difference is saved, also a key with an empty value', () => {
  const empty = { key: 'k', create_revision: '2', mod_revision: '2' };
  expect([differenceOf(empty, null, null)?.[0], differenceOf(null, old, null)?.[0], differenceOf(old, old, null)]).toEqual([
    'undecided',
    'undecided',
    null,
  ]);
});
