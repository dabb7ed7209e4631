import { expect, it } from 'vitest';
import { estimateTimeLeft } from './time-estimate.ts';

const ends = (count: number, secondsAt = (piece: number) => piece): number[] =>
  Array.from({ length: count }, (_, piece) => 1000 * (500 + secondsAt(piece)));

it('a steady pace gives an estimate, whatever came before the first piece', () => {
  expect([100, 640].map((total) => estimateTimeLeft(ends(40), total))).toEqual(['60 s', '10 min']);
});

it.each([
  ['no piece is done', ends(0)],
  ['few pieces are done', ends(15)],
  ['few pieces are left', ends(985)],
  ['little time has passed', ends(40, (piece) => piece / 10)],
  ['the pace rises', ends(200, Math.sqrt)],
  ['one piece took long', ends(40, (piece) => (piece < 30 ? piece : piece + 15))],
])('there is no estimate if %s', (_, endsMs) => {
  expect(estimateTimeLeft(endsMs, 1000)).toBeNull();
});
