/** `atLeastOnce` with each kind of client, and on handlers in the styles that senders of webhooks document. */
import { writeFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { Readable } from 'node:stream';
import { afterAll, describe, expect, it } from 'vitest';
import type { CheckContext, OperationContext } from '../../../definition/index.ts';
import { createClient } from '../../../experiments/index.ts';
import { settingsOf } from '../../run/settings.ts';
import { runWithRedeliveries } from '../../testing/redelivery.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import { compareAgain, compareWithSerialRuns } from '../comparison/compare.ts';
import { explainFindings } from '../findings/explain-findings.ts';
import { searchProgram } from '../search.ts';
import { searchedProgram } from '../searched-program.ts';

afterAll(createFolder());

type Operation = (context: OperationContext) => unknown;

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function* slowPieces(): AsyncGenerator<Buffer> {
  yield Buffer.from('{"id":"evt_1",');
  await sleep(50);
  yield Buffer.from('"account":1}');
}

const overHttp =
  (headers: { readonly [name: string]: string }): Operation =>
  ({ url }) =>
    new Promise((resolve, reject) => {
      const request = httpRequest(url, { method: 'POST', headers }, (response) => response.resume().on('end', () => resolve(response)));
      const sendBody = (): unknown => Readable.from(slowPieces()).pipe(request);
      request.on('error', reject).on('continue', sendBody);
      if (headers.expect === undefined) sendBody();
    });

const CLIENTS: readonly (readonly [string, Operation])[] = [
  ['createClient', ({ url }) => createClient({ headers: { authorization: 'x' } }).post(url, { id: 'evt_1', account: 1 })],
  ['fetch with a stream', ({ url }) => fetch(url, { method: 'POST', body: slowPieces(), duplex: 'half' })],
  ['node:http with a stream', overHttp({})],
  ['node:http that expects 100 Continue', overHttp({ expect: '100-continue' })],
];

const SCHEMA = `
  CREATE TABLE accounts (id int PRIMARY KEY, credits int DEFAULT 0, plan text, sequence int DEFAULT 0, payment_attempts int DEFAULT 0, updated_at timestamptz);
  INSERT INTO accounts (id) SELECT generate_series(1, 99);
  CREATE TABLE stripe_events (id text PRIMARY KEY, attempts int DEFAULT 1);
  CREATE TABLE deliveries (id serial, guid text, at timestamptz DEFAULT now());
  CREATE TABLE calls (id serial, payload jsonb, received_at timestamptz DEFAULT now());
  CREATE TABLE orders (id serial, reference text UNIQUE, updated_at timestamptz);
  CREATE TABLE credit_log (id serial, event_id text, amount int);
  CREATE TABLE history (reference text);`;
const CLAIM = "(await sql('INSERT INTO stripe_events VALUES ($1) ON CONFLICT DO NOTHING', id)).rowCount === 1";
const CREDIT = "await sql('UPDATE accounts SET credits = credits + 10, updated_at = now() WHERE id = $1', account);";
const CREDIT_ONCE = `if (${CLAIM}) ${CREDIT}`;
const SET_PLAN = "await sql('UPDATE accounts SET plan = $2, updated_at = now() WHERE id = $1', account, plan);";
const refund = (headers: string): string => `await fetch('https://payments.example/refunds', { method: 'POST', headers: ${headers} });`;

function webhook({ url, id, round, random }: OperationContext): Promise<Response> {
  const event = { id: `evt_${id}`, account: round, plan: random.pick(['free', 'pro']), sequence: id };
  return fetch(url, { method: 'POST', body: JSON.stringify(event) });
}

function programOf(handler: string, more: object = {}) {
  const entry = writeService(`
    const { default: pg } = await import(${JSON.stringify(import.meta.resolve('pg'))});
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
    const sql = (text, ...values) => pool.query(text, values);
    const seen = new Set();
    ${serving(`
      const event = await (await import('node:stream/consumers')).json(request);
      const { id, account, plan, sequence } = event;
      ${handler}`)}`);
  const setup = new URL('schema.sql', folder);
  writeFileSync(setup, SCHEMA);
  const definition = {
    services: { api: { entry, nodes: 2 } },
    databases: ['postgres'],
    setup,
    hosts: { 'https://payments.example': () => Response.json({ plan: 'pro' }) },
    operations: { webhook },
    atLeastOnce: ['webhook'],
    faults: [],
    check: () => true,
    ...more,
  };
  return searchedProgram(definition, 'test', folder);
}

const compare = (handler: string, more?: object) =>
  compareWithSerialRuns(programOf(handler, more), { nodes: 2, faults: [], keepGoing: true });

async function namesOf(handler: string, more?: object): Promise<readonly string[]> {
  const { findings, gaps } = await compare(handler, more);
  return [...findings.map(({ name }) => name), ...gaps];
}

describe.each(CLIENTS)('a request of %s', { timeout: 120_000 }, (_, call) => {
  it('is repeated with the same bytes at each moment of a seed', async () => {
    const moments = ['together', 'after-response', 'after-operation', 'at-end'] as const;
    const { received, violation } = await runWithRedeliveries(
      call,
      moments.map((when) => ({ request: 0, when, instance: 1 })),
    );
    expect(violation).toBeNull();
    expect(received.map(({ whole }) => whole)).toEqual(Array(5).fill(received[0]?.whole));
  });

  it('is repeated in the comparison', async () => {
    expect(await namesOf(CREDIT, { operations: { webhook: call } })).toEqual(['redelivery:webhook:accounts']);
    expect(await namesOf(CREDIT_ONCE, { operations: { webhook: call } })).toEqual([]);
  });
});

describe('in a seed', { timeout: 120_000 }, () => {
  const post: Operation = ({ url }) => fetch(url, { method: 'POST' });

  it.each([
    ['409', 'response.statusCode = 409;'],
    ['"duplicate"', "return 'duplicate';"],
  ])('an operation whose request is overtaken by its repetition does not get the answer %s', async (_, answerDuplicate) => {
    const handle = `
      const isOriginal = (globalThis.count = (globalThis.count ?? 0) + 1) === 1;
      await new Promise((resolve) => setTimeout(resolve, isOriginal ? 100 : 200));
      if (!isOriginal) return 'handled';
      ${answerDuplicate}`;
    const { answers } = await runWithRedeliveries(post, [{ request: 0, when: 'together', instance: 0 }], { handle });
    expect(answers).toEqual(['handled']);
  });

  it.each([
    [409, 1],
    [503, 2],
  ])('a request that got status %i arrives %i times', async (status, count) => {
    const handle = `response.statusCode = ${status};`;
    const { received } = await runWithRedeliveries(post, [{ request: 0, when: 'at-end', instance: 0 }], { handle });
    expect(received).toHaveLength(count);
  });

  it('`check` sees a repetition, which stays alone when the run is shrunk, and is marked in the report', async () => {
    const check = async ({ sql, history }: CheckContext) =>
      Number((await sql('SELECT sum(credits) FROM accounts'))[0]?.sum) === 10 * history.length;
    const program = programOf(CREDIT, { check, compare: false });
    const { findings, comparison } = await searchProgram(program, { firstSeed: 1, seeds: 4 });
    expect(comparison).toBeUndefined();
    expect(findings).toHaveLength(1);
    for await (const { small, run } of explainFindings(program, findings, { limitMs: 1e9, nowMs: () => 0 })) {
      expect(settingsOf(small.replay.plan).redeliveries).toHaveLength(1);
      expect(run?.explanation?.headline).toMatch(/^The redelivery: [AB] is [AB] delivered again\./);
    }
    const { verdict, result } = await searchProgram(programOf(CREDIT_ONCE, { check, compare: false }), { firstSeed: 1, seeds: 4 });
    expect(verdict).toBe('pass');
    expect(result.coverage.get('requests delivered again')).toBeGreaterThan(4);
  });
});

describe('the comparison', { timeout: 120_000 }, () => {
  it.each([
    ['claims the id of the event, and refuses a duplicate', `if (!(${CLAIM})) return void (response.statusCode = 409); ${CREDIT}`],
    [
      'counts the attempts',
      `const { rows } = await sql('INSERT INTO stripe_events VALUES ($1) ON CONFLICT (id) DO UPDATE SET attempts = stripe_events.attempts + 1 RETURNING *', id);
       if (rows[0].attempts === 1) ${CREDIT}`,
    ],
    ['logs each delivery', `await sql('INSERT INTO deliveries (guid) VALUES ($1)', id); ${CREDIT_ONCE}`],
    ['keeps each payload', `await sql('INSERT INTO calls (payload) VALUES ($1)', event); ${CREDIT_ONCE}`],
    [
      'upserts, and uses up ids',
      "await sql('INSERT INTO orders (reference) VALUES ($1) ON CONFLICT (reference) DO UPDATE SET updated_at = now()', id);",
    ],
    [
      'discards older events',
      "await sql('UPDATE accounts SET plan = $2, sequence = $3 WHERE id = $1 AND sequence <= $3', account, plan, sequence);",
    ],
    ['asks the provider', `{ const { plan } = await (await fetch('https://payments.example/subscription')).json(); ${SET_PLAN} }`],
    ['sends an idempotency key', refund("{ 'idempotency-key': id }")],
    [
      'fails only while the original is in flight',
      "if ((await sql('SELECT FROM orders WHERE reference = $1', id)).rowCount === 0) await sql('INSERT INTO orders (reference) VALUES ($1)', id);",
    ],
  ])('passes a handler that %s', async (_, handler) => {
    expect(await namesOf(handler)).toEqual([]);
  });

  it.each([
    [
      'looks the event up first',
      `if ((await sql('SELECT FROM stripe_events WHERE id = $1', id)).rowCount > 0) return; ${CREDIT} ${CLAIM};`,
      'accounts',
    ],
    ['remembers events in memory', `if (seen.has(id)) return; seen.add(id); ${CREDIT}`, 'accounts'],
    ['overwrites a later operation', SET_PLAN, 'accounts'],
    [
      'counts failed payments',
      "await sql('UPDATE accounts SET payment_attempts = payment_attempts + 1 WHERE id = $1', account);",
      'accounts',
    ],
    ['appends to a ledger', `${CREDIT_ONCE} await sql('INSERT INTO credit_log (event_id, amount) VALUES ($1, 10)', id);`, 'credit_log'],
    ['makes up its idempotency key', refund("{ 'idempotency-key': crypto.randomUUID() }"), 'payments.example'],
    ['fails on each duplicate', "await sql('INSERT INTO orders (reference) VALUES ($1)', id);", 'status-500'],
  ])('finds a handler that %s', async (_, handler, place) => {
    expect(await namesOf(handler)).toEqual([`redelivery:webhook:${place}`]);
  });

  it('finds a second mail', async () => {
    const sendMail = `
      const { default: nodemailer } = await import(${JSON.stringify(import.meta.resolve('nodemailer'))});
      await nodemailer.createTransport({ host: 'localhost', port: 1025 }).sendMail({ from: 'a@shop.example', to: 'b@shop.example', text: id });`;
    expect(await namesOf(CREDIT_ONCE + sendMail)).toEqual(['redelivery:webhook:mail']);
  });

  it('leaves out what is ignored, and looks behind what is accepted', async () => {
    const record = "await sql('INSERT INTO history VALUES ($1)', id);";
    expect(await namesOf(record + CREDIT_ONCE, { ignore: ['history'] })).toEqual([]);
    expect(await namesOf(record + CREDIT, { accept: { 'redelivery:webhook:history': 'a log' } })).toContain('redelivery:webhook:accounts');
  });

  it('repeats a saved finding until the handler is fixed', async () => {
    const saved = JSON.parse(JSON.stringify((await compare(CREDIT)).findings[0]?.failure.plan));
    expect((await compareAgain(programOf(CREDIT), saved)).findings.map(({ name }) => name)).toEqual(['redelivery:webhook:accounts']);
    expect((await compareAgain(programOf(CREDIT_ONCE), saved)).findings).toEqual([]);
  });
});

it.each([{}, { compare: false }])('an operation without an HTTP request is no pass, with %j', { timeout: 120_000 }, async (more) => {
  const enqueue = ({ sql }: OperationContext) => sql("INSERT INTO history VALUES ('job')");
  const program = programOf(CREDIT_ONCE, { operations: { webhook, enqueue }, atLeastOnce: ['enqueue'], ...more });
  expect(await searchProgram(program, { firstSeed: 1, seeds: 10 })).toMatchObject({
    verdict: 'unknown',
    reason: '`atLeastOnce` was not tested for enqueue, which sent no HTTP request to a service that could be repeated',
  });
});
