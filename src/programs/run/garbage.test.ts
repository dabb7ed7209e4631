import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { collectIfGrown } from './garbage.ts';

// It needs its own process, whose heap holds no garbage of other tests.
it('garbage is collected once the heap has grown by 128 MB', async () => {
  collectIfGrown();
  const arrays = Array.from({ length: 20 }, () => new Array<number>(2 ** 20).fill(0.5));
  const first = new WeakRef(arrays[0] as object);
  await nextTurn();
  arrays.length = 0;
  collectIfGrown();
  expect(first.deref() === undefined).toBe(true);
});
