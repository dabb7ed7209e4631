import { expect, test } from 'vitest';
import { hunt, huntBudget } from '../../../../simulation/index.ts';
import { mutantsOf, told } from '../../../../simulation/testing.ts';
import { paxos } from '../definition.ts';

const { late } = mutantsOf(paxos);

test('Multi-Paxos itself survives the budget under which every mutant is found', () => {
  const result = hunt(paxos.quarry());
  expect([told(result), result.seeds]).toEqual([null, huntBudget.seeds]);
});

test.each(late)('$id is found', (mutant) => {
  expect(hunt(paxos.quarry(mutant.id)).caught).not.toBeNull();
});
