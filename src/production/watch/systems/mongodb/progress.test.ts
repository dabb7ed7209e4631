import { expect, it } from 'vitest';
import { WriterProgress } from './progress.ts';

it.for([
  ['retries behind a lock, beside the empty entries of an idle oplog', (opid: number) => ({ opid, waitingForLock: true }), 10, 'confirmed'],
  ['retries behind a lock, while others commit', (opid: number) => ({ opid, waitingForLock: true }), 3, 'partial'],
  ['writes behind a transaction', (count: number) => ({ numYields: count, writeConflicts: count }), 10, 'partial'],
  ['long scans that once met a conflict', (count: number) => ({ numYields: 100 + count, writeConflicts: 1 }), 10, 'healthy'],
  ['writes that hang', () => ({}), 10, 'confirmed'],
  ['long batches of inserts that reach the oplog', () => ({}), 1, 'healthy'],
] as const)('whether writes have stalled: %s', ([, fieldsAt, secondsPerEntry, expected]) => {
  const progress = new WriterProgress();
  const verdicts = Array.from({ length: 25 }, (_, second) => {
    const writes = [1, 2, 3].map((opid) => ({ opid, numYields: 0, ...fieldsAt(3 * second + opid) }));
    return progress.observe(writes, BigInt(Math.floor(second / secondsPerEntry)), 1000 * second).replace(/none|suspected/, 'healthy');
  });
  expect(new Set(verdicts.slice(4))).toEqual(new Set([expected]));
});
