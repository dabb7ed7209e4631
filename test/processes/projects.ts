/** Small projects in a temporary folder, as the runner of real processes gets them. */
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { onTestFinished } from 'vitest';
import { realProgramOf } from '../../src/services/project-reader/index.ts';
import { type RealProgram, type RealResult, type SearchOptions, searchProcesses } from '../../src/services/real-runner/index.ts';

export const requireOf = (name: string): string => `require(${JSON.stringify(createRequire(import.meta.url).resolve(name))})`;

/** The folder is removed after the test. */
export function writeProject(files: { readonly [name: string]: string }): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'lc-project-')));
  chmodSync(folder, 0o755);
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

export const programIn = (folder: string, definition: object, isFenced = true): RealProgram =>
  realProgramOf(definition, 'program.mjs', pathToFileURL(join(folder, 'program.mjs')), { isFenced });

export const search = (program: RealProgram, options: Partial<SearchOptions> = {}): Promise<RealResult> =>
  searchProcesses(program, { isFenced: true, skipsTime: true, keepGoing: true, interruptions: [], ...options });

/** A service of Node.js. `handler` is the body of an async function with `request`, `response` and `sql`, and begins on line 4. */
export const service = (
  handler: string,
  port = 'process.env.PORT',
): string => `const pool = new (${requireOf('pg')}.Pool)().on('error', () => {});
const sql = async (text, values) => (await pool.query(text, values)).rows;
require('node:http').createServer(async (request, response) => { try {
${handler}
response.end(); } catch (error) { response.writeHead(500).end(String(error)); } }).listen(${port});`;

export const STOCK = 'CREATE TABLE stock (id int PRIMARY KEY, amount int); INSERT INTO stock VALUES (1, 100);';
export const LOST_UPDATE = `const [{ amount }] = await sql('SELECT amount FROM stock');
await sql('UPDATE stock SET amount = $1', [amount - 1]);`;

export const shop = {
  entry: './server.cjs',
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { buy: ({ url }: { readonly url: string }) => fetch(url, { method: 'POST' }) },
};
