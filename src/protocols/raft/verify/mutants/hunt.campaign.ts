import { expect, test } from 'vitest';
import { hunt, huntBudget } from '../../../../simulation/index.ts';
import { mutantsOf, told } from '../../../../simulation/testing.ts';
import { raft } from '../definition.ts';

const { late } = mutantsOf(raft);

test('Raft itself survives twice the budget under which every mutant is found', () => {
  const result = hunt(raft.quarry(), { ...huntBudget, seeds: 2 * huntBudget.seeds });
  expect([told(result), result.seeds]).toEqual([null, 2 * huntBudget.seeds]);
});

test.each(late)('$id is found', (mutant) => {
  expect(hunt(raft.quarry(mutant.id)).caught).not.toBeNull();
});
