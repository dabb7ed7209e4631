import { chmodSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { DatabaseSync } from 'node:sqlite';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import type { LightconeError } from '../../../../base/core/index.ts';
import { checkProgram } from '../../search/check-program.ts';
import { searchedProgram } from '../../search/searched-program.ts';
import type { SimulateProgramOptions } from '../../search/simulate-program.ts';
import { connectPostgres, selectOne, withServer } from '../../testing/real-servers.ts';
import { answersOf, createFolder, folder } from '../../testing.ts';
import { pendingSetupOf, setupLinesOf } from '../backends.ts';
import { inTurn } from '../simulation.ts';
import { adoptSetup, type SharedSetup, shareSetup } from './shared-setup.ts';

afterAll(createFolder());

type Options = Partial<SimulateProgramOptions>;

function file(name: string, text: string): URL {
  const url = new URL(name, folder);
  mkdirSync(new URL('.', url), { recursive: true });
  writeFileSync(url, text);
  return url;
}

/** Appends its arguments and two variables to a file in DATA_DIR. */
const TOOL = `#!/usr/bin/env node
const { A = '', B = '', DATA_DIR } = process.env;
require('node:fs').appendFileSync(DATA_DIR + '/calls', process.argv.slice(2).join() + A + B + ';');`;
const scripts = {
  premigrate: 'tool pre',
  migrate: 'cross-env A=1 tool',
  all: 'rimraf dist && npm run --silent migrate -- "a b" && yarn tool yarn',
  loop: 'pnpm loop',
  nested: 'pnpm tool nested',
};
file('package.json', JSON.stringify({ scripts }));
file('node_modules/tool/cli.js', TOOL);
file('node_modules/.bin/shim', '#!/bin/sh\nexec node  "$basedir/../tool/cli.js" "$@"');
symlinkSync('../tool/cli.js', new URL('node_modules/.bin/tool', folder));
chmodSync(file('node_modules/.bin/native', '\x7fELF'), 0o755);
file('.env', 'A=file\nB=file');
file('seed.ts', "enum Kind { A = 'ts' }\nimport { appendFileSync } from 'node:fs';\nappendFileSync('/lightcone/data/calls', Kind.A);");
file('fails.js', "console.log('one');\nconsole.error('two');\nprocess.exitCode = 3;");
file('sub/run.sh', '#!/bin/sh\nset -e\n# a comment\nexport A=sh\ntool "$(pwd)"\n');

const callsAfter = async (setup: Options['setup'], more: Options = {}): Promise<unknown> => {
  const body = "return process.getBuiltinModule('fs').readFileSync(process.env.DATA_DIR + '/calls', 'utf8');";
  return (await answersOf('', body, { setup: setup ?? [], repeat: false, ...more }))[0];
};
const errorOf = (work: Promise<unknown>): Promise<LightconeError> =>
  work.then(
    () => expect.unreachable(),
    (error) => error,
  );
const operations = { operations: { ping: ({ url }: { url: string }) => fetch(url) }, check: () => undefined };

describe('a command in the setup', () => {
  it.each([
    ['npm run all', 'pre;a b1;yarn;'],
    ['npx -y tool@2 x; pnpm exec shim y > /dev/null 2>&1', 'x;y;'],
    [`A=2 tool $HOSTNAME '$A' "$\{C:-c d}"`, 'n1,$A,c d2;'],
    ['node fails.js || tool other', 'other;'],
    ['(node fails.js) > /dev/null || tool a\\\n  b', 'a,b;'],
    ['npm run nested --if-present', 'nested;'],
    ['set -e; false && tool a; set +e; false; tool b', 'b;'],
    ['tsx --tsconfig package.json seed.ts && ts-node -T -r tsconfig-paths/register seed', 'tsts'],
    ['(cd sub && ./run.sh) && tool', `${fileURLToPath(folder)}subsh;;`],
  ])('runs as in a script of package.json: %s', async (command, calls) => {
    expect(await callsAfter({ command })).toBe(calls);
  });

  it('keeps the variables of the definition, whatever an env file says', async () => {
    const setup = [{ command: 'env-cmd tool && dotenv -o -e .env -- tool' }, { command: 'tool', env: { A: 'step' } }];
    expect(await callsAfter(setup, { env: { A: 'own' } })).toBe('ownfile;ownfile;step;');
  });

  it.each([
    ['psql -f schema.sql', /psql is not a Node\.js program.*\nNext step: name its SQL file/],
    ['native', /native is not a Node\.js program/],
    ['absent', /absent is not in node_modules\/\.bin/],
    ['yarn workspace api migrate', /it chooses a workspace with workspace/],
    ['tool | tool', /it has a pipe/],
    ['tool $(date)', /it has a command substitution/],
    ['set -u -o errexit; false; tool', /it ran `false`/],
    ['set -e; (false; tool)', /it ran `false`/],
    [`tool $\{A:-$\{B}}`, /it has the expansion/],
    ['npm run absent', /has no script "absent"; it has: premigrate/],
    ['npm run loop', /call each other without end/],
    ['node dist/seed.js', /Next step: build the project first/],
  ])('is refused with the way out: %s', async (command, message) => {
    await expect(callsAfter({ command })).rejects.toThrow(message);
  });

  it('loads TypeScript and measures the terminal as the command line of AdonisJS does', async () => {
    file('ace/package.json', JSON.stringify({ type: 'module', imports: { '#start/*': './start/*.js' } }));
    file('ace/start/env.ts', "export const name: string = 'env';");
    const ace = `import fs from 'node:fs'; import tty from 'node:tty'; import { name } from '#start/env';
      try { tty.WriteStream(fs.openSync('/dev/tty')); } catch { fs.writeFileSync('/lightcone/data/calls', name); }`;
    file('ace/ace.js', ace);
    expect(await callsAfter({ command: 'node ace', cwd: new URL('ace', folder) })).toBe('env');
  });

  it('cannot start a real process', async () => {
    file('spawns.js', "require('node:child_process').execFileSync(process.execPath, ['--version']);");
    await expect(callsAfter({ command: 'node spawns.js' })).rejects.toThrow(/a child process.*\nNext step: make that program a step/s);
  });

  it.each([
    ['libquery_engine-debian.so.node', '', 'give Prisma a driver adapter'],
    ['client.node', '\0connect\0', 'use a driver that is written in JavaScript'],
  ])('cannot call an addon with sockets of its own: %s', async (name, content, wayOut) => {
    file(name, content);
    file(`${name}.js`, `require('./${name}').connect();`);
    await expect(callsAfter({ command: `node ${name}.js` })).rejects.toThrow(`Next step: ${wayOut}`);
  });

  it('that names tsx is compiled as by tsx, and needs the tsconfig that it names', async () => {
    file('computed.cjs', 'Object.assign(exports, { run() {} });');
    file('interop.ts', "import { run } from './computed.cjs'; run();");
    expect(await callsAfter({ command: 'tsx interop.ts && tool next' })).toBe('next;');
    await expect(callsAfter({ command: 'tsx --tsconfig none.json interop.ts' })).rejects.toThrow('none.json, cannot be read');
  });

  it('that never exits is ended, and the next one runs', async () => {
    file('stays.js', 'setInterval(() => {}, 5000);');
    expect(await callsAfter({ command: 'node stays.js && tool next' })).toBe('next;');
  });

  it('that fails is reported with its step and its log, and the later steps do not run', async () => {
    const { message, data } = await errorOf(
      callsAfter([{ command: 'tool' }, { command: 'node fails.js && tool' }, () => expect.unreachable()]),
    );
    expect(message).toMatch(
      /failed in step 2 \(node fails\.js && tool\): it exited with code 3\nThe end of its log:\n {2}one\n {2}two\nNext step/,
    );
    expect(data).toEqual({ step: 1, log: ['one', 'two'], setup: ['tool: ran'] });
  });
});

describe('a setup for SQLite', () => {
  it("gives each instance a new database, and leaves the project's own file as it is", async () => {
    const path = fileURLToPath(new URL('dev.db', folder));
    const own = new DatabaseSync(path);
    own.exec('create table t (n); insert into t values (7)');
    own.close();
    const before = readFileSync(path);
    const open = `const db = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(${JSON.stringify(path)});`;
    file('prisma/schema.prisma', 'datasource db {\n provider = "sqlite"\n url = "file:../dev.db"\n}');
    file('prisma/migrations/1_init/migration.sql', 'create table t (n);');
    const setup = [
      { command: 'prisma migrate deploy' },
      file('fill.mjs', `${open} db.exec('pragma journal_mode=wal; insert into t values (1)');`),
    ];
    const body = "db.exec('insert into t values (2)'); return db.prepare('select group_concat(n) as n from t').get().n;";
    expect(await answersOf(open, body, { setup, nodes: 2 })).toEqual(['1,2', '1,2']);
    expect(readFileSync(path)).toEqual(before);
  });

  it("migrates each database of Prisma with whole files, and gives the seed its arguments and Prisma's variables", async () => {
    file('two/package.json', JSON.stringify({ prisma: { seed: 'node seed.js' } }));
    file('two/.env', '\uFEFFHASH=$2b$10$abc');
    file('two/prisma/schema.prisma', 'datasource db {\n provider = "sqlite"\n url = env("DB")\n}');
    file('two/prisma/migrations/1_init/migration.sql', 'create table t (n); create table old (n);\n-- Down migration\ndrop table old;');
    const seed = `const db = new (require('node:sqlite').DatabaseSync)('/lightcone/data/b.db');
      const { names } = db.prepare("select group_concat(name) as names from sqlite_schema where name in ('t', 'old')").get();
      require('node:fs').writeFileSync('/lightcone/data/calls', [names, process.env.HASH, process.argv[2]].join());`;
    file('two/seed.js', seed);
    const deploy = (name: string): string => `DB=file:/lightcone/data/${name}.db prisma migrate deploy`;
    const command = `${deploy('a')} && ${deploy('b')} && prisma db seed -- 'a b'`;
    expect(await callsAfter({ command, cwd: new URL('two', folder) })).toBe('t,$2b$10$abc,a b');
  });
});

describe('a list of steps for PostgreSQL', () => {
  const seed = (url: string): string => `import pg from '${import.meta.resolve('pg')}';
    await new pg.Pool({ connectionString: '${url}' }).query('insert into t values (2)');`;

  it('reaches the simulated server at the address of a real one', async () => {
    let connections = 0;
    const real = createServer((socket) => socket.destroy()).on('connection', () => connections++);
    await new Promise<void>((resolve) => real.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void real.close());
    const address = `127.0.0.1:${(real.address() as { port: number }).port}`;
    file('seed.mjs', seed(`postgres://app:secret@${address}/postgres`));
    const schema = file('schema.sql', 'create table t (n int); create index concurrently on t (n);\ninsert into t values (1)');
    const setup = [schema, { command: 'node seed.mjs' }, async () => (await connectPostgres()).query('insert into t values (3)')];
    const rows = async (): Promise<unknown> => selectOne(await connectPostgres(), 'select array_agg(n) from t');
    expect(await withServer('postgres', rows, { setup, servers: { postgres: { addresses: [address] } } })).toEqual([1, 2, 3]);
    expect(connections).toBe(0);
  });

  it('says what it ran, and another thread takes over the result', async () => {
    file('db/1.up.sql', 'create table t (n int)');
    file('db/1.down.sql', 'drop table t');
    const definition = { ...operations, entry: file('idle.mjs', ''), databases: ['postgres'], setup: ['./db', { command: 'tsc && tool' }] };
    const { program } = searchedProgram(definition, 'test', folder);
    await inTurn(() => undefined);
    expect(setupLinesOf(program)).toEqual([
      './db: applied 1 file (1.up.sql); skipped 1 down file (1.down.sql)',
      'tsc && tool: skipped `tsc`, since a setup does not build; connected to no database',
    ]);
    const other = searchedProgram(definition, 'test', folder).program;
    adoptSetup(other, structuredClone(shareSetup(program)) as SharedSetup);
    const adopted = pendingSetupOf(other)?.result;
    await inTurn(() => undefined);
    expect(pendingSetupOf(other)?.result).toBe(adopted);
    expect(setupLinesOf(other)).toEqual(setupLinesOf(program));
  });
});

describe('a start that fails', () => {
  let count = 0;
  const start = (source: string): Promise<LightconeError> =>
    errorOf(checkProgram({ ...operations, entry: file(`start-${++count}.mjs`, source), nodes: 1, seeds: 1 }));

  it('shows every line of the error, its causes and the log', async () => {
    const { message, data } = await start(
      "console.log('boots'); throw new Error('a\\nb', { cause: new AggregateError([new TypeError('c')]) });",
    );
    expect(message).toMatch(
      /started: Error: a\n {2}b\n.*start-1\.mjs:1.*Caused by: AggregateError.*Caused by: TypeError: c.*log:\n {2}boots\nNext step/s,
    );
    expect(data.log).toEqual(['boots']);
  });

  it('shows the cause of an error that is thrown later', async () => {
    expect((await start("setTimeout(() => { throw new Error('a', { cause: 'b' }); }, 5);")).message).toMatch(/Error: a\n.*Caused by: b/s);
  });

  it('is bounded in size', async () => {
    const source = "for (let i = 0; i < 999; i++) console.log(i, 'x'.repeat(999)); throw new Error('y\\n'.repeat(1e5) + 'last');";
    const { message } = await start(source);
    expect(message.length).toBeLessThan(20_000);
    expect(message).toMatch(/last\n.* 998 x/s);
  });

  it('names the port on which the service listens instead', async () => {
    const { message, data } = await start("import { createServer } from 'node:http'; createServer().listen(3000);");
    expect(message).toMatch(/but on port 3000\nNext step: set `port: 3000`/);
    expect(data.port).toBe(3000);
  });
});
