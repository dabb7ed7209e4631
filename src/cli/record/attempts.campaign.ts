/** `record` in projects whose first attempt fails. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { programPath } from '../../clusters/nemesis/index.ts';
import { whyNoFence } from '../../services/real-runner/index.ts';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const root = mkdtempSync(join(tmpdir(), 'lightcone-attempts-'));
afterAll(() => rmSync(root, { recursive: true }));

function createProject(files: object, dependencies: object = { pg: '*' }): string {
  const folder = mkdtempSync(join(root, 'project-'));
  const manifest = JSON.stringify({ scripts: { start: 'node server.js' }, dependencies });
  for (const [name, text] of Object.entries({ 'package.json': manifest, ...files })) writeFileSync(join(folder, name), text);
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(CHECKOUT, join(folder, 'node_modules/lightcone'));
  symlinkSync(join(CHECKOUT, 'node_modules/pg'), join(folder, 'node_modules/pg'));
  return folder;
}

async function record(cwd: string, path = 'notes', interruptAt?: string) {
  const child = spawn(process.execPath, [join(CHECKOUT, 'bin/lightcone.js'), 'record', '--run', `curl -sd '' $BASE_URL/${path}`], { cwd });
  let out = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data) => {
      out += data;
      if (interruptAt !== undefined && out.includes(interruptAt) && !child.killed) child.kill('SIGINT');
    });
  await once(child, 'close');
  return { out, definition: readFileSync(join(cwd, 'lightcone/program.mjs'), 'utf8') };
}

const server = (options = '', port = 'process.env.PORT'): string => `
const db = new (require('pg').Pool)(${options});
db.query('CREATE TABLE IF NOT EXISTS notes (id serial PRIMARY KEY)').then(() => require('http').createServer(async (request, response) => {
  if (request.url.includes('.')) await fetch('http:/' + request.url);
  if (request.method === 'POST') await db.query('INSERT INTO notes DEFAULT VALUES');
  response.writeHead(process.env.DEBUG === 'False' ? 500 : 200).end('{}');
}).listen(${port}), () => process.exit(1));`;
const WAITS_FOR_BROKER = "console.log('Error: no queue'); setInterval(() => require('net').connect(9092).on('error', () => {}), 2000);";

describe.skipIf(whyNoFence() !== null || programPath('nft') === null)('with the fence and nftables', { timeout: 240_000 }, () => {
  it('a command that hangs after an error gives way to the next, whose HTTP port is found', async () => {
    const other = `require('net').createServer().listen(3001); ${server('', '3002')}`;
    const { out, definition } = await record(
      createProject({ 'server.js': WAITS_FOR_BROKER, 'other.js': other, Procfile: 'web: node other.js' }),
    );
    expect(out).toMatch(/it prints: Error: no queue.*a timeout.*Kafka at localhost:9092.*node other\.js.*Saved 1 operation/s);
    expect(definition).toContain('port: 3002');
  });

  it('a failure that each attempt repeats is logged once, and gets one piece of advice', async () => {
    const { out } = await record(createProject({ 'server.js': "throw new Error('no licence');" }));
    expect(out.match(/^ {2}web-1 does not start/gm)).toHaveLength(1);
    expect(out).toContain('  the same failure\n');
    expect(out.match(/correct its command|Change the `command`/g)).toHaveLength(1);
  });

  it('the databases, their ports and their names are those that the service uses', async () => {
    const folder = createProject({ 'server.js': server("{ port: 6543, database: 'shop' }") }, { pg: '*', mysql2: '*', redis: '*' });
    const { definition } = await record(folder);
    for (const part of ["databases: ['postgres']", 'localhost:6543', "['shop']"]) expect(definition).toContain(part);
  });

  it("a socket that does not exist is served, and a port that seems to be the database's is the service's", async () => {
    const config = JSON.stringify({ type: 'postgres', port: 4567, database: { host: root } }, null, 2);
    const { out } = await record(createProject({ 'config.json': config, 'server.js': server(`{ host: '${root}' }`, '4567') }));
    expect(out).toMatch(/EADDRINUSE.*Saved 1 operation/s);
  });

  it("an example's value that breaks the first page is dropped, and each recording adds stubs", async () => {
    const folder = createProject({ 'server.js': server(), '.env.example': 'DEBUG=False\nTITLE=Notes' });
    expect((await record(folder, 'one.example')).out).toMatch(/status 500.*example values: DEBUG\./s);
    expect((await record(folder, 'two.example')).definition).toMatch(/TITLE: 'Notes'.*two\.example.*one\.example/s);
  });

  it('`record` regenerates a definition whose service did not start, unless the user has edited the file', async () => {
    const folder = createProject({ 'server.js': "throw new Error('no licence');" });
    const { definition } = await record(folder);
    writeFileSync(join(folder, 'other.js'), server());
    writeFileSync(join(folder, 'Procfile'), 'web: node other.js');
    writeFileSync(join(folder, 'lightcone/program.mjs'), `${definition}// edited`);
    expect(await record(folder)).toEqual({ out: expect.stringContaining('no licence'), definition: `${definition}// edited` });
    writeFileSync(join(folder, 'lightcone/program.mjs'), definition);
    expect((await record(folder)).out).toMatch(/so it is replaced.*Saved 1 operation/s);
  });

  it('Ctrl-C keeps the draft', async () => {
    const { out, definition } = await record(createProject({ 'server.js': WAITS_FOR_BROKER }), 'notes', 'it prints');
    expect(out).toContain('has the draft that got furthest');
    expect(definition).toContain('node server.js');
  });
});
