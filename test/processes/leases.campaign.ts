/** Stalls and periodic work on PostgreSQL, and what skipped time must not break. */
import { describe, expect, it } from 'vitest';
import { LOST_UPDATE, STOCK, service } from './projects.ts';
import { BANK, cannotSkip, searchWithSkipping, verdictOf } from './skipped-services.ts';

const JOBS = `${STOCK} CREATE TABLE jobs (id serial PRIMARY KEY, is_done boolean DEFAULT false, until timestamptz, attempts int DEFAULT 0);
CREATE TABLE pages (job int); CREATE TABLE leader (name text, until timestamptz); INSERT INTO leader VALUES ('', now());`;
const ENQUEUE = service("await sql('INSERT INTO jobs DEFAULT VALUES');") + BANK;
const NEXT_JOB = 'SELECT id FROM jobs WHERE NOT is_done AND (until > now()) IS NOT TRUE ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED';
const worker = (lease: string, work: string, pollMs = 10_000) => `${ENQUEUE} (async () => { for (;;) {
  const [job] = await sql("UPDATE jobs SET until = now() + '${lease}', attempts = attempts + 1 WHERE id = (${NEXT_JOB}) RETURNING *");
  if (job) { ${work} } else await sleep(${pollMs}); } })();`;
const FINISH = "await sql('UPDATE jobs SET is_done = true WHERE id = $1', [job.id]); await sql('INSERT INTO pages VALUES ($1)', [job.id]);";
const FENCED = `const won = await sql('UPDATE jobs SET is_done = true WHERE id = $1 AND attempts = $2 RETURNING id', [job.id, job.attempts]);
  if (won.length > 0) await sql('INSERT INTO pages VALUES ($1)', [job.id]);`;
const RENEWED = `const timer = setInterval(() => sql("UPDATE jobs SET until = now() + '3 s' WHERE id = $1", [job.id]), 1000);
  await bank('render'); ${FINISH} clearInterval(timer);`;
const ON_EACH_INSTANCE = { only: 'periodic', interruptions: ['periodic'] };
const filesOf = (server: string, schema = JOBS) => ({ 'server.cjs': server, 'schema.sql': schema });

describe.skipIf(cannotSkip)('with skipped time', { timeout: 400_000 }, () => {
  it.each([
    ['a lease of half an hour expires', worker('30 min', FINISH), ['retry:buy:pages (expired lease)']],
    ['a fenced write passes', worker('20 s', `await bank('render'); ${FENCED}`), []],
    ['a short lease that is renewed passes', worker('3 s', RENEWED, 500), []],
  ])('%s', async (_, server, expected) => {
    const result = await searchWithSkipping(filesOf(server), {}, { interruptions: ['stall'] });
    expect(verdictOf(result)).toEqual(expected);
    expect(result.places?.filter(({ kind }) => kind === 'stall').map(({ state }) => state)).toEqual([
      expected.length > 0 ? 'race' : 'tried',
    ]);
  });

  it('time skipped in earlier experiments does not expire an offer in the starting state', async () => {
    const schema = `${JOBS} CREATE TABLE offers AS SELECT now() + '30 min' AS ends;`;
    const server = worker('40 min', FINISH).replace(
      'INSERT INTO jobs DEFAULT VALUES',
      'INSERT INTO jobs (attempts) SELECT 0 FROM offers WHERE ends > now()',
    );
    expect(verdictOf(await searchWithSkipping(filesOf(server, schema), {}, { interruptions: ['stall'] }))).toEqual([
      'retry:buy:pages (expired lease)',
    ]);
  });

  const loginFor = (minutes: number) => ({
    prepare({ state }: { readonly state: { token?: string } }) {
      const encode = (claims: object) => Buffer.from(JSON.stringify(claims)).toString('base64url');
      state.token = `${encode({ alg: 'HS256' })}.${encode({ exp: Math.floor(Date.now() / 1000) + 60 * minutes })}.signature`;
    },
  });

  it('the job of a killed worker is not reported as lost if it is delivered again after an hour', async () => {
    const finish = "await sql('WITH done AS (UPDATE jobs SET is_done = true RETURNING id) INSERT INTO pages SELECT id FROM done');";
    const result = await searchWithSkipping(filesOf(worker('1 hour', finish)), loginFor(15), {
      interruptions: ['kill'],
      only: 'retry:buy',
    });
    expect(verdictOf(result)).toEqual([]);
  });

  it('the job of a killed worker is not reported as lost if a periodic sweeper changes unrelated rows during the wait', async () => {
    const finish = "await sql('WITH done AS (UPDATE jobs SET is_done = true RETURNING id) INSERT INTO pages SELECT id FROM done');";
    const server = `${worker('5 min', finish)} setInterval(() => sql('UPDATE stock SET amount = 0 WHERE amount > 0'), 300_000);`;
    const result = await searchWithSkipping(filesOf(server), {}, { interruptions: ['kill'], only: 'retry:buy' });
    expect(verdictOf(result)).toEqual([]);
  });

  it.each([
    ['is reported if the client sends it again', 'await increment().catch(increment);', ['retry:buy:sales (retry after timeout)']],
    ['passes if the request fails instead', 'await increment();', []],
  ])('a Redis command that times out %s', async (_, body, expected) => {
    const server = `const increment = () => new Promise((resolve, reject) => {
      const { port, hostname } = new URL(process.env.REDIS_URL);
      const socket = require('node:net').connect(port, hostname).on('error', reject);
      socket.once('data', () => { socket.destroy(); resolve(); }).setTimeout(3000, () => socket.destroy(new Error('timeout')));
      socket.write('*2\\r\\n$4\\r\\nINCR\\r\\n$5\\r\\nsales\\r\\n'); }); ${service(body)}`;
    const definition = { databases: ['postgres', 'redis'] };
    const result = await searchWithSkipping(filesOf(server), definition, { interruptions: ['timeout'], only: 'retry:buy' });
    expect(verdictOf(result)).toEqual(expected);
  });

  const lockedFor = (lease: string) =>
    service(`const won = await sql("UPDATE leader SET until = now() + '${lease}' WHERE name = '' AND until <= now() RETURNING 1");
      if (won.length > 0) { await bank('charges'); await sql("UPDATE leader SET name = 'paid'"); }`) + BANK;

  it.each([
    ['a lock of 10 min', lockedFor('10 min'), ['race:buy+buy:bank.example (expired lock)'], 'race'],
    ['the 30 min lease of a job', worker('30 min', FINISH), ['retry:buy:pages (expired lease)'], 'race'],
    ['a lock of 15 min', lockedFor('15 min'), [], 'not-reached'],
  ])('with a login of 15 min, the stall for %s is judged or listed as not reached', async (_, server, expected, state) => {
    const result = await searchWithSkipping(filesOf(server), loginFor(15), { interruptions: ['stall', 'stalled-overlap'] });
    expect(verdictOf(result)).toEqual(expected);
    expect(result.places?.filter(({ kind }) => kind === 'stall').map((place) => place.state)).toEqual([state]);
  });

  it('a race in a job is found although the poller remembers a date that has been set back', async () => {
    const server = `${ENQUEUE} let dueMs = 0; setInterval(async () => { if (Date.now() < dueMs) return; dueMs = Date.now() + 500;
      for (const job of await sql('DELETE FROM jobs WHERE id = (SELECT min(id) FROM jobs) RETURNING id')) { ${LOST_UPDATE} } }, 100);`;
    const { findings } = await searchWithSkipping(filesOf(server), {}, { interruptions: [], keepGoing: false });
    expect(findings.map(({ name }) => name)).toEqual([expect.stringMatching(/^race:buy\+buy:stock/)]);
  });

  it('a race is found although the service refuses to work after its date has been set back', async () => {
    const server = `let latestMs = 0; ${service(`if (Date.now() < latestMs) throw new Error('clock moved backwards'); latestMs = Date.now(); ${LOST_UPDATE}`)}`;
    expect(verdictOf(await searchWithSkipping(filesOf(server), {}, { interruptions: [] }))).toEqual(['race:buy+buy:stock (lost update)']);
  });

  const hourly = (guard: string) => `${ENQUEUE} const name = String(Math.random()); let isLeader = false;
    const elect = async () => { isLeader = (await sql("UPDATE leader SET name = $1, until = now() + '30 s' WHERE name = $1 OR until < now() RETURNING 1", [name])).length > 0; };
    setInterval(elect, 10_000); setInterval(() => ${guard} && sql('INSERT INTO pages SELECT count(*) FROM jobs'), 3_600_000);`;

  it('an hourly job is reported if every instance runs it, but not if only a leader with a short lease does', async () => {
    const buggy = await searchWithSkipping(filesOf(hourly('true')), {}, { only: 'periodic' });
    expect(buggy.findings.map((each) => [each.name.replace(/:[^:]+:/, ':'), 'isOtherRace' in each])).toEqual([['periodic:pages', false]]);
    const only = buggy.findings[0]?.name;
    const fixed = await searchWithSkipping(filesOf(hourly('isLeader')), {}, { only });
    expect([verdictOf(fixed), fixed.gone?.name]).toEqual([[], only]);
  });

  it('an hourly job is reported if its only guard is a lock that is released after each run', async () => {
    const server = `${ENQUEUE} setInterval(async () => { const client = await pool.connect();
      if ((await client.query('SELECT pg_try_advisory_lock(1) AS won')).rows[0].won) await bank('bills');
      await client.query('SELECT pg_advisory_unlock_all()'); client.release(); }, 3_600_000);`;
    const { findings } = await searchWithSkipping(filesOf(server), {}, ON_EACH_INSTANCE);
    expect(findings.map(({ name }) => name.replace(/:[^:]+:/, ':'))).toEqual(['periodic:bank.example']);
  });

  it('a daily job is reported if its scheduler wakes each minute to check the time of day', async () => {
    const server = `${ENQUEUE} (async () => { for (;;) { const nextMs = (Math.floor(Date.now() / 60_000) + 1) * 60_000;
      await sleep(nextMs + 5 - Date.now()); if (new Date(nextMs).toISOString().includes('T02:17')) await bank('bills'); } })();`;
    const { findings } = await searchWithSkipping(filesOf(server), {}, ON_EACH_INSTANCE);
    expect(findings.map(({ name }) => name.replace(/:[^:]+:/, ':'))).toEqual(['periodic:bank.example']);
  });

  it('a due row is reported as handled twice although the instances poll five seconds apart', async () => {
    const schema = `${JOBS} ALTER TABLE jobs ADD due timestamptz DEFAULT now() + '50 s'; CREATE SEQUENCE starts;`;
    const server = `${ENQUEUE} (async () => { const [{ n }] = await sql("SELECT nextval('starts')::int AS n");
      for (;;) { await sleep(10_000 - ((Date.now() + 5000 * n) % 10_000));
        if ((await sql('SELECT id FROM jobs WHERE due <= now()')).length > 0) { await bank('bills'); await sql('DELETE FROM jobs'); } } })();`;
    const { findings } = await searchWithSkipping(filesOf(server, schema), {}, ON_EACH_INSTANCE);
    expect(findings.map(({ name }) => name.replace(/:[^:]+:/, ':'))).toEqual(['periodic:bank.example']);
  });

  it('a job that two workers claim gets the right cause even if the workers always poll at the same moment', async () => {
    const server = `${ENQUEUE} (async () => { for (;;) { await sleep(2000 - (Date.now() % 2000));
      for (const job of await sql('SELECT id FROM jobs WHERE NOT is_done')) { ${FINISH} } } })();`;
    const result = await searchWithSkipping(filesOf(server), {}, { interruptions: [] });
    expect(verdictOf(result)).toEqual(['race:buy+buy:pages (job claimed twice)']);
  });

  it('a blocking Redis command is answered before the timeout of its socket, even in long clock steps', async () => {
    const popper = `import os, socket, urllib.parse
url = urllib.parse.urlparse(os.environ['REDIS_URL'])
redis = socket.create_connection((url.hostname, url.port), timeout=5)
while True:
    redis.sendall(b'*3\\r\\n$5\\r\\nBRPOP\\r\\n$4\\r\\njobs\\r\\n$1\\r\\n2\\r\\n')
    redis.recv(100)`;
    const services = { web: { command: 'node server.cjs' }, jobs: { command: 'python3 popper.py', port: null } };
    const files = { ...filesOf(ENQUEUE), 'popper.py': popper };
    const definition = { entry: undefined, services, databases: ['postgres', 'redis'] };
    const { findings, notTested } = await searchWithSkipping(files, definition, { only: 'periodic' });
    expect([findings.map(({ name }) => name), notTested.filter((line) => /periodic/.test(line))]).toEqual([[], []]);
  });

  it('without skipping, the search says once what it leaves out', async () => {
    const { notTested } = await searchWithSkipping(filesOf(service("await bank('charges');") + BANK), {}, { skipsTime: false });
    expect(notTested.filter((line) => /stall|periodic|times out/.test(line))).toEqual([
      'stalls, timeouts and periodic work, which need skipped time: --no-skip-time is set',
    ]);
  });
});
