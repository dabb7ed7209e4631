import { expect, test } from 'vitest';
import { type PendingRead, ReadQueue } from './read-queue.ts';

const read = (id: number): PendingRead => ({ node: 1, from: 9, session: 1, id, index: 0 });
const ids = (reads: readonly PendingRead[] | null): readonly number[] | null => reads?.map(({ id }) => id) ?? null;

test('a round confirms the reads that came before it, and no later ones', () => {
  const queue = new ReadQueue();
  queue.add(read(1));
  queue.add(read(2));
  queue.roundSent();
  const { round } = queue;
  queue.add(read(3));
  expect(queue.asking).toBe(true);
  expect(ids(queue.confirm(round))).toEqual([1, 2]);
  expect(queue.asking).toBe(false);
  expect(queue.confirm(round)).toBeNull();
  expect(ids(queue.confirm(queue.round))).toEqual([3]);
  expect(queue.round).toBe(0);
});

test('early reads wait until they are taken, and a new leadership starts from nothing', () => {
  const queue = new ReadQueue();
  queue.addEarly(read(1));
  queue.add(read(2));
  expect([queue.length, queue.round, queue.hasEarly]).toEqual([2, 1, true]);
  expect(ids(queue.takeEarly())).toEqual([1]);
  queue.addEarly(read(3));
  expect(ids(queue.clear())).toEqual([2, 3]);
  expect([queue.length, queue.round, queue.hasEarly]).toEqual([0, 0, false]);
});
