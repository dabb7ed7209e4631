import { expect, it } from 'vitest';
import type { Experiment } from '../experiments/index.ts';
import type { ServiceStep } from '../steps/index.ts';
import { callsOfSteps } from './calls.ts';

it.each([
  [1, 2],
  [2, 1],
])('in the serial order %i, %i, the statements of a service behind a gateway belong to the call that waits for them', (...order) => {
  const experiment = { calls: [{ id: 1 }, { id: 2 }], schedule: { kind: 'serial', turns: order.map((id) => ({ id })) } };
  const steps = order.flatMap((id, turn) => [
    { kind: 'read', node: 2, peer: 'postgres', isBackground: false },
    { kind: 'call', node: 1, peer: 'stock', isBackground: false, call: String(id), sentAt: 2 * turn },
  ]) as unknown as ServiceStep[];
  expect([...callsOfSteps(experiment as unknown as Experiment, { steps }).values()]).toEqual(order.flatMap((id) => [`${id}`, `${id}`]));
});
