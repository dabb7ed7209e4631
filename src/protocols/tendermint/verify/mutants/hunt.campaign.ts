import { expect, test } from 'vitest';
import { hunt, huntBudget } from '../../../../simulation/index.ts';
import { mutantsOf, told } from '../../../../simulation/testing.ts';
import { tendermint } from '../definition.ts';

/** A share of the budget: a whole hunt of something that is not there takes minutes. */
const share = { ...huntBudget, seeds: 150, states: 20_000, walks: 20 };

const { late } = mutantsOf(tendermint);

test.each(late)('$id is found', (mutant) => {
  expect(hunt(tendermint.quarry(mutant.id)).caught).not.toBeNull();
});

test('Tendermint itself survives', () => {
  expect(told(hunt(tendermint.quarry(), share))).toBeNull();
});
