import { expect, test } from 'vitest';
import type { Effects } from '../core/index.ts';
import { Outbox, type PendingWrite } from './outbox.ts';

/** Acknowledgements of an index: a higher one says all that a lower one says. */
class Acknowledgements extends Outbox<number, PendingWrite> {
  protected override merge(before: number, later: number): number | null {
    return later >= before ? later : null;
  }
}

function released(outbox: Acknowledgements): unknown[] {
  const sent: unknown[] = [];
  const out = { send: (to: number, message: number, after: number) => void sent.push([to, message, after]) };
  outbox.release(out as unknown as Effects<number, never, never>);
  return sent;
}

test('messages leave in order, after the newest write, and one can stand for two to the same node', () => {
  const outbox = new Acknowledgements();
  for (const [to, index] of [
    [1, 5],
    [1, 6],
    [2, 6],
    [1, 7],
    [1, 4],
  ] as const)
    outbox.add(to, index);
  outbox.writing({ token: outbox.nextToken() });
  outbox.writing({ token: outbox.nextToken() });
  expect(released(outbox)).toEqual([
    [1, 6, 2],
    [2, 6, 2],
    [1, 7, 2],
    [1, 4, 2],
  ]);
  expect(released(outbox)).toEqual([]);
});

test('writes are done in order, and nothing waits when none is under way', () => {
  const outbox = new Acknowledgements();
  for (let i = 0; i < 3; i++) outbox.writing({ token: outbox.nextToken() });
  expect([outbox.written(2)?.token, outbox.written(2)?.token, outbox.written(2)]).toEqual([1, 2, null]);
  expect(outbox.writesInFlight).toBe(1);
  expect(outbox.written(3)?.token).toBe(3);
  outbox.add(1, 8);
  expect(released(outbox)).toEqual([[1, 8, 0]]);
});
