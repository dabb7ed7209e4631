import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { asStep } from './http-gateway.ts';
import { Tap, type TappedInstance } from './tap.ts';

it('after two requests each make an outside call, one statement on their shared connection is attributed to each request', async () => {
  const tap = new Tap();
  const serving = new Map<{ operation: string; call: string }, number>();
  const instance = { id: 1, service: 'shop', serving, sources: { of: () => ({}) } } as unknown as TappedInstance;
  const database = tap.open(instance, 'sqlite');
  const send = async (statement: string) => (await tap.ask(database, { kind: 'read', statement })).owner?.call;
  const answer = { status: 200, body: Buffer.alloc(0) };
  const call = { carryOut: async () => answer, socket: new Socket(), outage: answer };
  const charge = () => asStep(tap, tap.open(instance, 'bank'), 'POST / HTTP/1.1\r\n\r\n', call);
  serving.set({ operation: 'pay', call: 'alone' }, 0);
  for (const step of [() => send('check'), charge, () => send('mark')]) await step();
  serving.clear();
  for (const id of ['1', '2']) serving.set({ operation: 'pay', call: id }, 0);

  expect([await send('check'), await send('check')]).toEqual(['1', '2']);
  await charge();
  await charge();
  expect([await send('mark'), await send('mark')]).toEqual(['1', '2']);
});
