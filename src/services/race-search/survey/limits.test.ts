/** The search for limits, on a model of a database. */

import { expect, it } from 'vitest';
import { type Handler, ModelRunner } from '../testing.ts';
import { limitIn, shapeOfCall } from './choices.ts';

const bookUpTo = (limit: number): Handler =>
  function* () {
    return (yield ['SELECT', 'seats', 1]) >= limit ? 'refused' : yield ['ADD', 'seats', 1, 1];
  };
const longestPrefixOf = ({ requests }: ModelRunner): number => Math.max(...requests.map(({ experiment }) => experiment.prefix.length));

it.each([5, 25, 26, 50, 1000])('a quick search finds the race at a limit of %i, and says whether it has made rows', async (limit) => {
  const { names, findings, notTested } = await new ModelRunner({ book: bookUpTo(limit) }).compare({ quick: true });
  expect([names, notTested]).toEqual([['race:book+book:seats'], []]);
  expect(findings[0]?.details.join().includes(`changed seats as ${limit - 3} more requests of book would`)).toBe(limit > 25);
});

it('a stock that is compared with exactly zero is not overshot', async () => {
  const buy: Handler = function* () {
    return (yield ['SELECT', 'stock', 1]) === 0 ? 'refused' : yield ['ADD', 'stock', 1, -2];
  };
  expect((await new ModelRunner({ buy }, { 'stock 1': 700 }).compare({ quick: true })).names).toEqual(['race:buy+buy:stock']);
});

it('a limit that is not reached is named with its statement and the distance', async () => {
  const { places, notTested } = await new ModelRunner({ book: bookUpTo(1e6) }).compare({ quick: true });
  const reason = 'it may guard a limit, which the data of 16,410 requests did not reach';
  expect(places).toMatchObject([{ operations: ['book'], statement: expect.stringContaining('SELECT seats'), obstacle: { reason } }]);
  expect(notTested).toEqual(['1 place of book that the search did not reach']);
});

it('a limit that admits each caller once asks for a second user', async () => {
  const book: Handler = function* (state) {
    return (yield ['ADD', 'tickets', 1, 1]) > 1 ? 'refused' : yield* bookUpTo(50)(state);
  };
  const { places } = await new ModelRunner({ book }).compare({ quick: true });
  const reason = 'its limit is reached after 50 calls, but needs a second user';
  expect(places?.filter(({ state }) => state !== 'tried')).toMatchObject([
    { statement: expect.stringContaining('SELECT seats'), obstacle: { reason } },
  ]);
});

it.each([
  [40, 40, [], []],
  [40, 60, ['race:claim+claim:seats'], []],
  [
    40,
    30,
    [],
    [
      '1 place of claim that the search did not reach',
      expect.stringMatching(/came only with rows that Lightcone added to reach a limit, and not after 37 real calls/),
    ],
  ],
])('real calls decide on a limit of %i before a guard outside the rows that admits %i', async (limit, most, expected, lines) => {
  const claim: Handler = function* (state) {
    if ((yield ['SELECT', 'seats', 1]) >= limit || state.size >= most) return 'refused';
    state.add(String(state.size));
    return yield ['ADD', 'seats', 1, 1];
  };
  const { names, notTested } = await new ModelRunner({ claim }).compare({ quick: true });
  expect([names, notTested]).toEqual([expected, lines]);
});

it('a protected read gets few repetitions and no made rows', async () => {
  const runner = new ModelRunner({
    *book(state) {
      yield ['BEGIN'];
      yield ['LOCK', 'events', 1];
      yield* bookUpTo(50)(state);
      yield ['COMMIT'];
    },
  });
  const { names } = await runner.compare({ reduction: 'strongest' });
  expect([names, longestPrefixOf(runner), JSON.stringify(runner.requests).includes('extrapolation')]).toEqual([[], 12, false]);
});

it('the renewal of a session is no limit', () => {
  const steps = [[], [], ['app postgres request: UPDATE sessions SET seen=# WHERE id=# false'], [], []];
  expect(limitIn(steps.map((signatures, i) => shapeOfCall({ ok: i < 4, signatures, renewals: signatures } as never)))).toBe(4);
});
