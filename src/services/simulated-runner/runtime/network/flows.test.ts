import { expect, it } from 'vitest';
import { inFlow, leftBehind, wentOnTo, writtenTo } from './flows.ts';

it('code waits for itself as long as it goes on elsewhere, and has not closed the first connection', () => {
  inFlow(() => {
    writtenTo('first');
    writtenTo('second');
  });
  expect([wentOnTo('first', 'second'), wentOnTo('second', 'first')]).toEqual([true, false]);
  inFlow(() => writtenTo('others'));
  expect(wentOnTo('first', 'others')).toBe(false);
  // What it gave up may still be open on the other side.
  leftBehind('first');
  expect(wentOnTo('first', 'second')).toBe(false);
});
