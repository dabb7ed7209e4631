/** `queryObjects` takes a snapshot of the whole heap, which is large in a shared worker, so this file needs its own process. */
import { setImmediate } from 'node:timers/promises';
import { queryObjects } from 'node:v8';
import { expect, it } from 'vitest';
import { Applier } from './applier.ts';
import { raftSnapshot } from './log-records.ts';

/** Starts a restore whose second read is `read`. Counts the new states that survive a full collection. */
async function countNewStates(read: () => Promise<Uint8Array>) {
  class NewState {
    add() {}
    finish() {}
  }
  const errors: string[] = [];
  const roster = { members: [], removed: [] };
  const applier = new Applier({ restore: () => new NewState() } as never, roster, {
    async *readSnapshot() {
      yield new Uint8Array(1);
      yield await read();
    },
    applied() {},
    advanced() {},
    failed: (error) => errors.push(error.message),
  });
  applier.restore(raftSnapshot(7, 1, roster));
  await setImmediate();
  return { states: queryObjects(NewState), index: applier.index, errors };
}

it('keeps the new state reachable during a restore, for incremental garbage collection', async () => {
  // Nothing refers to this promise, so the waiting function does not keep the state alive.
  expect(await countNewStates(() => new Promise(() => {}))).toEqual({ states: 1, index: 0, errors: [] });
});

it('releases the new state when the restore has finished or failed', async () => {
  expect(await countNewStates(async () => new Uint8Array(1))).toEqual({ states: 0, index: 7, errors: [] });
  expect(await countNewStates(() => Promise.reject(new Error('damaged')))).toEqual({ states: 0, index: 0, errors: ['damaged'] });
});
