/** Which columns count as numberings, on a real server. Each case is a table that was filled since the fork, with one transaction for each row. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Random } from '../../src/base/core/index.ts';
import { ColumnSurvey, confirmNumbered, Session, type Table, tablesOf } from '../../src/production/recover/testing.ts';
import { parsePostgresAddresses } from '../../src/production/watch/index.ts';
import { PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { missingFor } from '../../tools/drills/table/programs.ts';
import { Stage } from '../../tools/drills/table/stage.ts';

type Row = readonly [value: number, shop: number, till: number];
type Draw = (random: Random) => readonly Row[];

const ROWS = 600;

const rowsOf = (valueAt: (i: number, random: Random) => number, count = ROWS): Draw => {
  return (random) => Array.from({ length: count }, (_, i) => [valueAt(i, random), random.below(3), random.below(10)]);
};

/** Each row commits up to `writers` places after it got its number. */
const concurrently = (writers: number, draw: Draw): Draw => {
  return (random) =>
    draw(random)
      .map((row, i) => ({ row, end: i + random.below(writers) }))
      .sort((a, b) => a.end - b.end)
      .map(({ row }) => row);
};

/** Each shop, or each till of a shop, counts on from its own first number. */
const perGroup = (shops: number, tills: number, firstOf: (random: Random, shop: number) => number, stepOf = (_shop: number) => 1): Draw => {
  return (random) => {
    const next = new Map<string, number>();
    return Array.from({ length: ROWS }, () => {
      const [shop, till] = [random.below(shops), random.below(tills)];
      const value = next.get(`${shop} ${till}`) ?? firstOf(random, shop);
      next.set(`${shop} ${till}`, value + stepOf(shop));
      return [value, shop, till];
    });
  };
};

const racing = (i: number, random: Random) => 1 + i - random.below(2);
const denseAmounts = rowsOf((_, random) => 1 + random.below(500));
const anyStart = (random: Random) => 1 + random.below(500);

const AMOUNTS: readonly (readonly [name: string, draw: Draw])[] = [
  ['amounts that fill their range', denseAmounts],
  ['deposits and withdrawals', rowsOf((_, random) => random.below(1001) - 500)],
  ['amounts beside a row without any number', (random) => [...denseAmounts(random), [0, 0, 0]]],
  ['withdrawals', rowsOf((_, random) => -1 - random.below(1000))],
  ['amounts that most often occur twice', rowsOf((_, random) => 1 + random.below(330))],
];

const NUMBERINGS: readonly (readonly [name: string, draw: Draw])[] = [
  ['consecutive numbers', rowsOf((i) => 1 + i)],
  ['numbers that racing clients repeat and skip', rowsOf(racing)],
  ['descending numbers with repeats', rowsOf((i, random) => 1000 - racing(i, random))],
  ['negative numbers with repeats', rowsOf((i, random) => -1 - racing(i, random))],
  ['repeated numbers of 100 concurrent writers', concurrently(100, rowsOf(racing))],
  ['numbers that later rows repeat at any time', rowsOf((i, random) => 1 + (i % 2 === 0 ? i / 2 : random.below((i + 1) / 2)))],
  ['numbers that start again after 350', rowsOf((i) => 1 + (i % 350))],
  [
    'numbers from a shuffled pool',
    concurrently(
      100 * ROWS,
      rowsOf((i) => 1 + i),
    ),
  ],
  ['numbers among as many amounts', rowsOf((i, random) => 1 + (i % 2 === 0 ? i : random.below(ROWS)))],
  ['a numbering for each of two shops', perGroup(2, 1, () => 1)],
  [
    'numberings that run towards each other',
    perGroup(
      2,
      1,
      (_, shop) => 1 + 400 * shop,
      (shop) => 1 - 2 * shop,
    ),
  ],
  ['short numberings with random starts', perGroup(400, 1, anyStart)],
  [
    'short descending numberings with random starts',
    perGroup(
      400,
      1,
      (random) => 20 + anyStart(random),
      () => -1,
    ),
  ],
  ['short numberings in steps of 10', perGroup(400, 1, anyStart, () => 10)],
  ['short numberings for each pair of columns', perGroup(60, 5, anyStart)],
  ['150 rows, which are too few to tell', rowsOf((_, random) => 1 + random.below(150), 150)],
];

/** The numberings of 20 companies that no column shows. */
const perHiddenCompany = (first: number): Draw => {
  return (random) => perGroup(20, 1, () => first)(random).map(([value]) => [value, random.below(3), random.below(10)]);
};

function quantity(_: number, random: Random) {
  let value = 1;
  while (random.chance(600_000)) value++;
  return value;
}

describe.skipIf(missingFor('postgres').length > 0)('amounts and numberings (needs PostgreSQL)', () => {
  let stage: Stage;
  let session: Session;
  let tables = 0;

  beforeAll(async () => {
    stage = new Stage(new AbortController().signal);
    const server = await PostgresServer.primary(stage);
    const [address] = parsePostgresAddresses(server.address('postgres'), 1, {}, {});
    session = await Session.open(address as NonNullable<typeof address>, 60_000);
  });

  afterAll(async () => {
    session?.close();
    await stage.end();
  });

  /** The first `older` rows were there before the fork. */
  async function isNumbered(
    rows: readonly Row[],
    { hasOnlyInserts = true, isPartition = false, type = 'int', savepoints = 1, older = 0 } = {},
  ) {
    const name = `case${++tables}`;
    const columns = `(value ${type}, shop int, till int)`;
    const partitioned = `CREATE TABLE public.all_${name} ${columns} PARTITION BY LIST (shop);
      CREATE TABLE public.${name} PARTITION OF public.all_${name} DEFAULT`;
    await session.rows(isPartition ? partitioned : `CREATE TABLE public.${name} ${columns}`);
    const insertOf = (row: Row) => `SAVEPOINT part; INSERT INTO public.${name} VALUES (${row.join()}); RELEASE part;`;
    await session.rows(
      rows
        .map((row, i) => `${i % savepoints === 0 ? 'BEGIN;' : ''}${insertOf(row)}${(i + 1) % savepoints === 0 ? 'COMMIT;' : ''}`)
        .join(''),
    );
    const table = [...(await tablesOf(session)).values()].find((other) => other.name === name) as Table;
    const survey = new ColumnSurvey(table);
    for (const [i, row] of rows.slice(older).entries())
      survey.add(
        { kind: 'inserted', row: row.map(String), winnerRow: null, collidesWith: null, updates: 0, winnerUpdates: null },
        Math.floor(i / savepoints),
      );
    const numbered = await confirmNumbered(session, table, survey, hasOnlyInserts);
    await session.rows(`DROP TABLE public.${name}`);
    return numbered.some((column) => column.name === 'value');
  }

  it.for(AMOUNTS)('%s are no numbering', async ([name, draw]) => {
    const rows = draw(new Random(1, name));
    expect(await isNumbered(rows)).toBe(false);
    expect(await isNumbered(rows, { hasOnlyInserts: false }), 'after an update or a deletion').toBe(true);
  });

  it.for(NUMBERINGS)('a column with %s counts as a numbering', async ([name, draw]) => {
    expect(await isNumbered(draw(new Random(1, name)))).toBe(true);
  });

  it.for([
    { first: 1, older: 0, type: 'int' },
    { first: 1, older: 400, type: 'int' },
    { first: 1001, older: 590, type: 'int' },
    { first: 1, older: 400, type: 'text' },
  ])('numberings from $first whose scope is no column count as such: $type, $older older rows', async ({ first, ...options }) => {
    const rows = perHiddenCompany(first)(new Random(1));
    expect(await isNumbered(rows, options)).toBe(true);
    const random = new Random(2);
    const kept = rows.filter((_, i) => i >= options.older || random.below(20) > 0);
    expect(await isNumbered(kept, { ...options, older: options.older - rows.length + kept.length }), 'after deletions').toBe(true);
  });

  it.for([
    ['quantities', quantity],
    ['prices', (_: number, random: Random) => 1 + random.below(40)],
    ['rising prices', (i: number, random: Random) => 1 + random.below(i < 1200 ? 40 : 100)],
  ] as const)('%s in a table with older rows are no numbering', async ([name, valueAt]) => {
    expect(await isNumbered(rowsOf(valueAt, 1500)(new Random(1, name)), { older: 1200 })).toBe(false);
  });

  it('numbers from a pool count as a numbering if only the savepoints of one transaction repeat them', async () => {
    const random = new Random(1);
    const pool = Array.from({ length: 400 }, (_, i) => ({ value: i + 1, rank: random.below(1e9) })).sort((a, b) => a.rank - b.rank);
    const rows = pool.flatMap(({ value }) => [0, 1].map((): Row => [value, 0, random.below(1000)]));
    expect(await isNumbered(rows, { savepoints: 2 })).toBe(true);
  });

  it('sparse amounts are no numbering, although the highest ones are consecutive by chance', async () => {
    const rows = rowsOf((i, random) => (i % 75 === 0 ? 2001 + (((i / 75) * 3) % 8) : 1 + random.below(2000)))(new Random(1));
    expect(await isNumbered(rows)).toBe(false);
    expect(await isNumbered(rows, { hasOnlyInserts: false }), 'after an update or a deletion').toBe(true);
  });

  it('the values of a partition or of a text column are never taken for amounts', async () => {
    const rows = denseAmounts(new Random(1));
    expect(await isNumbered(rows, { isPartition: true })).toBe(true);
    expect(await isNumbered(rows, { type: 'text' })).toBe(true);
  });
});
