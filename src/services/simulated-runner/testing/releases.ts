/** For tests: two releases of small services in folders of their own, and a search of their rollouts. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { JudgedProgram } from '../search/findings/outcome.ts';
import { type ProgramSearch, searchProgram } from '../search/search.ts';
import { type SearchedProgram, searchedProgram } from '../search/searched-program.ts';
import { folder } from '../testing.ts';

type Files = { readonly [path: string]: string };

let projects = 0;

/** Gives a service `db`, a pool, and `rows(sql, ...values)`. */
export const WITH_POSTGRES = `
  const db = new (await import('${import.meta.resolve('pg')}')).default.Pool({ connectionString: process.env.DATABASE_URL });
  db.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));
  const rows = async (sql, ...values) => (await db.query(sql, values)).rows;`;

/** A server for `/ACTION/KEY`. `actions` is the text of an object of functions, whose results are sent as JSON. */
export const servingActions = (actions: string, start = ''): string => `${start}
  const actions = ${actions};
  (await import('node:http')).createServer(async (request, response) => {
    const [, name, key] = request.url.split('/');
    try {
      const result = await actions[name]?.(key, request);
      response.writeHead(result === undefined ? 404 : 200).end(JSON.stringify(result));
    } catch (error) {
      response.writeHead(500).end(error.message);
    }
  }).listen(process.env.PORT);`;

export const operationsFor = (...names: readonly string[]): object =>
  Object.fromEntries(names.map((name) => [name, ({ url, round }: { url: string; round: number }) => fetch(`${url}/${name}/${round}`)]));

/** The new release has the files of the old one, and `changes`. The default is two instances of `new/server.mjs`. */
export function upgradeOf(old: Files, changes: Files, definition: object): SearchedProgram {
  const base = new URL(`project-${++projects}/`, folder);
  for (const [release, files] of Object.entries({ old, new: { ...old, ...changes } }))
    for (const [name, text] of Object.entries(files)) {
      const path = fileURLToPath(new URL(`${release}/${name}`, base));
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
  const start = 'services' in definition ? {} : { entry: 'new/server.mjs', nodes: 2 };
  return searchedProgram({ ...start, upgradeFrom: './old', compare: false, ...definition }, 'test', base);
}

export interface Searched {
  readonly judged: JudgedProgram;
  /** The verdict, and then the name of each finding or the reason of `unknown`. */
  readonly outcome: readonly string[];
  /** The summary and the details of all findings. */
  readonly text: string;
}

export async function searchRollouts(simulated: SearchedProgram, seeds: number, more: Partial<ProgramSearch> = {}): Promise<Searched> {
  const judged = await searchProgram(simulated, { firstSeed: 1, seeds, ...more });
  return {
    judged,
    outcome: [judged.verdict, ...(judged.verdict === 'unknown' ? [judged.reason] : judged.findings.map(({ name }) => name))],
    text: judged.findings.flatMap(({ summary, details }) => [summary, ...details]).join('\n'),
  };
}
