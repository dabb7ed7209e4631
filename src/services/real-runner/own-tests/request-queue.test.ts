import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { RequestQueue } from './request-queue.ts';

/** The process of one test file. */
function connect(queue: RequestQueue, file: string) {
  const instructions: unknown[] = [];
  const socket = new Duplex({
    read: () => undefined,
    write(line, _, done) {
      instructions.push(JSON.parse(String(line)));
      done();
    },
  });
  queue.accept(socket as Socket);
  const send = (fields: object): Promise<void> => {
    const test = { file, title: 'buys 4f3a' };
    socket.push(
      `${JSON.stringify({ kind: 'request', test, server: 0, isOverHttp: true, method: 'POST', headers: {}, base64: '', ...fields })}\n`,
    );
    return turn();
  };
  return { send, instructions };
}

it('while a request is served, another to the application waits, and a call to a mock server proceeds', async () => {
  const queue = new RequestQueue(() => undefined);
  const { send, instructions } = connect(queue, 'a');
  await send({ id: 0 });
  queue.take();
  await send({ id: 1, server: 1 });
  await send({ id: 2 });
  expect([instructions, queue.waiting.map(({ key }) => key)]).toEqual([[{ kind: 'proceed', id: 1 }], ['a buys # POST 1']]);
});

it('test files count as parallel when one sends a request again after another', async () => {
  const queue = new RequestQueue(() => undefined);
  const [a, b] = [connect(queue, 'a'), connect(queue, 'b')];
  const verdicts: boolean[] = [];
  for (const [id, { send }] of [a, b, a].entries()) {
    await send({ id });
    queue.take();
    await send({ kind: 'response', id });
    verdicts.push(queue.hasParallelFiles);
  }
  expect(verdicts).toEqual([false, false, true]);
});
