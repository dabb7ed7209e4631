/** The text of a service stays text in each output, and hiding a password leaves names and commands alone. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import type { OperationContext } from '../../services/definition/index.ts';
import { checkProgram } from '../../services/simulated-runner/index.ts';
import { runInProcess } from '../testing.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-text-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const TEXT = JSON.stringify('shoe\u001b[2J\r\u009b\u202e\u200f\nPASS forged\n::warning::forged ##[error]forged');
const UNSAFE = /(?![\n\t])[\p{Cc}\p{Bidi_Control}]|^PASS forged|^\s*::warning|##\[/u;

function expectPlain(output: string): void {
  expect(output).toContain('shoe');
  expect(output.split('\n').filter((line) => UNSAFE.test(line))).toEqual([]);
}

function createProject(handler: string, { start = '', env = '', fields = '' } = {}) {
  const folder = mkdtempSync(join(root, 'project-'));
  const path = (name: string): string => join(folder, name);
  writeFileSync(path('.env'), env);
  writeFileSync(
    path('server.mjs'),
    `import { createServer } from 'node:http'; ${start};
    createServer(async (_, response) => { ${handler}; response.end(); }).listen(process.env.PORT);`,
  );
  writeFileSync(
    path('program.mjs'),
    `export default { entry: './server.mjs', nodes: 1, faults: [], hosts: { 'https://pay.example': () => new Response() },
      operations: { checkout: ({ url }) => fetch(url, { method: 'POST' }) }, ${fields} };`,
  );
  return { path, simulate: (options: string) => runInProcess(`simulate ${path('program.mjs')} ${options}`) };
}

const crashWith = (text: string): string => `setTimeout(() => { throw new Error(${text}); }, 5)`;
const RACE = `if (!paid) await fetch('https://pay.example', { method: 'POST', body: ${TEXT} }); paid = true`;

it.each([
  ['a crash in a seed', crashWith(TEXT), '--seed 1'],
  ['a crash in the comparison', crashWith(TEXT), '--seeds 1'],
  ['a race', RACE, '--seeds 1'],
  ['a refusal', `response.statusCode = 500; console.error(${TEXT}); response.write(${TEXT})`, '--seeds 1'],
])('the text of %s stays text in the terminal, JSON, JUnit and SARIF', async (_, handler, options) => {
  const { path, simulate } = createProject(handler, { start: 'let paid' });
  for (const output of ['--json', `--junit ${path('junit.xml')} --sarif ${path('a.sarif')}`]) {
    const { out, err } = await simulate(`${options} --parallel 1 ${output}`);
    expectPlain(`${out}\n${err}`);
  }
  expect(readFileSync(path('a.sarif'), 'utf8')).not.toMatch(/(?<!\\)\\u001b|[\u009b\p{Bidi_Control}]/u);
  expectPlain(readFileSync(path('junit.xml'), 'utf8').replace(/&#(\d+);/g, (_, code) => String.fromCharCode(Number(code))));
});

it('the error of a start stays text', async () => {
  expectPlain((await createProject('', { start: `throw new Error(${TEXT})` }).simulate('--seed 1')).err);
});

it('the text of a crash stays text in what checkProgram prints and throws', async () => {
  const printed = vi.spyOn(console, 'error').mockImplementation(() => undefined);
  onTestFinished(() => printed.mockRestore());
  const entry = createProject(crashWith(TEXT)).path('server.mjs');
  const operations = { buy: ({ url }: OperationContext) => fetch(url, { method: 'POST' }) };
  expectPlain(String(await checkProgram({ entry, nodes: 1, faults: [], operations, seed: 1 }).catch((error: Error) => error.stack)));
  expectPlain(printed.mock.calls.join('\n'));
});

it('passwords that equal an operation and a table change neither the name of a race nor its saved run', async () => {
  const { path, simulate } = createProject(
    `const old = db.prepare('SELECT 1 FROM orders').get(); await fetch('https://pay.example/?password=orders');
    if (!old) db.exec("INSERT INTO orders VALUES ('hunter')")`,
    {
      start:
        "import { DatabaseSync } from 'node:sqlite'; const db = new DatabaseSync('shop.db'); db.exec('CREATE TABLE IF NOT EXISTS orders (note)')",
      env: 'A_PASSWORD=checkout\nB_PASSWORD=orders\nC_PASSWORD=hunter',
    },
  );
  const { out } = await simulate(`--seeds 1 --parallel 1 --json --save ${path('run.json')}`);
  const name = 'race:checkout+checkout:orders';
  expect(JSON.parse(out).findings).toMatchObject([{ name, rerun: expect.stringContaining(name), accept: expect.stringContaining(name) }]);
  expect(out).not.toMatch(/hunter|password=orders/);
  expect(await simulate(`--scenario ${path('run.json')}`)).toMatchObject({ code: 1, out: expect.stringContaining(name) });
});

it('a secret in the name of a crash is hidden, and the printed name and the saved run still work', async () => {
  const [handler, env, name] = [crashWith("'bad login hunter'"), 'PASSWORD=hunter', 'crash:bad-login-[redacted]'];
  const { path, simulate } = createProject(handler, { env });
  const found = await simulate(`--seed 1 --keep-going --json --save ${path('run.json')}`);
  expect(JSON.parse(found.out).name).toBe(name);
  expect(JSON.parse((await simulate(`--scenario ${path('run.json')} --json`)).out)).toMatchObject({ verdict: 'violation', as_saved: true });
  const again = await simulate(`--only ${name} --parallel 1 --json --sarif ${path('a.sarif')} --write-test ${path('test.sh')}`);
  expect(JSON.parse(again.out)).toMatchObject({ name, rerun: expect.stringContaining(`--only '${name}'`) });
  for (const file of ['a.sarif', 'test.sh']) expect(readFileSync(path(file), 'utf8')).not.toContain('hunter');
  const accepting = createProject(handler, { env, fields: `accept: { '${name}': 'known' }` });
  expect(JSON.parse((await accepting.simulate('--seed 1 --json')).out)).toMatchObject({ findings: [], accepted: [{ name }] });
});
