import { afterAll, expect, it } from 'vitest';
import { THREADS } from '../../testing/thread-cases.ts';
import { answersOf, createFolder } from '../../testing.ts';

afterAll(createFolder());

it('a thread answers its parent', async () => {
  const start = `${THREADS} const worker = start(() => parentPort.on('message', (n) => send([n + 1, threads.threadId])));`;
  expect(await answersOf(start, "worker.postMessage(1); return once(worker, 'message');")).toEqual([[[2, 1]]]);
});

it('within one thread, messages and close keep the times that saved runs depend on', async () => {
  const body = `const { port1, port2 } = new MessageChannel(); const [begin, times] = [process.hrtime.bigint(), []];
    const note = () => times.push(Number(process.hrtime.bigint() - begin) / 1000);
    port2.on('message', note).on('close', note); port1.postMessage(1); port1.postMessage(2); port1.close();
    await new Promise((done) => setTimeout(done, 1)); return times;`;
  expect(await answersOf('', body)).toEqual([[2, 2, 6]]);
});
