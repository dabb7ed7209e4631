/** The serial comparison on small services. The zoo in bench/zoo has many more, on all databases. */

import { afterAll, describe, expect, it } from 'vitest';
import type { OperationContext } from '../../../definition/index.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import { searchProgram } from '../search.ts';
import { searchedProgram } from '../searched-program.ts';
import { type ComparisonRequest, compareAgain, compareWithSerialRuns } from './compare.ts';

afterAll(createFolder());

const SQLITE = `
  const db = new (await import('node:sqlite')).DatabaseSync(process.env.DATA_DIR + '/shop.db');
  db.exec('CREATE TABLE IF NOT EXISTS sales (id INTEGER PRIMARY KEY, buyer TEXT); CREATE TABLE IF NOT EXISTS receipts (buyer TEXT)');
  const count = (where = '') => db.prepare('SELECT count(*) AS n FROM sales ' + where).get().n;
  const refuse = (response) => void (response.statusCode = 409);`;
const ASK = "await fetch('https://rates.example/');";
const SELL = "db.prepare('INSERT INTO sales (buyer) VALUES (?)').run(request.url);";
const RECEIPT = "db.prepare('INSERT INTO receipts VALUES (?)').run(request.url);";
const OVERSELLS = `if (count() >= 3) return refuse(response); ${ASK} ${SELL}`;
const SELLS_SAFELY = `${ASK} if (count() >= 3) return refuse(response); ${SELL}`;

const buy = ({ url, id }: OperationContext) => fetch(`${url}/${id}`, { method: 'POST' });
const programOf = (handler: string, more: object = {}) =>
  searchedProgram(
    {
      services: { api: { entry: writeService(SQLITE + serving(handler)) } },
      hosts: { 'https://rates.example': () => new Response('1') },
      operations: { buy },
      faults: [],
      ...more,
    },
    'test',
    folder,
  );
const compare = (handler: string, more?: object, request: Partial<ComparisonRequest> = {}) =>
  compareWithSerialRuns(programOf(handler, more), { nodes: 1, faults: [], keepGoing: true, ...request });

describe('overlapping requests', () => {
  it('exceed a limit one call before it, and the saved run passes once the service is fixed', async () => {
    const { findings } = await compare(OVERSELLS);
    expect(findings.map(({ name, summary, details }) => [name, summary, details[2]])).toEqual([
      [
        'race:buy+buy:sales',
        'one after the other: 1 row added to sales; overlapping: 2, and 2 calls succeed instead of 1',
        'Sent beforehand: buy (2 times).',
      ],
    ]);
    expect(findings[0]?.cause?.statements.at(-1)).toMatchObject({
      text: expect.stringMatching(/^INSERT INTO sales/),
      source: { line: expect.any(Number) },
    });
    const saved = JSON.parse(JSON.stringify(findings[0]?.failure.plan));
    const again = async (handler: string) => (await compareAgain(programOf(handler), saved)).findings.map(({ name }) => name);
    expect(await again(OVERSELLS)).toEqual(['race:buy+buy:sales']);
    expect(await again(OVERSELLS.replace('example/', 'example/renamed'))).toEqual(['race:buy+buy:sales']);
    expect(await again(SELLS_SAFELY)).toEqual([]);
  });

  it('pass if the service is correct, and an operation that never succeeds is listed', async () => {
    const result = await compare(`if (request.method === 'PUT') return refuse(response); ${SELLS_SAFELY}`, {
      operations: { buy, edit: ({ url }: OperationContext) => fetch(url, { method: 'PUT' }) },
    });
    expect(result).toMatchObject({ findings: [], left: [], gaps: [], notTested: [expect.stringMatching(/edit.*HTTP_409/)] });
  });

  it("lose an update in a process's memory, which a later read shows", async () => {
    const handler = `if (request.method === 'GET') return String(globalThis.n); const n = globalThis.n ?? 0; ${ASK} globalThis.n = n + 1;`;
    const { findings } = await compare(handler, { operations: { buy, total: ({ url }: OperationContext) => fetch(url) } });
    expect(findings.map(({ summary }) => summary)).toEqual(['one after the other: a later total gets 2; overlapping: 1']);
  });
});

it('two readers that share only a variable get the same answer', async () => {
  const as =
    (user: string) =>
    ({ url }: OperationContext) =>
      fetch(`${url}/${user}`);
  const { findings } = await compare(`globalThis.user = request.url; ${ASK} return globalThis.user;`, {
    operations: { ann: as('ann'), bob: as('bob') },
  });
  expect(findings.map(({ summary }) => summary)).toEqual(['one after the other: ann gets /ann; overlapping: /bob']);
});

describe('a kill between two writes', () => {
  const once = (writes: string): string => `if (count("WHERE buyer = '" + request.url + "'") > 0) return refuse(response); ${writes}`;

  it('leaves half-done work, but not within a transaction', async () => {
    const summaries = async (writes: string) =>
      (await compare(once(writes), {}, { faults: ['kill'] })).findings.map(({ summary }) => summary);
    expect(await summaries(SELL + RECEIPT)).toEqual(['sent twice: 1 row added to receipts; interrupted: 0, and the retry still gets 409']);
    expect(await summaries(`db.exec('BEGIN'); ${SELL + RECEIPT} db.exec('COMMIT');`)).toEqual([]);
  });
});

it('a comparison that is stopped says what is left', async () => {
  const { left } = await compare(SELLS_SAFELY, {}, { onProgress: ({ pairs }) => pairs.total === 0 });
  expect(left).toEqual(['1 of 1 pair', '1 of 1 three-request case']);
});

it('too many operations and an unknown name are refused before any run', async () => {
  const operations = Object.fromEntries(Array.from({ length: 301 }, (_, i) => [`buy${i}`, buy]));
  await expect(compare('throw 1', { operations })).rejects.toThrow('has 301 `operations`, and at most 300 can be compared');
  await expect(compare('throw 1', {}, { only: 'nonsense' })).rejects.toThrow('"nonsense" is no finding of the comparison');
});

it('an operation may be named `cas`, which traces reserve', async () => {
  const { findings, result } = await searchProgram(programOf(SELLS_SAFELY, { operations: { cas: buy } }), { firstSeed: 1, seeds: 1 });
  expect({ findings, runs: result.runs }).toEqual({ findings: [], runs: 1 });
});
