import { afterAll, expect, it } from 'vitest';
import { THREADS } from '../../testing/thread-cases.ts';
import { answersOf, createFolder } from '../../testing.ts';

afterAll(createFolder());

it('a thread answers its parent', async () => {
  const start = `${THREADS} const worker = start(() => parentPort.on('message', (n) => send([n + 1, threads.threadId])));`;
  expect(await answersOf(start, "worker.postMessage(1); return once(worker, 'message');")).toEqual([[[2, 1]]]);
});
