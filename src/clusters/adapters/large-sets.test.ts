/** A set that is larger than one answer: it is read in pieces, all of one moment. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Address } from '../nemesis/index.ts';
import { http, type Piece, postgresAnswer, protocols, ScriptedServer } from './testing-servers.ts';

const server = new ScriptedServer();
let address: Address;
beforeAll(async () => {
  address = await server.listen();
});
afterAll(() => server.close());

const PAGE = 10_000;
const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** What is read, and what the client asked after its greeting. */
async function read(system: 'etcd' | 'postgres' | 'redis-sentinel', answers: readonly Buffer[]): Promise<readonly [unknown, string[]]> {
  const { client, greeting } = protocols[system];
  const asked: string[] = [];
  const noted = answers.map(
    (answer): Piece =>
      (question) => {
        asked.push(question.toString('latin1'));
        return answer;
      },
  );
  server.script = [...greeting, ...noted];
  const opened = client(address, { workload: 'set', node: 'n1', name: 'client-1', timeoutMs: 20_000 });
  const { value } = await opened.invoke({ f: 'read' });
  await opened.close();
  return [value, asked];
}

it('etcd: from the key after the last one, at the revision of the first page', async () => {
  const page = (elements: readonly number[], revision: number): Buffer =>
    http(
      JSON.stringify({
        header: { revision: String(revision) },
        kvs: elements.map((element) => ({ key: base64(`s/${element}`), value: base64(String(element)) })),
      }),
    );
  const [value, asked] = await read('etcd', [page(numbers(0, PAGE), 7), page(numbers(PAGE, PAGE + 3), 9)]);
  expect(value).toEqual(numbers(0, PAGE + 3));
  expect(asked[1]).toContain(`"key":"${base64(`s/${PAGE - 1}\0`)}"`);
  expect(asked[1]).toContain('"revision":7');
});

it('postgres: by a cursor, which sees one snapshot', async () => {
  const rows = (elements: readonly number[]): Buffer => postgresAnswer(`FETCH ${elements.length}`, ...elements.map(String));
  const [value, asked] = await read('postgres', [rows(numbers(0, PAGE)), rows(numbers(PAGE, PAGE + 3)), postgresAnswer('COMMIT')]);
  expect(value).toEqual(numbers(0, PAGE + 3));
  expect(asked.map((text) => /BEGIN|FETCH|COMMIT/.exec(text)?.[0])).toEqual(['BEGIN', 'FETCH', 'COMMIT']);
});

it('redis: until the cursor is back at its beginning; what comes twice is there once', async () => {
  const page = (cursor: string, elements: readonly string[]): Buffer =>
    Buffer.from(`*2\r\n$${cursor.length}\r\n${cursor}\r\n*${elements.length}\r\n${elements.map((one) => `$1\r\n${one}\r\n`).join('')}`);
  const [value, asked] = await read('redis-sentinel', [page('17', ['1', '2']), page('0', ['2', '3'])]);
  expect(value).toEqual([1, 2, 3]);
  expect(asked[1]).toContain('\r\n17\r\n');
});
