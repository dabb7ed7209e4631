/** A second command reuses compiled TypeScript, the setup and the measured start, and reports what a command without caches reports. */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { installLocked } from '../../../test/frameworks/install.ts';
import { commandIn } from '../testing.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-caches-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const TIME = { timeout: 300_000 };

type Files = { readonly [path: string]: string };

function projectOf(name: string, files: Files) {
  const folder = join(root, name);
  const write = (changed: Files): void => {
    for (const [path, text] of Object.entries(changed)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
  };
  const simulate = async (env: Files = {}, options = '--seeds 1 --parallel 1') => {
    const all = { XDG_CACHE_HOME: join(root, 'cache'), NODE_DEBUG: 'lightcone-cache', LIGHTCONE_SHRINK_SECONDS: '0', ...env };
    const { code, out, err } = await commandIn(folder).started(`simulate ./program.mjs --json ${options}`, all).ended;
    const { seconds: _, ...report } = JSON.parse(out || '{}');
    return { code, report, err, reused: [...err.matchAll(/(\w+): reused/g)].map(([, kind]) => kind) };
  };
  /** Also checks that the report is that of a command without caches. */
  const reusedBy = async (verdict: string, env: Files = {}) => {
    const [cached, plain] = [await simulate(env), await simulate({ ...env, LIGHTCONE_CACHE: 'off' })];
    expect([cached.report.verdict, plain.reused]).toEqual([verdict, []]);
    expect(cached.report).toEqual(plain.report);
    return cached.reused;
  };
  write(files);
  return { folder, write, simulate, reusedBy };
}

const packages = fileURLToPath(new URL('../../../node_modules', import.meta.url));
const SHOP: Files = {
  'server.mjs': `import { createServer } from 'node:http'; import pg from 'pg';
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
    createServer((_, response) => pool.query('SELECT n FROM stock').then(() => response.end(), () => response.writeHead(503).end()))
      .listen(process.env.PORT);`,
  'migrate.cjs': `const { existsSync, readdirSync, readFileSync } = require('fs'); const client = new (require('pg').Client)(process.env.DATABASE_URL);
    const files = readdirSync(__dirname + '/sql').map((name) => __dirname + '/sql/' + name).concat([__dirname + '/extra.sql'].filter(existsSync));
    client.connect().then(async () => {
      for (const file of files) await client.query(readFileSync(file, 'utf8'));
      await client.query('UPDATE stock SET n = n + $1', [Number(process.env.MORE) + require('./more')]);
      await client.end();
    });`,
  'more/index.js': 'module.exports = 0;',
  'sql/1.sql': 'CREATE TABLE stock (n integer); INSERT INTO stock VALUES (1);',
  'program.mjs': `export default { entry: './server.mjs', nodes: 1, databases: ['postgres'], faults: ['kill'],
    setup: { command: 'node migrate.cjs' }, env: () => ({ MORE: process.env.MORE ?? '0' }),
    operations: { read: ({ url }) => fetch(url) },
    async check({ sql }) { const [{ n }] = await sql('SELECT n FROM stock'); if (n !== 1) throw new Error('the stock is ' + n); } };`,
};

function shopOf(name: string) {
  const shop = projectOf(name, SHOP);
  symlinkSync(packages, join(shop.folder, 'node_modules'));
  return shop;
}

it('an edit of the service repeats only its start, and an edit of `check` repeats nothing', TIME, async () => {
  const { write, simulate, reusedBy } = shopOf('edits');
  expect((await simulate()).reused).toEqual([]);
  expect(await reusedBy('pass')).toEqual(['setup', 'start']);
  write({ 'server.mjs': `${SHOP['server.mjs']}\nsetInterval(() => pool.query('UPDATE stock SET n = n').catch(() => {}), 600_000);` });
  expect(await reusedBy('pass')).toEqual(['setup']);
  write({ 'program.mjs': SHOP['program.mjs']?.replace('n !== 1', 'n !== 2') as string });
  expect(await reusedBy('violation')).toEqual(['setup', 'start']);
});

it.each<[string, Files, Files]>([
  ['an edited file of the same size', { 'sql/1.sql': SHOP['sql/1.sql']?.replace('(1)', '(2)') as string }, {}],
  ['a new file in a folder that it lists', { 'sql/2.sql': 'UPDATE stock SET n = 2' }, {}],
  ['a file that it had not found', { 'extra.sql': 'UPDATE stock SET n = 2' }, {}],
  ['a module that comes before the one that it had found', { 'more.js': 'module.exports = 1;' }, {}],
  ['a package.json that names another module', { 'more/package.json': '{ "main": "b.js" }', 'more/b.js': 'module.exports = 1;' }, {}],
  ['another value from the function `env`', {}, { MORE: '1' }],
])('the setup runs again after %s', TIME, async (name, files, env) => {
  const { write, simulate } = shopOf(name.replaceAll(/\W/g, '-'));
  expect((await simulate()).report.verdict).toBe('pass');
  write(files);
  const { report, reused } = await simulate(env);
  expect([report.violation?.message, reused]).toEqual([expect.stringContaining('the stock is 2'), []]);
});

it('a setup in which the server reads a file is not kept', TIME, async () => {
  const { write, simulate } = shopOf('server-reads');
  // PostgreSQL may run as another user.
  const open = mkdtempSync(join(tmpdir(), 'lightcone-csv-'));
  onTestFinished(() => rmSync(open, { recursive: true }));
  chmodSync(open, 0o755);
  write({ 'sql/1.sql': `CREATE TABLE stock (n integer); COPY stock (n) FROM '${open}/stock.csv';` });
  const verdictWith = async (stock: string) => {
    writeFileSync(join(open, 'stock.csv'), stock, { mode: 0o644 });
    return (await simulate()).report.verdict;
  };
  expect([await verdictWith('1'), await verdictWith('2')]).toEqual(['pass', 'violation']);
});

it('a temporary folder of the definition hides no file beside it', TIME, async () => {
  const { folder, write, simulate } = shopOf('temporary-folder');
  const makesFolder = `import { mkdtempSync, rmdirSync } from 'node:fs'; rmdirSync(mkdtempSync(${JSON.stringify(`${folder}/`)}));`;
  write({ 'program.mjs': makesFolder + SHOP['program.mjs'] });
  expect((await simulate()).report.verdict).toBe('pass');
  write({ 'more/index.js': 'module.exports = 1;' });
  expect((await simulate()).report.verdict).toBe('violation');
});

it('damaged entries are replaced', TIME, async () => {
  const { simulate, reusedBy } = shopOf('damaged');
  await simulate();
  const entries = join(root, 'cache/lightcone/results');
  for (const name of readdirSync(entries)) writeFileSync(join(entries, name), readFileSync(join(entries, name)).subarray(0, 1000));
  expect(await reusedBy('pass')).toEqual([]);
  expect((await simulate()).reused).toEqual(['setup', 'start']);
});

const COUNTING = `import { createServer } from 'node:http';
  createServer((request, response) => fetch('https://api.example' + request.url).then(() => response.end(), () => response.writeHead(503).end()))
    .listen(process.env.PORT);`;

const STARTING = `await fetch('https://api.example/settings').then(({ ok }) => ok || process.exit(1)); ${COUNTING}`;
const NIGHTLY = `setInterval(() => fetch('https://api.example/job').then(({ ok }) => ok || process.exit(1), () => {}), 3_600_000); ${COUNTING}`;

it.each([
  ['as it starts', STARTING, []],
  ['in a periodic job', NIGHTLY, ['start']],
])('a stub that depends on something that no file shows is asked again if the service calls it %s', TIME, async (name, server, kept) => {
  const hidden = join(root, 'hidden');
  const { simulate } = projectOf(name.replaceAll(' ', '-'), {
    'server.mjs': server,
    'program.mjs': `import { execFileSync } from 'node:child_process';
      const status = Number(execFileSync('cat', [${JSON.stringify(hidden)}]));
      export default { entry: './server.mjs', nodes: 1, faults: ['delay'],
        hosts: { 'https://api.example': ({ url }) => new Response('', { status: url.endsWith('/orders') ? 200 : status }) },
        operations: { call: ({ url }) => fetch(url + '/orders') }, check() {} };`,
  });
  const options = '--seeds 6 --parallel 1';
  writeFileSync(hidden, '200');
  expect((await simulate({}, options)).code).toBe(0);
  writeFileSync(hidden, '500');
  const [cached, plain] = [await simulate({}, options), await simulate({ LIGHTCONE_CACHE: 'off' }, options)];
  expect([cached.code, cached.report, cached.reused]).toEqual([plain.code, plain.report, kept]);
  expect(plain.code).not.toBe(0);
});

it('the operations run as often with a full cache as without', TIME, async () => {
  const { simulate } = projectOf('module-variable', {
    'server.mjs': COUNTING,
    'program.mjs': `let calls = 0;
      export default { entry: './server.mjs', nodes: 1, hosts: { 'https://api.example': () => new Response() },
        prepare() { calls++; }, operations: { call: ({ url }) => (calls++, fetch(url + '/orders')) }, check() { throw new Error('calls: ' + calls); } };`,
  });
  const [cold, warm] = [await simulate(), await simulate()];
  expect(JSON.stringify(cold.report)).toMatch(/calls: \d+/);
  expect([warm.reused, warm.report]).toEqual([['start'], cold.report]);
});

it('another thread repeats one run instead of the preparing runs', TIME, async () => {
  const log = join(root, 'threads.log');
  // The command's own thread is spent after ten seeds. The next thread runs the first run, and the last two seeds.
  const { simulate } = projectOf('threads', {
    'server.mjs': COUNTING,
    'program.mjs': `import { appendFileSync, existsSync } from 'node:fs';
      const [isLater, kept] = [existsSync(${JSON.stringify(log)}), []];
      appendFileSync(${JSON.stringify(log)}, '.');
      export default { entry: './server.mjs', nodes: 1, faults: ['reset'], hosts: { 'https://api.example': () => new Response() },
        state: () => void kept.push(new ArrayBuffer(50 * 2 ** 20)), prepare() {}, operations: { call: ({ url }) => fetch(url + '/orders') },
        check() { if (isLater && kept.length > 3) throw new Error('run ' + kept.length + ' of the second thread'); } };`,
  });
  const { report, err } = await simulate({}, '--seeds 12 --parallel 1');
  expect([report.verdict, readFileSync(log, 'utf8'), err]).toEqual(['pass', '..', expect.not.stringContaining('Warning')]);
});

it('a NestJS service is compiled again when a type changes that only its decorators show', TIME, async () => {
  const source = new URL('../../../bench/nest-service/', import.meta.url);
  installLocked(source);
  const { folder, write, simulate, reusedBy } = projectOf('nest', {});
  for (const name of ['src', 'package.json', 'tsconfig.json', 'program.mjs'])
    cpSync(new URL(name, source), join(folder, name), { recursive: true });
  symlinkSync(new URL('node_modules', source), join(folder, 'node_modules'));
  const products = readFileSync(join(folder, 'src/products.ts'), 'utf8');
  const onlyNumbers = "if (Reflect.getMetadata('design:type', NewOrder.prototype, 'count') !== Number) throw new Error('no number');";
  write({
    'src/count.d.ts': 'type Count = number;',
    'src/products.ts': `${products.replace('count!: number', 'count!: Count')}\n${onlyNumbers}`,
  });
  expect((await simulate()).reused).toEqual([]);
  expect(await reusedBy('pass')).toEqual(['setup', 'start', 'typescript']);
  write({ 'src/count.d.ts': 'type Count = string;' });
  const { code, err, reused } = await simulate();
  expect([code, err, reused]).toEqual([2, expect.stringContaining('no number'), []]);
});

it('a value of LIGHTCONE_CACHE other than on and off is refused', async () => {
  const { code, err } = await shopOf('refused').simulate({ LIGHTCONE_CACHE: 'no' });
  expect([code, err]).toEqual([2, expect.stringContaining('LIGHTCONE_CACHE must be on or off, not "no"')]);
});
