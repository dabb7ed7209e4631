/** The verdicts of the serial comparison on real processes, and what it says about the limits of real time. */
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { threadedServers } from '../support/threaded-servers.ts';
import { LOST_UPDATE, programIn, requireOf, STOCK, search, service, shop, writeProject } from './projects.ts';

const shopWith = (server: string, more: object = {}, isFenced = true) =>
  programIn(writeProject({ 'server.cjs': server, 'schema.sql': STOCK }), { ...shop, ...more }, isFenced);

const post =
  (path: string) =>
  ({ url }: { url: string }) =>
    fetch(url + path, { method: 'POST' });

describe.skipIf(whyNoFence() !== null)('in the fence', { timeout: 240_000 }, () => {
  it('two instances with one fixed port show a lost update, with its count and its source lines', async () => {
    const { findings, gaps } = await search(shopWith(service(LOST_UPDATE, '3000'), { port: 3000 }), { keepGoing: false });
    expect([findings.map(({ name, repeats }) => [name, repeats]), gaps]).toEqual([[['race:buy+buy:stock', { seen: 5, tried: 5 }]], []]);
    const timeline = findings[0]?.timeline.map(({ instance, text, isHit, source }) => [
      instance,
      text.split(' ')[0],
      isHit,
      source?.split('/').at(-1),
    ]);
    expect(timeline).toEqual([
      ['n1', 'SELECT', true, 'server.cjs:4'],
      ['n2', 'SELECT', false, 'server.cjs:4'],
      ['n2', 'UPDATE', false, 'server.cjs:5'],
      ['n1', 'UPDATE', false, 'server.cjs:5'],
    ]);
  });

  it('two bulk upserts deadlock, although one of them first writes a row of its own', async () => {
    const handler = `const rows = request.url === '/count' ? '(1, 0), (2, 0), (3, 0)' : '(3, 0), (2, 0)';
await sql('INSERT INTO stock (id, amount) VALUES ' + rows + ' ON CONFLICT (id) DO UPDATE SET amount = stock.amount + 1');`;
    const files = { 'server.cjs': service(handler), 'schema.sql': `${STOCK} INSERT INTO stock VALUES (2, 0), (3, 0);` };
    const program = programIn(writeProject(files), { ...shop, operations: { count: post('/count'), refill: post('/refill') } });
    const { findings } = await search(program, { only: 'error:count+refill' });
    expect(findings.map(({ name, cause }) => [name, cause?.kind])).toEqual([['error:count+refill', 'deadlock']]);
  });

  it.for([
    ['postgres', 'sql', '(SELECT 0 FROM pg_sleep(0.2))', 'ON CONFLICT (id) DO UPDATE SET'],
    [
      'mysql',
      `(globalThis.db ??= ${requireOf('mysql2/promise')}.createPool(process.env.DATABASE_URL)).query`,
      'SLEEP(0.2)',
      'ON DUPLICATE KEY UPDATE',
    ],
  ])(
    'two bulk upserts deadlock on %s, although the second is slow to reach its first row',
    async ([database, query, slow, upsert], { skip }) => {
      skip(database === 'mysql' && threadedServers[0].lacks !== null);
      const handler = `const rows = request.url === '/count' ? '(1, 0), (2, 0), (3, 0)' : '(3, ${slow}), (2, 0)';
await ${query}('INSERT INTO stock (id, amount) VALUES ' + rows + ' ${upsert} amount = stock.amount + 1');`;
      const files = { 'server.cjs': service(handler), 'schema.sql': `${STOCK} INSERT INTO stock VALUES (2, 0), (3, 0);` };
      const operations = { count: post('/count'), refill: post('/refill') };
      const program = programIn(writeProject(files), { ...shop, databases: [database], operations });
      const { findings } = await search(program, { only: 'error:count+refill' });
      expect(findings.map(({ cause, repeats }) => [cause?.kind, repeats])).toEqual([['deadlock', { seen: 5, tried: 5 }]]);
    },
  );

  it('a retry after a crash charges twice, although the login lived in the memory of the killed process', async () => {
    const handler = `if (request.url === '/login') return response.end(globalThis.token = String(Math.random()));
if (request.headers.token !== globalThis.token) return response.writeHead(401).end();
await fetch('https://payments.example/charges', { method: 'POST' });
await sql('UPDATE stock SET amount = amount - 1');`;
    type Context = { url: string; state: { token: string } };
    const program = shopWith(service(handler), {
      nodes: 1,
      hosts: { 'https://payments.example': () => Response.json({}) },
      prepare: async ({ url, state }: Context) => Object.assign(state, { token: await (await fetch(`${url}/login`)).text() }),
      operations: { buy: ({ url, state }: Context) => fetch(url, { method: 'POST', headers: state }) },
    });
    const { findings } = await search(program, { interruptions: ['reset'], only: 'retry:buy:payments.example' });
    expect(findings.map(({ name }) => name)).toEqual(['retry:buy:payments.example']);
  });

  it.each([
    ['', [expect.stringMatching(/^buy has answered but left its transaction open, with the locks of SELECT amount FROM stock FOR UPDATE/)]],
    ["await new Promise((resolve) => setTimeout(resolve, 30)); await client.query('ROLLBACK');", []],
  ])('a refusal passes only if it ends its transaction, which it may do after its answer: "%s"', async (ending, gaps) => {
    const handler = `pool.options.idleTimeoutMillis = 4000;
const client = await pool.connect();
await client.query('BEGIN');
const { rows: [{ amount }] } = await client.query('SELECT amount FROM stock FOR UPDATE');
if (amount < 100) { response.writeHead(409).end(); ${ending} return client.release(); }
await client.query('UPDATE stock SET amount = 0');
await client.query('COMMIT');
client.release();`;
    expect(await search(shopWith(service(handler)), { quick: true })).toMatchObject({ findings: [], gaps });
  });

  it('a server that takes one request at a time gives no pass, and late work is named', async () => {
    const late = "if (amount === 80) globalThis.timer ??= setInterval(() => sql('DELETE FROM stock WHERE id = 2'), 40);";
    const oneAtATime = `const turn = globalThis.queue; globalThis.queue = require('node:events').once(response, 'close'); await turn;\n${LOST_UPDATE}${late}`;
    const { findings, gaps, notTested } = await search(shopWith(service(oneAtATime), { nodes: 1 }));
    expect([findings, gaps]).toEqual([[], [expect.stringContaining('no requests overlapped')]]);
    expect(notTested).toContainEqual(expect.stringMatching(/after the wait.*DELETE FROM stock/));
  });

  it('a connection that the fence refuses is listed as not tested', async () => {
    const server = service(`${LOST_UPDATE}await fetch('http://search.example:9200').catch(() => {});`);
    expect((await search(shopWith(server), { keepGoing: false })).notTested).toContainEqual(
      expect.stringMatching(/\d+ connections that nothing/),
    );
  });

  it('a request that is delivered again is a finding, unless the service knows it again', async () => {
    const namesOf = async (condition: string) => {
      const program = shopWith(service(`await sql('UPDATE stock SET amount = amount - 1 ${condition}');`), { atLeastOnce: ['buy'] });
      const { findings, gaps } = await search(program, { only: 'redelivery:buy:stock' });
      return [...findings.map(({ name }) => name), ...gaps];
    };
    expect([await namesOf(''), await namesOf('WHERE amount = 100')]).toEqual([['redelivery:buy:stock'], []]);
  });

  it('a form that refuses by a redirect hides no double booking', async () => {
    const handler = `if (request.method === 'GET') return response.writeHead(200, { 'content-type': 'text/html' }).end('<p>');
const isFree = (await sql('SELECT 1 FROM stock WHERE amount = 100')).length > 0;
if (isFree) await sql('UPDATE stock SET amount = $1', [request.url.slice(1)]);
response.writeHead(303, { location: isFree ? '/thanks' : '/sorry' });`;
    const operations = { book: ({ url, id }: { url: string; id: number }) => fetch(`${url}/${id}`, { method: 'POST' }) };
    const { findings } = await search(shopWith(service(handler), { operations }), { keepGoing: false });
    expect(findings.map(({ summary }) => summary)).toEqual([expect.stringMatching(/sorry.*thanks/)]);
  });

  it('a comment of sqlcommenter names the source of a statement', async () => {
    const handler = LOST_UPDATE.replace("'SELECT amount FROM stock'", `"SELECT amount FROM stock /*controller='orders',action='create'*/"`);
    // Without the preload, as in another language.
    const command = `NODE_OPTIONS= '${process.execPath}' server.cjs`;
    const { findings } = await search(shopWith(service(handler), { entry: undefined, command }), { keepGoing: false });
    expect(findings[0]?.timeline.slice(0, 3).map(({ source }) => source)).toEqual(['orders#create', 'orders#create', null]);
  });

  it('a server error is explained by what the service printed', async () => {
    const { gaps, notTested } = await search(shopWith(service("console.error('TypeError: no price'); response.writeHead(500);")));
    expect(gaps).toEqual([expect.stringContaining('nothing was compared')]);
    expect(notTested).toContain('what follows the error that the service printed for buy: TypeError: no price');
  });

  it('a service that cannot start is named with its error', async () => {
    await expect(search(shopWith("throw new RangeError('no licence')"))).rejects.toMatchObject({
      code: 'LC_USAGE',
      message: expect.stringMatching(/^n1 does not start: its command has ended with exit code 1.*RangeError: no licence/s),
    });
  });
});

describe('without the fence', { timeout: 240_000 }, () => {
  it('a lost update is found', async () => {
    const { findings } = await search(shopWith(service(LOST_UPDATE), {}, false), { isFenced: false, keepGoing: false });
    expect(findings.map(({ name }) => name)).toEqual(['race:buy+buy:stock']);
  });

  it('the search stops if the service takes a write without the temporary database', async () => {
    await expect(search(shopWith(service(''), {}, false), { isFenced: false })).rejects.toThrow(/without using the temporary postgres/);
  });
});
