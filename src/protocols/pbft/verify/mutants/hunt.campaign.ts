import { expect, test } from 'vitest';
import { hunt } from '../../../../simulation/index.ts';
import { mutantsOf } from '../../../../simulation/testing.ts';
import { pbft } from '../definition.ts';

/** A sixth of the default budget: PBFT's worlds are five times as large as Raft's. */
const some = { seeds: 320, states: 10_000, walks: 20 };
/** Drawn runs hardly ever show it: situations.test.ts has one that does. */
const RARE = 'old-vouching-stands';

const { late } = mutantsOf(pbft);

test.each(late.filter(({ id }) => id !== RARE))('$id is found', (mutant) => {
  expect(hunt(pbft.quarry(mutant.id), some).caught).not.toBeNull();
});
