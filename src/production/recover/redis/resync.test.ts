/** The progress that a resync reports while it waits. */
import { expect, it } from 'vitest';
import type { Check, StepContext } from '../step.ts';
import { awaitFullSync, type Resync } from './resync.ts';

it('the bytes of a second full sync count as progress', async () => {
  const replica = { role: 'slave', master_sync_in_progress: '1', master_sync_read_bytes: '0' };
  const primary = { sync_full: '0', connected_slaves: '1' };
  const remaining: number[] = [];
  const until = async (_what: string, check: Check) => {
    for (const [syncs, bytes] of [
      ['1', '9000'],
      ['2', '10'],
      ['2', '11'],
    ] as const) {
      [primary.sync_full, replica.master_sync_read_bytes] = [syncs, bytes];
      remaining.push(((await check()) as { remaining: number }).remaining);
    }
  };
  const resync = { server: { info: async () => replica }, winner: { info: async () => primary } };
  await awaitFullSync({ until } as StepContext, resync as unknown as Resync, { ...primary });
  expect(remaining).toHaveLength(3);
  expect(remaining).toEqual([...new Set(remaining)].sort((a, b) => b - a));
});
