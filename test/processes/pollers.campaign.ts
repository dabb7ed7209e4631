/** A quick search of a service with an outbox, whose poller is held during the experiments. */
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { LOST_UPDATE, programIn, STOCK, search, service, shop, writeProject } from './projects.ts';

const SCHEMA = `${STOCK} CREATE TABLE outbox (id serial PRIMARY KEY, is_done boolean DEFAULT false);`;
const BUY = `${LOST_UPDATE} const [{ id }] = await sql('INSERT INTO outbox (is_done) VALUES (false) RETURNING id');`;
const RECOUNT = "await sql('UPDATE stock SET amount = 100 - (SELECT count(*) FROM outbox)');";
const pollerWith = (job: string) => `const sleep = require('node:timers/promises').setTimeout;
(async () => { await pool.query('BEGIN; SELECT 1; COMMIT'); for (;;) { await sleep(40);
  if ((await sql('UPDATE outbox SET is_done = true WHERE is_done = false RETURNING id')).length > 0) { ${job} }
} })();`;

describe.skipIf(whyNoFence() !== null)('with a poller', { timeout: 240_000 }, () => {
  it('a race is reported unless a job mends it, also if its request waits for the job', async () => {
    const searchWith = async (handler: string, job: string) => {
      const folder = writeProject({ 'server.cjs': service(handler) + pollerWith(job), 'schema.sql': SCHEMA });
      const { findings, gaps, left } = await search(programIn(folder, shop), { quick: true });
      return [...findings.map(({ name }) => name), ...gaps, ...left];
    };
    const waits = "while (!(await sql('SELECT is_done FROM outbox WHERE id = $1', [id]))[0].is_done) await sleep(10);";
    expect(await Promise.all([searchWith(BUY, ''), searchWith(BUY + waits, ''), searchWith(BUY, RECOUNT)])).toEqual([
      ['race:buy+buy:stock'],
      ['race:buy+buy:stock'],
      [],
    ]);
  });

  it('a pair whose job mends the damage is no alias of a pair that has no job', async () => {
    const handler = `${LOST_UPDATE} await sql('INSERT INTO outbox (is_done) VALUES ($1)', [request.url === '/take']);`;
    const folder = writeProject({ 'server.cjs': service(handler) + pollerWith(RECOUNT), 'schema.sql': SCHEMA });
    const take = ({ url }: { url: string }) => fetch(`${url}/take`, { method: 'POST' });
    const { findings } = await search(programIn(folder, { ...shop, operations: { take, ...shop.operations } }), { quick: true });
    const names = findings.flatMap(({ name, aliases = [] }) => [name, ...aliases]);
    expect(names).toContain('race:take+take:stock');
    expect(names).not.toContain('race:buy+buy:stock');
  });
});
