/** Cases of the serial comparison that need Redis or PostgreSQL, or a whole search. */
import { writeFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import type { OperationContext } from '../../../definition/index.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import { searchProgram } from '../search.ts';
import { searchedProgram } from '../searched-program.ts';

afterAll(createFolder());

const CLIENTS = `
  const redis = new (await import(${JSON.stringify(import.meta.resolve('ioredis'))})).default(process.env.REDIS_URL).on('error', () => {});
  const db = new (await import(${JSON.stringify(import.meta.resolve('pg'))})).default.Pool({ connectionString: process.env.DATABASE_URL });`;
const post =
  (path: string) =>
  ({ url }: OperationContext) =>
    fetch(url + path, { method: 'POST' });

async function findingsOf(source: string, operations: object, accept = {}): Promise<readonly string[]> {
  writeFileSync(
    new URL('schema.sql', folder),
    'CREATE TABLE users (id serial); CREATE TABLE codes (code text PRIMARY KEY); CREATE SEQUENCE numbers',
  );
  const definition = {
    services: { api: { entry: writeService(CLIENTS + source) } },
    databases: ['postgres', 'redis'],
    setup: './schema.sql',
    hosts: { 'https://mail.example': () => new Response() },
    faults: [],
    operations,
    accept,
  };
  const { findings } = await searchProgram(searchedProgram(definition, 'test', folder), { firstSeed: 1, seeds: 1 });
  return findings.map(({ name }) => name);
}

it('a job that is queued before the commit overtakes its request, also on a shared connection', async () => {
  const worker = `setInterval(async () => {
    const id = await redis.rpop('jobs');
    if (id !== null && (await db.query('SELECT 1 FROM users WHERE id = $1', [id])).rowCount > 0) await fetch('https://mail.example', { method: 'POST' });
  }, 700);`;
  const signUp = `const client = await db.connect();
    await client.query('BEGIN');
    await redis.lpush('jobs', (await client.query('INSERT INTO users DEFAULT VALUES RETURNING id')).rows[0].id);
    await client.query('COMMIT');
    client.release();`;
  expect(await findingsOf(worker + serving(signUp), { signUp: post('/') })).toEqual(['race:signUp+signUp:mail.example']);
});

it('an accepted race on one field of a hash does not cover a race on another field', async () => {
  const handler = `if (Number(await redis.hget('room', 'seats')) >= 2) return void (response.statusCode = 409);
    await redis.hincrby('room', 'seats', 1);
    await redis.hset('room', 'revenue', Number(await redis.hget('room', 'revenue')) + 25);`;
  const [service, operations] = [serving(handler), { join: post('/') }];
  const [ofRevenue = ''] = await findingsOf(service, operations);
  expect([ofRevenue, await findingsOf(service, operations, { [ofRevenue]: 'known' })]).toEqual([
    expect.stringContaining('race:join+join:room:revenue'),
    [expect.stringContaining('race:join+join:room:seats')],
  ]);
});

it('a single-use code that gives two signed tokens is no harmless repetition', async () => {
  const handler = `if (request.url === '/issue') return redis.set('code', 1);
    if ((await redis.get('code')) === null) return void (response.statusCode = 400);
    await redis.del('code');
    return JSON.stringify({ t: btoa('signed at ' + Math.floor(Date.now() / 1000)) });`;
  expect(await findingsOf(serving(handler), { issue: post('/issue'), redeem: post('/redeem') })).toContain(
    'race:redeem+redeem:code:rows:other',
  );
});

it('a service that cuts ids off still shows its lost update', async () => {
  const handler = `const count = Number(await redis.get('count'));
    await db.query("INSERT INTO codes VALUES (lpad(nextval('numbers')::text, 5, '0'))");
    await redis.set('count', count + 1);`;
  expect(await findingsOf(serving(handler), { add: post('/') })).toEqual(['race:add+add:count']);
});

it('a first seed in which wrong passwords lock the account does not end the search', async () => {
  const handler = `const failures = Number(await redis.get('failures'));
    if (failures > 0 && request.url === '/good') return void (response.statusCode = 423);
    if (request.url === '/good') return;
    await redis.set('failures', failures + 1);
    response.statusCode = 401;`;
  const good = async (context: OperationContext) => {
    await new Promise((resolve) => setTimeout(resolve, 5));
    return post('/good')(context);
  };
  expect(await findingsOf(serving(handler), { good, bad: post('/bad') })).toContain('race:bad+bad:failures');
});
