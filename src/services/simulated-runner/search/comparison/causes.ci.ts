/** One finding for each cause, deadlocks, choices and guesses, with a service on PostgreSQL. This file takes minutes. */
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
  CREATE TABLE cards (id int PRIMARY KEY, prepaid int, points int, state text);
  CREATE TABLE shops (id int PRIMARY KEY, sales int);
  CREATE TABLE bins AS SELECT 1 AS id;
  CREATE TABLE carts AS SELECT 1 AS id;
  CREATE TABLE days (day int);
  CREATE TABLE notes (path text);
  CREATE TABLE sites (id serial PRIMARY KEY, name text);
  CREATE TABLE votes (site int);
  INSERT INTO cards VALUES (1, 100, 0, 'open');
  INSERT INTO shops VALUES (1, 0)`;
const CLIENT = `
  const db = new (await import(${JSON.stringify(import.meta.resolve('pg'))})).default.Pool({ connectionString: process.env.DATABASE_URL });
  const read = async (table, column) => (await db.query('SELECT ' + column + ' FROM ' + table)).rows[0]?.[column];
  const write = (table, column, value) => db.query('UPDATE ' + table + ' SET ' + column + ' = $1', [value]);
  const increment = async (table, column) => write(table, column, (await read(table, column)) + 1);
  const lockInOrder = async (tables) => {
    const client = await db.connect();
    try {
      await client.query('BEGIN');
      for (const table of tables) await client.query('UPDATE ' + table + ' SET id = 1');
      await client.query("INSERT INTO notes VALUES ('done')");
    } finally {
      await client.query('COMMIT');
      client.release();
    }
  };`;

const post =
  (path: string) =>
  ({ url }: OperationContext) =>
    fetch(`${url}/${path}`, { method: 'POST' });

/** Returns the result of the comparison, and what a search lists of it. */
async function compare(handler: string, more: object = {}, request: Partial<ComparisonRequest> = {}) {
  writeFileSync(new URL('schema.sql', folder), SCHEMA);
  const services = { api: { entry: writeService(CLIENT + serving(handler)) } };
  const definition = { services, databases: ['postgres'], setup: './schema.sql', faults: [], operations: { pay: post('') }, ...more };
  const program = searchedProgram(definition, 'test', folder);
  const list = new FindingList<Finding>(program);
  const onFinding = list.add.bind(list);
  const result = await compareWithSerialRuns(program, { nodes: 1, faults: [], keepGoing: true, onFinding, ...request });
  for (const item of result.review ?? []) list.addToReview(item);
  return { ...result, list, names: list.sorted.map(({ name }) => name), toReview: list.review.map(({ name }) => name) };
}

const RESET = `if ((await read('cards', 'prepaid')) < 100) return void (response.statusCode = 402); await write('cards', 'prepaid', 0);`;
const PAY_OUT = `${RESET} return '100';`;

it('two equal requests that reset a number to 0 without paying it out go to review', async () => {
  expect(await compare(RESET)).toMatchObject({ names: [], toReview: ['race:pay+pay:cards:same-end-state'] });
});

it('a serialization failure that the service swallows is a finding, unless the service retries', async () => {
  const touch = `const client = await db.connect();
    const touch = async () => {
      for (const text of ['BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT id FROM carts', 'UPDATE carts SET id = 1', 'COMMIT']) await client.query(text);
    };
    const fails = () => touch().catch(() => client.query('ROLLBACK'));
    await db.query("INSERT INTO notes VALUES ('done')");`;
  const { findings } = await compare(`${touch} await fails(); client.release();`);
  expect(findings).toMatchObject([
    { name: 'error:pay+pay:failed-statement:read', harm: 'a statement fails with error 40001, but no response status shows it' },
  ]);
  expect(await compare(`${touch} while (await fails()); client.release();`)).toMatchObject({ names: [], toReview: [] });
});

it('a serialization failure that reaches the client as status 500 is a finding, and as status 503 goes to review', async () => {
  const failingWith = (status: number) => `const client = await db.connect();
    try {
      for (const text of ['BEGIN ISOLATION LEVEL SERIALIZABLE', 'SELECT sales FROM shops', 'UPDATE shops SET sales = sales + 1']) await client.query(text);
      await client.query('COMMIT');
    } catch {
      await client.query('ROLLBACK');
      response.statusCode = ${status};
    }
    client.release();`;
  expect(await compare(failingWith(500))).toMatchObject({
    findings: [{ harm: 'pay gets status 500 instead of 200 after error 40001' }],
    toReview: [],
  });
  expect(await compare(failingWith(503))).toMatchObject({ names: [], toReview: ['error:pay+pay:server-error'] });
});

it('a shared answer is a finding if it is a ticket number, but not if it may be a count or a balance', async () => {
  const adding = (name: string, amount: number) =>
    `await db.query('UPDATE shops SET sales = sales + ${amount}'); return JSON.stringify({ ${name}: await read('shops', 'sales') });`;
  expect((await compare(adding('ticket', 1))).names).toEqual(['answer:pay+pay']);
  for (const handler of [adding('views', 1), adding('ticket', 10)])
    expect(await compare(handler)).toMatchObject({ names: [], toReview: ['answer:pay+pay:newer-answer'] });
});

it('two equal requests that each pay out the whole balance are a finding', async () => {
  const { findings } = await compare(PAY_OUT);
  expect(findings.map(({ name, summary }) => [name, summary])).toEqual([
    ['race:pay+pay:cards', 'one after the other: 1 acknowledged; overlapping: 2, with the same effect on cards'],
  ]);
});

it('two jobs that lose an update are a finding, although postponed jobs could lose it too', async () => {
  expect((await compare(`setTimeout(() => increment('cards', 'points'), 1);`)).names).toEqual(['race:pay+pay:cards']);
});

it('an insert after an update that has matched no row is a check-then-insert', async () => {
  const { findings } = await compare(`if ((await db.query("UPDATE votes SET site = site WHERE site = 1")).rowCount === 0)
    await db.query('INSERT INTO votes (site) VALUES (1)');`);
  expect(findings.map(({ name, cause }) => [name, cause?.kind])).toEqual([['race:pay+pay:votes', 'check-then-insert']]);
});

describe('a guess', () => {
  const handler = `if ((await read('cards', 'state')) !== 'open') return void (response.statusCode = 409); await write('cards', 'state', 'shut');`;
  const name = 'race:pay+pay:cards:same-end-state';

  it('is listed for review, and is a finding with `strict`', async () => {
    expect(await compare(handler)).toMatchObject({ names: [], toReview: [name] });
    expect(await compare(handler, {}, { strict: true })).toMatchObject({ names: [name], toReview: [] });
  });

  it('is settled by `accept`, which then does not accept a lost update in the same place', async () => {
    const accept = { [name]: 'shutting twice is fine' };
    expect(await compare(handler, { accept })).toMatchObject({ names: [], toReview: [] });
    expect((await compare(`await increment('cards', 'points');`, { accept })).names).toEqual(['race:pay+pay:cards']);
  });
});

describe('one cause behind two operations', () => {
  const handler = `if ((await read('days', 'day')) === undefined) await db.query('INSERT INTO days VALUES (1)');
    await db.query('INSERT INTO notes VALUES ($1)', [request.url]);`;
  const operations = { task: post('task'), payout: post('payout') };

  it('is one finding, which each of its names accepts', async () => {
    const { findings } = await compare(handler, { operations });
    expect(findings).toMatchObject([
      { name: 'race:task+task:days', aliases: expect.arrayContaining(['race:payout+payout:days', 'race:payout+task:days']) },
    ]);
    const { names, list } = await compare(handler, { operations, accept: { 'race:payout+task:days': 'known' } });
    expect({ names, unused: list.acceptedNotSeen }).toEqual({ names: [], unused: [] });
  });

  it('is one finding if each operation goes on to write the new row in its own way', async () => {
    const inTransaction = `const client = await db.connect();
      await client.query('BEGIN');
      if ((await client.query('SELECT day FROM days')).rowCount === 0) await client.query('INSERT INTO days VALUES (1)');
      await client.query(request.url === '/task' ? 'UPDATE days SET day = day' : 'UPDATE days SET day = abs(day)');
      await client.query('COMMIT');
      client.release();`;
    expect((await compare(inTransaction, { operations })).names).toEqual(['race:task+task:days']);
  });

  it('is repeated by `only` under each of its names', async () => {
    expect((await compare(handler, { operations }, { only: 'race:payout+task:days' })).names).toEqual(['race:payout+task:days']);
  });
});

describe('two causes in one pair', () => {
  it('are two findings, also if one window lies within the other', async () => {
    const handler = `const points = await read('cards', 'points'); await increment('shops', 'sales'); await write('cards', 'points', points + 1);`;
    expect((await compare(handler)).names).toEqual(['race:pay+pay:cards:points:read', 'race:pay+pay:shops:sales:read']);
  });

  it('in one table get names that a fix ends, and the former name accepts both', async () => {
    const both = `await increment('cards', 'points'); await increment('cards', 'prepaid');`;
    expect((await compare(both)).names).toEqual(['race:pay+pay:cards:points', 'race:pay+pay:cards:prepaid']);
    expect((await compare(both, { accept: { 'race:pay+pay:cards': 'known' } })).names).toEqual([]);
    const halfFixed = `await db.query('UPDATE cards SET points = points + 1'); await increment('cards', 'prepaid');`;
    expect(await compare(halfFixed, {}, { only: 'race:pay+pay:cards:points' })).toMatchObject({
      gone: { name: 'race:pay+pay:cards:points' },
      findings: [{ isOtherRace: true, aliases: expect.arrayContaining(['race:pay+pay:cards:prepaid']) }],
    });
  });
});

describe('the same statements on two lines', () => {
  const bump = (id: number) => `{ const { rows } = await db.query('SELECT points FROM cards WHERE id = $1', [1]); /* card ${id} */
    await db.query('UPDATE cards SET points = $1 WHERE id = $2', [rows[0].points + ${id}, 1]); }`;
  const atomic = `await db.query('UPDATE cards SET points = points + 1 WHERE id = 1');`;

  it('are two findings, and each name keeps its line after the other is fixed', async () => {
    const { names } = await compare(`${bump(1)}\n${bump(2)}`);
    expect(names).toHaveLength(2);
    const [first = '', second = ''] = names;
    const halfFixed = `${atomic}\n\n\n${bump(2)}`;
    expect((await compare(halfFixed, {}, { only: second })).asked).toEqual({ name: second, isFound: true });
    expect((await compare(halfFixed, { accept: { [second]: 'known' } }, { only: first })).gone?.name).toBe(first);
    // Without `accept`, the remaining race could be the first race with a changed line.
    expect((await compare(halfFixed, {}, { only: first })).gaps).toEqual([expect.stringContaining('same harm with a similar read')]);
  });
});

it('a finding is not reported as gone if only the filter of its read has changed', async () => {
  const handler = `if ((await db.query("SELECT 1 FROM sites WHERE name = 'a'")).rowCount === 0)
    await db.query("INSERT INTO sites (name) VALUES ('a')");`;
  const { gone, gaps } = await compare(handler, {}, { only: 'race:pay+pay:sites:rows:read-by-slug' });
  expect([gone, gaps]).toEqual([undefined, [expect.stringContaining('same harm with a similar read')]]);
});

describe('a refactoring that fixes nothing', () => {
  const [points, prepaid] = ['race:pay+pay:cards:points', 'race:pay+pay:cards:prepaid'];

  it.each([
    [points, prepaid],
    [prepaid, points],
  ])('does not end %s by merging its read with that of the accepted %s', async (only, accepted) => {
    const handler = `const [card] = (await db.query('SELECT points, prepaid FROM cards')).rows;
      await write('cards', 'points', card.points + 1); await write('cards', 'prepaid', card.prepaid + 1);`;
    const { gone, gaps, names } = await compare(handler, { accept: { [accepted]: 'known' } }, { only });
    expect([gone, gaps.length + names.length]).toEqual([undefined, 1]);
  });

  it('does not end an overdraft by turning it into a double spend', async () => {
    const { gone, gaps } = await compare(PAY_OUT, {}, { only: prepaid });
    expect([gone, gaps]).toEqual([undefined, [expect.stringContaining('add --accept race:pay+pay:cards:rows')]]);
  });
});

it('an accepted counter does not cover an overdraft in the same row', async () => {
  const handler = `await increment('cards', 'points');
    if ((await read('cards', 'prepaid')) < 40) return void (response.statusCode = 402);
    await db.query('UPDATE cards SET prepaid = prepaid - 40');`;
  const { names } = await compare(handler, { accept: { 'race:pay+pay:cards:points': 'known' } });
  expect(names).toEqual(['race:pay+pay:cards:prepaid']);
});

describe('an orphan that both a check and a deletion can cause', () => {
  const handler = `if (request.url === '/add') {
      if ((await db.query('SELECT id FROM bins WHERE id = 1')).rowCount > 0)
        await db.query('INSERT INTO votes VALUES (1)');
    } else {
      await db.query('DELETE FROM votes WHERE site = 1');
      await db.query('DELETE FROM bins WHERE id = 1');
    }`;
  const operations = { add: post('add'), remove: post('remove') };

  const [ofCheck, ofDeletion] = ['race:add+remove:votes:rows:read-bins-by-id', 'race:add+remove:votes:rows:write-by-site'];

  it('remains a finding of the check if only the deletion is accepted', async () => {
    const { list } = await compare(handler, { operations, accept: { [ofDeletion]: 'known' } });
    expect(list.sorted).toMatchObject([{ aliases: expect.arrayContaining([ofCheck]) }]);
  });

  it('is not reported as gone if `only` names the deletion with an outdated hash and the check is accepted', async () => {
    const { gone, gaps } = await compare(handler, { operations, accept: { [ofCheck]: 'known' } }, { only: `${ofDeletion}:0000` });
    expect([gone, gaps]).toEqual([undefined, [expect.stringContaining('same harm with a similar read')]]);
  });
});

it('a quick search finds a race in the children of a row that the request gets or creates', async () => {
  const handler = `let [site] = (await db.query("SELECT id FROM sites WHERE name = 'a'")).rows;
    site ??= (await db.query("INSERT INTO sites (name) VALUES ('a') RETURNING id")).rows[0];
    if ((await db.query('SELECT 1 FROM votes WHERE site = $1', [site.id])).rowCount === 0)
      await db.query('INSERT INTO votes VALUES ($1)', [site.id]);`;
  const { findings } = await compare(handler, {}, { quick: true });
  expect(findings.map(({ cause }) => cause?.statements[0]?.table).sort()).toEqual(['sites', 'votes']);
});

it('a read that is still stale is not gone if another read is blamed for its harm', async () => {
  const handler = `const [sales, points] = [await read('shops', 'sales'), await read('cards', 'points')];
    await write('cards', 'points', points + 1); await db.query('UPDATE shops SET sales = sales + 1');`;
  const { gone, gaps } = await compare(handler, {}, { only: 'race:pay+pay:cards:points:read-shops' });
  expect([gone, gaps]).toEqual([undefined, [expect.stringContaining('same harm with a similar read')]]);
});

describe('a deadlock', () => {
  const operations = { up: post('cards,shops'), down: post('shops,cards') };
  const work = `lockInOrder(request.url.slice(1).split(','))`;

  it('is a finding in a job whose failure changes no row', async () => {
    const handler = `setTimeout(() => ${work}.catch(() => db.query("INSERT INTO notes VALUES ('done')")), 1);`;
    const { findings } = await compare(handler, { operations });
    expect(findings).toMatchObject([
      { name: 'error:down+up', summary: expect.stringMatching(/a deadlock ends UPDATE .* in background work/) },
    ]);
  });

  it('is found behind many other steps in a program with many operations', async () => {
    const readers = Object.fromEntries([1, 2, 3, 4, 5, 6, 7].map((n) => [`read${n}`, ({ url }: OperationContext) => fetch(url)]));
    const handler = `if (request.method === 'GET') return String(await read('days', 'day'));
      for (const table of ['bins', 'carts', 'bins', 'carts']) await write(table, 'id', 1);
      await ${work};`;
    expect((await compare(handler, { operations: { ...operations, ...readers } })).names).toEqual(['error:down+up']);
  });

  it('is a finding if the service turns it into a refusal', async () => {
    expect((await compare(`await ${work}.catch(() => void (response.statusCode = 409));`, { operations })).names).toEqual([
      'error:down+up',
    ]);
  });

  it('on other tables is not accepted with it', async () => {
    const more = {
      operations: { up: post('cards,shops/bins,carts'), down: post('shops,cards'), back: post('carts,bins') },
      accept: { 'error:down+up': 'rare' },
    };
    const { names } = await compare(`for (const tables of request.url.slice(1).split('/')) await lockInOrder(tables.split(','));`, more);
    expect(names).toEqual(['race:back+up:notes']);
  });

  it('is listed for review if the service retries', async () => {
    const { names, toReview } = await compare(`while (await ${work}.catch(() => true));`, { operations });
    expect({ names, toReview }).toEqual({ names: [], toReview: ['error:down+up:deadlock-retried'] });
  });
});

it('a choice that behaves differently meets its like, and the untried choices are listed', async () => {
  const handler = `if (request.url === '/limited') await increment('shops', 'sales'); else await db.query("INSERT INTO notes VALUES ('sold')");`;
  const pay = (context: OperationContext) => post(context.random.pick(['a', 'b', 'c', 'limited', 'd']))(context);
  expect(await compare(handler, { operations: { pay } })).toMatchObject({
    names: ['race:pay+pay:shops'],
    notTested: ['in the comparison, the races of 2 of the 5 choices of `random.pick` in pay'],
  });
});

describe('a comparison without any effect', () => {
  const operations = { config: ({ url }: OperationContext) => fetch(url), create: post('') };
  const refusing = `if (request.method === 'POST') response.statusCode = 401; return String(await read('cards', 'points'));`;

  it('is no pass, and says what to mend', async () => {
    const { gaps } = await compare(refusing, { operations });
    expect(gaps).toEqual([expect.stringMatching(/^no operation had an effect .*: mend create, which never succeeded .*HTTP_401/)]);
  });

  it('is no gap beside a `check`, or if later answers show an effect', async () => {
    expect((await compare(refusing, { operations, compare: true, check: () => true })).gaps).toEqual([]);
    expect((await compare('return String(globalThis.n = (globalThis.n ?? 0) + 1);')).gaps).toEqual([]);
    expect((await compare('return String(Date.now() + Math.random());')).gaps).toHaveLength(1);
  });
});

describe('a request with several tables', () => {
  it('has one cause if one SELECT decides on the rows of both', async () => {
    const handler = `if ((await db.query('SELECT 1 FROM days JOIN notes ON true')).rowCount > 0) return;
      await db.query('INSERT INTO days VALUES (1)'); await db.query("INSERT INTO notes VALUES ('a')");`;
    expect((await compare(handler)).names).toHaveLength(1);
  });

  it('gives two findings if two operations race with different reads of the request', async () => {
    const handler = `if (request.url === '/close') { await db.query("UPDATE cards SET state = 'shut'"); await db.query('DELETE FROM notes'); return void (await db.query('UPDATE shops SET id = 1')); }
      const [sales, state] = [await read('shops', 'sales'), await read('cards', 'state')];
      if (state === 'open') await db.query("INSERT INTO notes VALUES ('paid')");
      await db.query('UPDATE cards SET id = 1');
      await write('shops', 'sales', sales + 1);`;
    const { names } = await compare(handler, { operations: { pay: post('pay'), close: post('close') } });
    expect(names).toEqual(['race:close+pay:notes', 'race:pay+pay:shops']);
  });
});

it('a timer that writes another row of the column hides no lost update', async () => {
  const timer = `await db.query('INSERT INTO shops VALUES (2, 0)');
    setInterval(() => db.query('UPDATE shops SET sales = sales + 1 WHERE id = 2'), 1000);`;
  const handler = `await db.query('UPDATE shops SET sales = $1 WHERE id = 1', [(await read('shops WHERE id = 1', 'sales')) + 1]);`;
  const services = { api: { entry: writeService(CLIENT + timer + serving(handler)) } };
  expect((await compare('', { services }, { keepGoing: false })).names).toEqual(['race:pay+pay:shops']);
});
