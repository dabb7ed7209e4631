/** A store and its client inside a test that fakes time. */
import { afterEach, expect, it, vi } from 'vitest';
import { startStore } from '../../src/api/store.ts';
import { take } from './contract-keys.ts';
import { Scope } from './servers.ts';

const scope = new Scope();
afterEach(async () => {
  vi.useRealTimers();
  await scope.end();
});

it('three members start, serve and stop under fake timers, and a lock outlasts a faked day', async () => {
  vi.useFakeTimers();
  const server = await startStore({ nodes: 3 });
  scope.defer(() => server.close());
  const store = scope.client(server.endpoints);
  const [lock, changes] = [await store.lock('job', { ttlMs: 600_000 }), await store.watch('k')];
  vi.advanceTimersByTime(86_400_000);
  await store.put('k', 'v', { when: [lock.fence] });
  expect(await take(changes, 1)).toEqual(['put k v']);
  expect([lock.signal.aborted, await lock.claim(1)]).toEqual([false, true]);
  await scope.end();
});
