/** It changes the working directory, and so it needs its own process. */
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterEach, expect, it } from 'vitest';
import { enterProject, leaveProject } from '../../services/project-reader/testing.ts';
import { Arguments } from '../shell/arguments.ts';
import { recordingIo } from '../testing.ts';
import { initVerb } from './init.ts';

afterEach(leaveProject);

/** What `init program` prints, and the definition that it writes. */
async function init(options: { readonly [name: string]: string } = {}): Promise<readonly [string, string]> {
  const lines: string[] = [];
  const io = { ...recordingIo(), out: (line: string) => lines.push(line) };
  await initVerb.run(new Arguments(['program'], new Map(Object.entries(options).map(([name, value]) => [name, [value]]))), io);
  return [lines.join('\n'), readFileSync('lightcone/program.mjs', 'utf8')];
}

it.each([[{ 'better-sqlite3': '12' }], [{}]])(
  'init writes the start command as source text, with the dependencies %j',
  async (dependencies) => {
    const start = `tsc && NAME="it's" node --import ./instrument.js server.js "a'b"`;
    enterProject({ scripts: { start }, dependencies }, ['server.js', 'instrument.js']);
    const [printed, definition] = await init();
    expect(printed).toContain('Left out of the start command: `tsc`.');
    expect(definition).toMatch(
      /cwd: new URL\('\.\.\/', import\.meta\.url\),\s+execArgv: \['--import', '\.\/instrument\.js'\],\s+args: \['a\\'b'\],/,
    );
    expect(definition).toContain("{ NAME: 'it\\'s'");
  },
);

it('for `next start` init writes a definition for real processes, and asks for the build before it runs anything', async () => {
  enterProject({ scripts: { start: 'next start' }, dependencies: { next: '16' } }, []);
  const [printed, definition] = await init();
  expect(definition).toContain("command: 'next start --port $PORT'");
  expect(printed).toMatch(/output: 'standalone'.*is for `npx lightcone check`.*Nothing was run.*Run `npx next build` first/s);
});

it.each([
  [{ dependencies: { pg: '8' } }, [], 'package.json has no start script: name the file'],
  [null, ['mix.exs'], 'no start command was found in this folder: give the command'],
  [
    null,
    [['pom.xml', 'spring-boot com.h2database'], 'src/main/App.java'] as const,
    /in an embedded database.*nothing was run.*DATABASE_URL/,
  ],
])('init says what %j with %j lacks, and writes no example', async (manifest, files, text) => {
  enterProject(manifest, files);
  await expect(init()).rejects.toThrow(text);
  expect(existsSync('lightcone')).toBe(false);
});

it('in a repository whose backend is in a subfolder, init names that folder and writes no example', async () => {
  enterProject({}, [['backend/package.json', { scripts: { start: 'node main.js' } }]]);
  rmSync('package.json');
  await expect(init()).rejects.toThrow('run the command in the folder of your backend (backend)');
});

it('init keeps an edited file, and says how to start again', async () => {
  enterProject({}, [['lightcone/cart.ts', '// My work.']]);
  await expect(initVerb.run(new Arguments(['exercise', 'cart'], new Map()), {} as never)).rejects.toMatchObject({
    code: 'LC_FILE_EXISTS',
    message: expect.stringContaining('move it away and run this command again'),
  });
  expect(readFileSync('lightcone/cart.ts', 'utf8')).toBe('// My work.');
});

const SHOP = `import http from 'node:http';
import { json } from 'node:stream/consumers';
import pg from 'pg';
if (!process.env.PAYMENT_KEY) throw new Error('the key of the payment provider is mandatory');
const { DB_HOST: host, DB_PORT: port, DB_USER: user, DB_PASSWORD: password, DB_NAME: database } = process.env;
const pool = new pg.Pool({ host, port, user, password, database });
http.createServer(async (request, response) => {
  if (request.url === '/refunds') throw new Error('no refunds');
  if (request.url !== '/orders' || request.method !== 'POST') return response.writeHead(404).end();
  const { title } = await json(request);
  await fetch('https://payments.example/charges', { method: 'POST' });
  const { rows } = await pool.query('INSERT INTO orders (title) VALUES ($1) RETURNING *', [title]);
  response.end(JSON.stringify(rows[0]));
}).listen(4000);`;
const ORDER = { content: { 'application/json': { schema: { type: 'object', properties: { title: { type: 'string' } } } } } };
const DESCRIPTION = { openapi: '3.1.0', paths: { '/orders': { post: { requestBody: ORDER } }, '/refunds': { post: {} } } };
const SECRET = 'wq7Lk2-real-Secret-9';

it('init repairs the start of a service, writes its operations and a stub, and copies no secret', { timeout: 120_000 }, async () => {
  enterProject({ scripts: { start: 'node server.mjs', 'db:seed': 'node absent.js' }, dependencies: { pg: '8' } }, [
    ['server.mjs', SHOP],
    ['.env', `DB_HOST=localhost\nDB_PORT=5544\nDB_USER=shop\nDB_PASSWORD=${SECRET}\nDB_NAME=shop\nPAYMENT_KEY=\nSMTP_PASS=nodes`],
    ['schema.sql', 'CREATE TABLE orders (id serial, title text)'],
    ['openapi.json', DESCRIPTION],
  ]);
  symlinkSync(fileURLToPath(new URL('../../../node_modules', import.meta.url)), 'node_modules');
  const [printed, definition] = await init();
  expect(printed).toMatch(/1 of 2 that write succeed.*\n +ok +POST \/orders\n +failed +POST \/refunds/);
  expect(printed).toContain('The service crashed after POST /refunds: Error: no refunds');
  expect(printed).toContain('Next: npx lightcone simulate');
  expect(printed).toContain('Left out of `setup`: `npm run db:seed`');
  for (const field of [
    'port: 4000',
    "addresses: ['localhost:5544']",
    "PAYMENT_KEY: 'made-up",
    "'https://payments.example': ()",
    'nodes: 2',
  ])
    expect(definition).toContain(field);
  expect(printed + definition).not.toContain(SECRET);
});

it('after a failed start init prints the error and the log, and later adds operations to the corrected definition', async () => {
  const server = `console.log('reading the licence');
    if (process.env.licence !== 'paid') throw new Error('first line\\nsecond line');
    require('node:http').createServer((request, response) => response.end('{}')).listen(process.env.PORT);`;
  enterProject({ scripts: { start: 'node server.js' } }, [
    ['server.js', server],
    ['openapi.json', DESCRIPTION],
  ]);
  const [printed, definition] = await init();
  expect(printed).toMatch(/The trial run failed.*second line.*reading the licence.*init program --operations/s);
  const corrected = definition.replace('  services:', "  env: { licence: 'paid' },\n  services:");
  writeFileSync('lightcone/program.mjs', corrected);
  expect(await init({ operations: '' })).toEqual([expect.stringContaining('2 of 2 that write succeed'), corrected]);
  expect(readFileSync('lightcone/operations.mjs', 'utf8')).toContain('/refunds');
});

it.each([
  [
    'every write gets 401',
    DESCRIPTION.paths,
    /^No login was found that works: run `npx lightcone record`.*POST \/orders, POST \/refunds got 401\. The requests probably lack a login.*logins-and-mail\.md/s,
  ],
  ['the description has only reads', {}, /openapi\.json has no request that writes/],
  ['there is no description', null, /`operations` is only an example/],
])('init says what to mend if %s', async (_, paths, advice) => {
  const server = `require('node:http').createServer(({ url, method }, response) => {
    response.writeHead(url === '/config' ? 200 : method === 'POST' ? 401 : 404).end('{}');
  }).listen(process.env.PORT);`;
  const description = { ...DESCRIPTION, paths: { ...paths, '/config': { get: {} } } };
  const files = [['server.js', server] as const, ...(paths === null ? [] : [['openapi.json', description] as const])];
  enterProject({ scripts: { start: 'node server.js' }, dependencies: { 'better-sqlite3': '12' } }, files);
  const [printed] = await init();
  expect(printed).toMatch(advice);
  expect(printed.match(/^Next: \S+ \S+ \S+/gm)).toEqual(['Next: npx lightcone record']);
});

const STAFF_ONLY = `import http from 'node:http';
import { json } from 'node:stream/consumers';
import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const find = async (where, values) => (await pool.query('SELECT * FROM staff WHERE ' + where, values)).rows[0];
http.createServer(async (request, response) => {
  const body = await json(request).catch(() => ({}));
  if (request.url === '/login') {
    const user = await find('email = $1 AND password = $2', [body.email, body.password]);
    return user ? response.end(JSON.stringify({ token: 'token-of-' + user.id })) : response.writeHead(401).end();
  }
  const user = await find("'Bearer token-of-' || id = $1", [request.headers.authorization]);
  response.writeHead(request.url !== '/reports' ? 404 : !user ? 401 : user.role === 'editor' ? 200 : 403).end('{}');
}).listen(process.env.PORT);`;

it('init inserts the accounts of a service without a registration, with a role that its source names', { timeout: 120_000 }, async () => {
  const schema = `CREATE TABLE teams (id serial PRIMARY KEY); INSERT INTO teams DEFAULT VALUES; CREATE TYPE shift AS ENUM ('day');
    CREATE TABLE staff (id uuid PRIMARY KEY, email text UNIQUE, password text, role text NOT NULL, shift shift NOT NULL,
      team_id int NOT NULL REFERENCES teams, hired date NOT NULL)`;
  enterProject({ scripts: { start: 'node server.mjs' }, dependencies: { pg: '8' } }, [
    ['server.mjs', STAFF_ONLY],
    ['schema.sql', schema],
    ['openapi.json', { openapi: '3.0.0', paths: { '/login': { post: {} }, '/reports': { post: {} } } }],
  ]);
  symlinkSync(fileURLToPath(new URL('../../../node_modules', import.meta.url)), 'node_modules');
  expect((await init())[0]).toContain('2 of 2 that write succeed');
});

it('init fills blank variables if the service starts without them and then fails, and names a broken description', async () => {
  const server = `const description = ${JSON.stringify(JSON.stringify(DESCRIPTION))};
    require('node:http').createServer(({ url, method }, response) => {
      if (method === 'GET') return url === '/openapi.json' ? response.end(description) : response.writeHead(404).end();
      response.writeHead(process.env.MAPS_KEY ? 200 : 500).end('{}');
    }).listen(process.env.PORT);`;
  const files = [
    ['server.js', server],
    ['.env.example', 'MAPS_KEY='],
    ['swagger.json', '{ "openapi": "3.0.0", "paths": { "/a'],
  ] as const;
  enterProject({ scripts: { start: 'node server.js' } }, files);
  expect((await init())[0]).toMatch(/^LC_FILE: swagger\.json .*2 of 2 that write succeed/s);
});

const NOTES = `const [token, id] = [crypto.randomUUID(), crypto.randomUUID()];
require('node:http').createServer(async (request, response) => {
  const { email, password } = await require('node:stream/consumers').json(request).catch(() => ({}));
  const { url, headers } = request;
  const isKnown = url === '/login' ? email + password === 'ann@shop.testseeded-2' : headers.authorization === 'Token ' + token;
  const answer = { '/login': { token }, '/notes': { id }, ['/notes/' + id + '/pin']: {} }[url];
  if (!isKnown || headers['x-api-key'] !== '${SECRET}') response.writeHead(401).end();
  else response.writeHead(answer ? 200 : 404).end(JSON.stringify(answer));
}).listen(process.env.PORT);`;

it('init replays a sanitized HAR with the seeded account that works, names what fails, and overwrites nothing', async () => {
  const entryOf = (path: string, body: object, answer: object) => ({
    request: {
      method: 'POST',
      url: `https://notes.test${path}`,
      headers: [{ name: 'x-api-key', value: SECRET }],
      postData: { text: JSON.stringify(body) },
    },
    response: { status: 200, content: { text: JSON.stringify(answer) } },
  });
  const entries = [
    entryOf('/login', { email: 'me@home.test', password: 'recorded-password' }, { token: 'recorded-token-1' }),
    entryOf('/notes', {}, { id: 41 }),
    entryOf('/notes/41/pin', {}, {}),
    entryOf('/exports', {}, {}),
  ];
  enterProject({ scripts: { start: 'node server.js' } }, [
    ['server.js', NOTES],
    ['.env', `API_KEY=${SECRET}`],
    [
      'fixtures.json',
      [
        { email: 'admin@shop.test', password: 'seeded-1' },
        { email: 'ann@shop.test', password: 'seeded-2' },
      ],
    ],
    ['a.har', { log: { entries } }],
  ]);
  const [printed, definition] = await init({ har: 'a.har' });
  expect(printed).toMatch(
    /3 of 4 that write succeed.*failed +POST \/exports +\w+: status 404.*account ann@shop\.test.*Next: npx lightcone simulate/s,
  );
  expect(definition).toMatch(/nodes: 1.*file: '\.\/program\.recording\.har'/s);
  const copy = readFileSync('lightcone/program.recording.har', 'utf8');
  expect([SECRET, 'recorded-', 'home.test', '{{env:API_KEY}}'].filter((text) => copy.includes(text))).toEqual(['{{env:API_KEY}}']);

  rmSync('fixtures.json');
  writeFileSync('.env', `API_KEY=${SECRET}\nLIGHTCONE_LOGIN=ann@shop.test\nLIGHTCONE_PASSWORD=seeded-2`);
  expect((await init({ har: 'a.har' }))[0]).toMatch(
    /3 of 4.*from LIGHTCONE_LOGIN and LIGHTCONE_PASSWORD.*simulate \.\/lightcone\/operations\.mjs/s,
  );
  expect(readFileSync('lightcone/operations.recording.har', 'utf8')).not.toContain('seeded-2');
  expect(readFileSync('lightcone/program.recording.har', 'utf8')).toBe(copy);
});

it('init writes 300 operations of a description that has more', { timeout: 120_000 }, async () => {
  const server = "require('node:http').createServer((request, response) => response.end('{}')).listen(process.env.PORT);";
  const paths = Object.fromEntries(Array.from({ length: 301 }, (_, i) => [`/orders${i}`, { post: {} }]));
  enterProject({ scripts: { start: 'node server.js' } }, [
    ['server.js', server],
    ['openapi.json', { ...DESCRIPTION, paths }],
  ]);
  const [, definition] = await init();
  expect(definition.match(/the comparison takes at most \d+/g)).toEqual(['the comparison takes at most 300']);
});
