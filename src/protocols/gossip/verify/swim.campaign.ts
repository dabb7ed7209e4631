import { expect, test } from 'vitest';
import { hunt } from '../../../simulation/index.ts';
import { mutantsOf, told } from '../../../simulation/testing.ts';
import { swim } from './definition.ts';
import { antiEntropy, gossip, rumours } from './spreading.ts';

test.each(mutantsOf(swim).late)('$id is found', (mutant) => {
  expect(hunt(swim.quarry(mutant.id)).caught).not.toBeNull();
});

test.each([swim, gossip, rumours, antiEntropy])('$name survives 300 seeds, and every run of its smallest world', (protocol) => {
  expect(told(hunt(protocol.quarry(), { seeds: 300, states: 400_000, walks: 50 }))).toBeNull();
});
