import { expect, test } from 'vitest';
import { campaign } from '../search/campaign.ts';
import { drawLiarPlan } from './liar-plan.ts';
import { drawToy, toyAgreement } from './testing.ts';

const subject = toyAgreement();

test('f liars: 40 seeds of the swarm and 200 short runs are safe, and in a tenth of these an epoch changes under a liar', () => {
  const swarm = campaign({ subject, seeds: 40, draw: drawToy, keepGoing: true });
  expect(swarm.failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
  const short = campaign({ subject, seeds: 200, draw: drawLiarPlan, keepGoing: true });
  expect(short.failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
  expect(short.coverage.get('epoch-changed-under-liar')).toBeGreaterThan(20);
});

test.each([
  [4, 2, 'state-machine-safety'],
  [5, 2, 'linearizability'],
  [7, 3, 'state-machine-safety'],
])('f + 1 liars are found: %i servers, %i liars', (nodes, liars, invariant) => {
  const { failures } = campaign({ subject, seeds: 200, draw: (each, seed) => drawToy(each, seed, { nodes, liars }) });
  expect(failures[0]?.result.violation?.invariant).toBe(invariant);
});
