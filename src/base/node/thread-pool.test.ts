import { expect, it, onTestFinished } from 'vitest';
import { ThreadPool } from './thread-pool.ts';

const IMPORTS = `import { member, sendErrorToPool, sendToPool, waitForRequest } from '${new URL('pool-member.ts', import.meta.url)}';
import { LightconeError } from '${new URL('../core/errors.ts', import.meta.url)}';
import { parentPort, workerData } from 'node:worker_threads';`;

function createPool(code: string, options: { stopRequest?: string; onExit?(slot: number): void } = {}): ThreadPool<string, unknown> {
  const script = new URL(`data:text/javascript,${encodeURIComponent(IMPORTS + code)}`);
  const pool = new ThreadPool<string, unknown>({ script, data: { name: 'shop' }, ...options });
  onTestFinished(() => pool.stop());
  return pool;
}

it('a blocked thread answers queued requests in order, and the pool ignores parentPort', async () => {
  const thread = createPool("parentPort.postMessage('other'); for (;;) sendToPool(workerData.name + waitForRequest());").start();
  thread.send('1');
  thread.send('2');
  expect([await thread.receive(), await thread.receive()]).toEqual(['shop1', 'shop2']);
  thread.send('3');
  expect(await thread.receive()).toBe('shop3');
});

it('the error of a thread comes after all its messages', async () => {
  const thread = createPool("for (let i = 0; i < 5000; i++) sendToPool(i); throw new Error('broken');").start();
  for (let i = 0; i < 5000; i++) expect(await thread.receive()).toBe(i);
  await expect(thread.receive()).rejects.toThrow('broken');
});

it('a sent error keeps its code and data, and the stop request lets the thread exit by itself', async () => {
  const code = "sendErrorToPool(new LightconeError('LC_USAGE', 'refused', { n: 1 })); process.exit(waitForRequest() === 'close' ? 7 : 8);";
  const thread = createPool(code, { stopRequest: 'close' }).start();
  await expect(thread.receive()).rejects.toMatchObject({ code: 'LC_USAGE', message: 'refused', data: { n: 1 } });
  await thread.stop();
  expect(await thread.exitCode).toBe(7);
});

it('a replacement takes the slot of the old thread, unless the pool stops meanwhile', async () => {
  const exits: number[] = [];
  const pool = createPool('sendToPool(member.slot); waitForRequest();', { onExit: (slot) => exits.push(slot) });
  const [first, second] = [pool.start(), pool.start()];
  expect(await first.receive()).toBe(1);
  const replacement = await pool.replace(first);
  expect([exits, await first.receive(), await replacement?.receive()]).toEqual([[1], null, 1]);
  const [late] = await Promise.all([pool.replace(second), pool.stop()]);
  expect([late, exits.sort()]).toEqual([null, [1, 1, 2]]);
});
