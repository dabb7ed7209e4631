/** Each kind of race gets its kind, its statements, its name and its headline, with a small service on real servers. */
import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import type { OperationContext } from '../../../definition/index.ts';
import { FindingList } from '../../../findings/index.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import type { Finding } from '../finding.ts';
import { searchedProgram } from '../searched-program.ts';
import { type ComparisonRequest, compareWithSerialRuns } from './compare.ts';

afterAll(createFolder());

const SCHEMA = `
  CREATE TABLE cards (id int PRIMARY KEY, points int, state text, owner text);
  CREATE TABLE shops (id int PRIMARY KEY, sales int);
  CREATE TABLE bookings (made_by text, removed boolean, court int, hour int);
  CREATE TABLE actions (what text);
  CREATE TABLE jobs (id int PRIMARY KEY, state text);
  INSERT INTO cards VALUES (1, 100, 'open', 'Ada'), (2, 100, 'open', 'Bob');
  INSERT INTO shops VALUES (1, 0)`;

const load = (name: string): string => `(await import(${JSON.stringify(import.meta.resolve(name))})).default`;
const CLIENTS = {
  postgres: `const pool = new (${load('pg')}.Pool)({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
    const [connect, rowsOf] = [() => pool.connect(), ({ rows }) => rows];`,
  mysql: `const pool = ${load('mysql2/promise')}.createPool(process.env.DATABASE_URL);
    const [connect, rowsOf] = [() => pool.getConnection(), ([rows]) => rows];`,
  redis: `const redis = new (${load('ioredis')})(process.env.REDIS_URL).on('error', () => {});`,
};
/** `q` returns the first value of a statement's result. */
const QUERIES = `
  const queryOn = (client) => async (text) => Object.values(rowsOf(await client.query(text))[0] ?? {})[0];
  const q = queryOn(pool);
  const transaction = async (work) => {
    const client = await connect();
    try { await client.query('BEGIN'); return await work(queryOn(client)); } finally { await client.query('COMMIT'); client.release(); }
  };`;

interface Service {
  /** The handler of each operation. */
  readonly handlers: { readonly [operation: string]: string };
  readonly start?: string;
  readonly databases?: readonly (keyof typeof CLIENTS)[];
  readonly definition?: object;
  readonly request?: Partial<ComparisonRequest>;
}

async function findingsOf({ handlers, start = '', databases = ['postgres'], definition, request }: Service) {
  writeFileSync(new URL('schema.sql', folder), SCHEMA);
  const routes = Object.entries(handlers).map(([name, code]) => `if (request.url.startsWith('/${name}/')) { ${code} }`);
  const handler = `const id = Number(request.url.split('/')[2]), refuse = () => void (response.statusCode = 409); ${routes.join('\n')}`;
  const entry = writeService(databases.map((name) => CLIENTS[name]).join('') + QUERIES + start + serving(handler));
  const send = (name: string) => (context: OperationContext) =>
    fetch(`${context.url}/${name}/${context.id}`, { method: name === 'show' ? 'GET' : 'POST' });
  const operations = Object.fromEntries(Object.keys(handlers).map((name) => [name, send(name)]));
  const whole = { entry, databases, setup: './schema.sql', operations, ...definition };
  const program = searchedProgram(whole, 'test', folder);
  const list = new FindingList<Finding>(program);
  await compareWithSerialRuns(program, { nodes: 2, faults: [], keepGoing: false, onFinding: list.add.bind(list), ...request });
  return list.sorted.map(({ name, aliases, harm, cause }) => {
    const own = cause?.statements.filter(({ role }) => role !== 'rival') ?? [];
    return { name, aliases, harm, kind: cause?.kind, statements: own.map(({ text }) => text).join(' > ') };
  });
}

const POINTS = 'SELECT points FROM cards WHERE id = 1';
const SPEND = `const points = await q('${POINTS}');`;
const STORE = `await q('UPDATE cards SET points = ' + (points - 10) + ' WHERE id = 1');`;
const LOG = `await q("INSERT INTO actions VALUES ('done')");`;
const CHECK = `if ((await q('SELECT state FROM cards WHERE id = 1')) !== 'open') return refuse();`;
const SHUT = `await q("UPDATE cards SET state = 'shut' WHERE id = 1");`;
const BOOK = `if (await q('SELECT 1 FROM bookings WHERE removed = false AND court = 3 AND hour = 9')) return refuse();
  await q("INSERT INTO bookings (made_by, removed, court, hour) VALUES ('desk', false, 3, 9)");`;
const add = (id: number, points: number): string => `await q('UPDATE cards SET points = points + ${points} WHERE id = ${id}');`;
const SELL = `await q('UPDATE shops SET sales = sales + 1');`;
const inTransaction = (code: string): string => `await transaction(async (q) => { ${code} });`;
const worker = (claim: string, work: string): string =>
  `void (async () => { for (;;) { await new Promise((resolve) => setTimeout(resolve, 400 + 200 * Math.random())); const id = await q("${claim}"); if (id) { ${work} } } })();`;
const ENQUEUE = `await q("INSERT INTO jobs VALUES (" + id + ", 'new')");`;
const MIXES_VALUES = {
  note: `globalThis.author = id; await q('SELECT sales FROM shops'); await q('INSERT INTO actions VALUES (' + author + ')');`,
};
const withRedis = ['postgres', 'redis'] as const;

const KINDS: readonly (readonly [kind: string, statements: RegExp, service: Service])[] = [
  [
    'lost update',
    /^SELECT points.* > UPDATE cards/,
    { handlers: { pay: `${SPEND} await q('SELECT owner FROM cards WHERE id = 1'); ${STORE}` } },
  ],
  ['check-then-act', /^SELECT state.* > UPDATE shops/, { handlers: { shut: CHECK + SELL + SHUT } }],
  [
    'write skew',
    /^SELECT count.* > UPDATE cards/,
    {
      handlers: {
        shut: `if ((await q("SELECT count(*) FROM cards WHERE state = 'open'")) < 2) return refuse();
    await q("UPDATE cards SET state = 'shut' WHERE id = " + id);`,
      },
    },
  ],
  ['check-then-insert', /^SELECT 1 FROM bookings.* > INSERT INTO bookings/, { handlers: { book: BOOK + LOG } }],
  [
    'duplicate number',
    /^INSERT INTO bookings[^>]*$/,
    { handlers: { book: inTransaction(`await q('INSERT INTO bookings (court) SELECT count(*) + 1 FROM bookings'); ${LOG}`) } },
  ],
  [
    'stale total',
    /^SELECT count.* > UPDATE shops/,
    { handlers: { sell: `${LOG} await q('UPDATE shops SET sales = ' + (await q('SELECT count(*) FROM actions')));` } },
  ],
  [
    'read skew',
    /id = 1 > SELECT points FROM cards WHERE id = 2$/,
    {
      handlers: {
        move: inTransaction(add(1, -10) + add(2, 10)),
        show: `${SPEND} return JSON.stringify({ total: points + (await q('SELECT points FROM cards WHERE id = 2')) });`,
      },
    },
  ],
  [
    'stale cache',
    /^SELECT points.* > SET points/,
    {
      databases: withRedis,
      handlers: {
        earn: `${add(1, 10)} await redis.del('points');`,
        show: `const cached = await redis.get('points'); if (cached) return cached; ${SPEND} await redis.set('points', points); return String(points);`,
      },
    },
  ],
  [
    'separate writes',
    /^DELETE FROM actions > INSERT INTO actions/,
    { handlers: { replace: `await q('SELECT what FROM actions'); await q('DELETE FROM actions'); ${LOG}` } },
  ],
  [
    'writes out of order',
    /^UPDATE shops.* > SET sales/,
    { databases: withRedis, handlers: { set: `await q('UPDATE shops SET sales = ' + id); await redis.set('sales', id);` } },
  ],
  [
    'deadlock',
    /id = 1 > UPDATE.* id = 2$|id = 2 > UPDATE.* id = 1$/,
    { handlers: { up: inTransaction(add(1, 1) + LOG + add(2, 1)), down: inTransaction(add(2, 1) + LOG + add(1, 1)) } },
  ],
  [
    'expired lock',
    /^SELECT points.* > UPDATE cards/,
    {
      databases: withRedis,
      request: { faults: ['delay'] },
      handlers: {
        pay: `if (!(await redis.set('lock', id, 'PX', 1000, 'NX'))) return refuse(); ${SPEND} ${STORE} await redis.del('lock');`,
      },
    },
  ],
  ['shared memory', /INSERT INTO actions/, { handlers: MIXES_VALUES }],
  ['not found', /^INSERT INTO actions[^>]*$/, { handlers: MIXES_VALUES, request: { nodes: 1 } }],
  [
    'job claimed twice',
    /^SELECT id FROM jobs.* > UPDATE shops/,
    {
      handlers: { order: ENQUEUE },
      start: worker("SELECT id FROM jobs WHERE state = 'new'", `await q("UPDATE jobs SET state = 'done' WHERE id = " + id); ${SELL}`),
    },
  ],
  [
    'job before commit',
    /^INSERT INTO jobs.* > INSERT INTO bookings/,
    {
      handlers: { order: `${ENQUEUE} await q('INSERT INTO bookings (court) VALUES (' + id + ')');` },
      start: worker(
        'DELETE FROM jobs WHERE id = (SELECT min(id) FROM jobs) RETURNING id',
        `await q('UPDATE bookings SET hour = 9 WHERE court = ' + id);`,
      ),
    },
  ],
  [
    'stale replica',
    /^INSERT INTO jobs.* > SELECT id FROM jobs/,
    {
      definition: { replicas: { postgres: 1 } },
      request: { faults: ['replica-lag'] },
      start: 'const onReplica = queryOn(new pool.constructor({ connectionString: process.env.DATABASE_REPLICA_URL }));',
      handlers: {
        order: `await q('INSERT INTO jobs VALUES (' + id + ') ON CONFLICT DO NOTHING'); if (!(await onReplica('SELECT id FROM jobs WHERE id = ' + id))) throw new Error('gone');`,
      },
    },
  ],
  [
    'repeated effect',
    /^UPDATE shops[^>]*$/,
    { handlers: { shut: CHECK + SELL + SHUT }, request: { faults: ['kill'], only: 'retry:shut:shops' } },
  ],
  [
    'unfinished work',
    /^UPDATE cards.* > UPDATE shops/,
    { handlers: { shut: CHECK + SHUT + SELL }, request: { faults: ['kill'], only: 'retry:shut:shops' } },
  ],
  ['repeated delivery', /^UPDATE shops[^>]*$/, { handlers: { sell: SELL }, definition: { atLeastOnce: ['sell'] } }],
];

it.each(KINDS)('%s is found with its statements', async (kind, statements, service) => {
  expect(await findingsOf(service)).toMatchObject([{ kind, statements: expect.stringMatching(statements) }]);
});

const request = { keepGoing: true };

describe('of two reads of the stale column', () => {
  const again = `await q('SELECT points, owner FROM cards WHERE id = 1');`;

  it.each([
    ['earlier', SPEND + again + STORE],
    ['later', again + SPEND + STORE],
  ])('the %s read is blamed if the write rests on it', async (_, pay) => {
    expect(await findingsOf({ handlers: { pay }, request })).toMatchObject([{ statements: expect.stringContaining(`${POINTS} >`) }]);
  });
});

describe('the name and the headline', () => {
  it('are about the booking and not about its log, whose released name is an alias', async () => {
    const service = { handlers: { book: BOOK + LOG }, request };
    expect(await findingsOf(service)).toMatchObject([
      {
        name: 'race:book+book:bookings',
        harm: expect.stringMatching(/^bookings gets 2 new rows instead of 1, with court = 3 and hour = 9/),
      },
    ]);
    expect(await findingsOf({ ...service, definition: { accept: { 'race:book+book:actions': 'known' } } })).toEqual([]);
    expect(await findingsOf({ ...service, request: { only: 'race:book+book:actions' } })).toHaveLength(1);
  });

  it('say that a deleted row has come back', async () => {
    const rename = `if (!(await q('${POINTS}'))) return refuse();
      await q("INSERT INTO cards (id, points, owner) VALUES (1, 100, 'Eve') ON CONFLICT (id) DO UPDATE SET owner = 'Eve'");`;
    expect(await findingsOf({ handlers: { rename, remove: `await q('DELETE FROM cards WHERE id = 1');` } })).toMatchObject([
      { name: 'race:remove+rename:cards', harm: expect.stringMatching(/^cards row 1 was deleted, and has come back/) },
    ]);
  });

  it('put a second row in a log after a lost update', async () => {
    expect(await findingsOf({ handlers: { shut: CHECK + SHUT + LOG, pay: SPEND + STORE }, request })).toMatchObject([
      { name: 'race:pay+pay:cards' },
      {
        name: 'race:shut+shut:actions',
        harm: expect.stringMatching(/^both requests act on cards row 1 with state = "open", so actions gets 2 new rows/),
      },
    ]);
  });
});

it('a write skew is one finding, whichever call is held', async () => {
  const handlers = {
    sell: `${CHECK} await q('UPDATE shops SET sales = 1');`,
    shut: `if ((await q('SELECT sales FROM shops')) > 0) return refuse(); ${SHUT}`,
  };
  expect(await findingsOf({ handlers, request })).toMatchObject([{ kind: 'write skew' }]);
});

it('a read from the snapshot of MySQL is blamed, although it comes after the other call has ended', async () => {
  const pay = inTransaction(
    `await q('SELECT sales FROM shops'); await q('SELECT id FROM cards WHERE id = 1 FOR UPDATE'); ${SPEND} ${STORE}`,
  );
  expect(await findingsOf({ handlers: { pay }, databases: ['mysql'], request })).toMatchObject([
    { kind: 'lost update', statements: expect.stringContaining(`${POINTS} > UPDATE`) },
  ]);
});

it('of the reads of one snapshot, a count is blamed for a stale total', async () => {
  const total = `const count = await q('SELECT count(*) FROM actions'); await q('SELECT what FROM actions'); await q('UPDATE shops SET sales = ' + count);`;
  const post = inTransaction(SPEND + LOG + total + add(1, 1));
  expect(await findingsOf({ handlers: { post }, databases: ['mysql'], request })).toMatchObject([
    {
      aliases: expect.arrayContaining(['race:post+post:shops']),
      kind: 'stale total',
      statements: expect.stringMatching(/^SELECT count.* > UPDATE shops/),
    },
  ]);
});

it('the accepted name of one cause does not accept another cause in the same table', async () => {
  const rename = `const owner = await q('SELECT owner FROM cards WHERE id = 2'); await q("UPDATE cards SET owner = '" + owner + "a' WHERE id = 2");`;
  const pay = `${rename} ${SPEND} ${STORE} await q('INSERT INTO actions VALUES (' + points + ')');`;
  const definition = { accept: { 'race:pay+pay:cards': 'the name does not matter' } };
  expect(await findingsOf({ handlers: { pay }, definition, request })).toMatchObject([
    { aliases: expect.arrayContaining(['race:pay+pay:actions']), statements: expect.stringContaining(POINTS) },
  ]);
});
