/** Tests how stale reads are grouped into findings, and how `only` and `accept` match their names, on a model of a database. */
import { describe, expect, it } from 'vitest';
import { type ComparisonFinding, exactNameOf, withAliases } from '../judge/finding.ts';
import type { Accept } from '../report/acceptance.ts';
import { Comparison } from '../search/comparison.ts';
import { type Handler, ModelRunner } from '../testing.ts';

type Part = () => ReturnType<Handler>;

const incrementing = (place: string): Part =>
  function* () {
    yield ['SET', place, 1, (yield ['SELECT', place, 1]) + 1];
  };
/** Pays once for each row of `table`. */
const payingOnce = (table: string): Part =>
  function* () {
    if ((yield ['SELECT', table, 1]) > 0) return;
    yield ['SET', table, 1, 1];
    yield ['ADD', 'payouts', 1, 10];
  };
const locked = (part: Part, table: string): Part =>
  function* () {
    yield ['BEGIN'];
    yield ['LOCK', table, 1];
    yield* part();
    yield ['COMMIT'];
  };
const inTurn = (...parts: Part[]): Handler =>
  function* () {
    for (const part of parts) yield* part();
  };

async function compare(operations: { [name: string]: Handler }, { accept = {}, only }: { accept?: Accept; only?: string } = {}) {
  const program = { operations, atLeastOnce: [], compare: true, comparesRedelivery: false, ignore: [], accept };
  const runner = new ModelRunner(operations);
  const reported: ComparisonFinding[] = [];
  const onFinding = (finding: ComparisonFinding): void => void reported.push(finding);
  const comparison = new Comparison(program, runner, { interruptions: [], keepGoing: true, only, onFinding });
  await runner.run(comparison.run());
  const { findings, asked, gone, gaps, notes } = comparison.result;
  const answer = asked?.isFound ? 'still there' : gone === undefined ? 'unknown' : 'gone';
  const open = findings.filter((finding) => !withAliases(finding).some((name) => name in accept)).map(exactNameOf);
  return { open, answer, gaps, notes, reported };
}

const scenarios: [string, [Part, Part], [string, string]][] = [
  ['of two columns', [incrementing('cards.points'), incrementing('cards.prepaid')], ['cards', 'cards']],
  ['of two tables', [incrementing('cards'), incrementing('shops')], ['cards', 'shops']],
  ['that damage the same column', [payingOnce('coupons'), payingOnce('bonuses')], ['coupons', 'bonuses']],
];

describe.each(scenarios)('two stale reads %s', (_, [first, second], [firstTable, secondTable]) => {
  const pay = inTurn(first, second);
  let unfixed: ReturnType<typeof compare> | undefined;
  const compareUnfixed = () => (unfixed ??= compare({ pay }));
  const namesOfBoth = async () => (await compareUnfixed()).open as [string, string];

  it('are two findings, whose names do not change during the run', async () => {
    const { open, reported } = await compareUnfixed();
    expect(new Set(open).size).toBe(2);
    expect(new Set(reported.map(({ name }) => name))).toEqual(new Set(open));
  });

  it('are accepted separately', async () => {
    const [a, b] = await namesOfBoth();
    expect((await compare({ pay }, { accept: { [a]: 'known' } })).open).toEqual([b]);
    expect((await compare({ pay }, { accept: { [b]: 'known' } })).open).toEqual([a]);
  });

  it('are each still there for `only` while the other is accepted', async () => {
    const [a, b] = await namesOfBoth();
    expect(await compare({ pay }, { only: a, accept: { [b]: 'known' } })).toMatchObject({ answer: 'still there', open: [a] });
    expect(await compare({ pay }, { only: b, accept: { [a]: 'known' } })).toMatchObject({ answer: 'still there', open: [b] });
  });

  it.each([0, 1])('get separate answers from `only` after read %i is fixed', async (index) => {
    const names = await namesOfBoth();
    const [fixed, left] = index === 0 ? names : [names[1], names[0]];
    const halfFixed = { pay: index === 0 ? inTurn(locked(first, firstTable), second) : inTurn(first, locked(second, secondTable)) };
    expect(await compare(halfFixed, { only: fixed, accept: { [left]: 'known' } })).toMatchObject({ answer: 'gone', open: [] });
    expect(await compare(halfFixed, { only: fixed })).toMatchObject({ answer: 'gone', open: [expect.any(String)] });
    expect(await compare(halfFixed, { only: left })).toMatchObject({ answer: 'still there', open: [expect.any(String)] });
  });
});

it('a name from an earlier release that covers two causes accepts both, and a note gives their narrower names', async () => {
  const pay = inTurn(incrementing('cards.points'), incrementing('cards.prepaid'));
  expect(await compare({ pay }, { accept: { 'race:pay+pay:cards': 'known' } })).toMatchObject({
    open: [],
    notes: ['race:pay+pay:cards covers 2 causes. Their narrower names are race:pay+pay:cards:points, race:pay+pay:cards:prepaid'],
  });
});

it('a read that three operations reach is one finding', async () => {
  const pay = inTurn(incrementing('cards'));
  expect((await compare({ pay, refund: pay, renew: pay })).open).toEqual(['race:pay+pay:cards']);
});

it('the search does not blame a harmless read when the same statement has a race in another operation', async () => {
  const pay: Handler = function* () {
    yield ['SELECT', 'cards', 1];
    const points = yield ['SELECT', 'cards', 1];
    yield ['SELECT', 'shops', 1];
    yield ['SET', 'cards', 1, points + 1];
  };
  const operations = { fee: inTurn(incrementing('cards')), pay };
  const { findings } = await new ModelRunner(operations).compare({});
  const blamed = findings.map(({ cause, evidence }) => [cause?.explanation.includes('pay reads'), evidence.blamed?.first?.occurrence]);
  expect(blamed).toEqual([
    [false, 0],
    [true, 1],
  ]);
});

it('a fix that only changes the statement of the read does not count as gone', async () => {
  const [name] = (await compare({ pay: inTurn(payingOnce('coupons'), payingOnce('bonuses')) })).open;
  const lockedTooBriefly: Part = function* () {
    if ((yield ['LOCK', 'coupons', 1]) > 0) return;
    yield ['SET', 'coupons', 1, 1];
    yield ['ADD', 'payouts', 1, 10];
  };
  const { answer } = await compare({ pay: inTurn(lockedTooBriefly, payingOnce('bonuses')) }, { only: name as string });
  expect(answer).toBe('still there');
});

describe('the causes of a quick search', () => {
  /** Returns the first and the harmful statement of each finding. */
  async function causesOf(operations: { [name: string]: Handler }) {
    const { findings } = await new ModelRunner(operations).compare({ quick: true });
    return findings.map(({ cause }) => cause?.statements.flatMap(({ role, text }) => (role === 'rival' ? [] : text.split(': ')[1])));
  }
  const setting = (amount: number, ...tables: string[]): Handler =>
    function* () {
      for (const table of tables) yield ['SET', table, 1, amount];
    };

  it('omit half-done work if its damage comes from a stale read that another pair showed first', async () => {
    const invite: Handler = function* () {
      const seats = yield ['SELECT', 'teams', 1];
      yield ['SET', 'teams', 1, seats + 1];
      yield ['SET', 'bills', 1, seats + 1];
    };
    expect(await causesOf({ invite, resize: setting(9, 'teams', 'bills') })).toEqual([['SELECT teams', 'SET teams']]);
  });

  it('include the check that guards against another rival', async () => {
    const comment: Handler = function* () {
      if ((yield ['SELECT', 'posts', 1]) > 0 || (yield ['SELECT', 'comments', 1]) === 1) return 'refused';
      yield ['ADD', 'comments', 1, 1];
      return undefined;
    };
    const close: Handler = function* () {
      yield ['SET', 'posts', 1, 1];
      yield ['SET', 'comments', 1, 5];
    };
    expect(await causesOf({ comment, close })).toEqual([
      ['SELECT comments', 'ADD comments'],
      ['SELECT posts', 'ADD comments'],
    ]);
  });

  it('begin with the write of a transaction, and not with a harmless read after its commit', async () => {
    const save = (text: number): Handler =>
      function* () {
        yield ['BEGIN'];
        yield ['SET', 'pages', 1, text];
        yield ['SET', 'titles', 1, text];
        yield ['COMMIT'];
        yield ['SELECT', 'visits', 1];
        yield ['SET', 'search', 1, text];
        yield ['ADD', 'visits', 1, 1];
      };
    expect(await causesOf({ save: save(1), restore: save(2) })).toEqual([['SET pages', 'SET search']]);
  });

  it('include a stale copy that an earlier stale read also makes wrong', async () => {
    const edit: Handler = function* () {
      const status = yield ['SELECT', 'posts', 1];
      yield ['SELECT', 'counts', 1];
      yield ['SET', 'posts', 1, status];
      yield ['SET', 'counts', 1, yield ['SELECT', 'posts', 1]];
    };
    expect(await causesOf({ edit, trash: setting(1, 'posts', 'counts') })).toEqual([
      ['SELECT posts', 'SET posts'],
      ['SELECT posts', 'SET counts'],
    ]);
  });
});
