/** The serial comparison lets replicas lag behind one operation. */
import { afterAll, describe, expect, it } from 'vitest';
import type { OperationContext } from '../../../definition/index.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import { searchedProgram } from '../searched-program.ts';
import { compareWithSerialRuns } from './compare.ts';

afterAll(createFolder());

/** POST stores an order, and GET runs `read`. */
const shop = (read: string): string => `
  const { default: pg } = await import(${JSON.stringify(import.meta.resolve('pg'))});
  const [primary, replica] = ['DATABASE_URL', 'DATABASE_REPLICA_URL'].map((name) => new pg.Pool({ connectionString: process.env[name] }));
  await primary.query('CREATE TABLE IF NOT EXISTS orders (id int PRIMARY KEY, is_known boolean)');
  ${serving(`
    const id = request.url.slice(1);
    const isIn = async (pool) => (await pool.query('SELECT id FROM orders WHERE id = $1', [id])).rowCount === 1;
    if (request.method === 'POST') return void (await primary.query('INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING', [id]));
    ${read}`)}`;

async function findingsOf(read: string): Promise<readonly string[]> {
  const definition = {
    services: { api: { entry: writeService(shop(read)) } },
    databases: ['postgres'],
    replicas: { postgres: 1 },
    operations: {
      async order({ url, id }: OperationContext) {
        await fetch(`${url}/${id}`, { method: 'POST' });
        return fetch(`${url}/${id}`);
      },
    },
  };
  const request = { nodes: 1, faults: ['replica-lag'], keepGoing: true } as const;
  const { findings, gaps } = await compareWithSerialRuns(searchedProgram(definition, 'test', folder), request);
  return [...findings.map(({ name, summary }) => `${name}: ${summary}`), ...gaps];
}

describe('the comparison under replication lag', { timeout: 120_000 }, () => {
  it.each([
    ['fails', "if (!(await isIn(replica))) throw new Error('no such order');", /^error:order: .* lag: it gets 500 "no such order"/],
    ['misses its own write', 'return JSON.stringify({ isFound: await isIn(replica) });', /^answer:order: .* lag: isFound = false/],
    [
      'stores a stale value',
      "await primary.query('UPDATE orders SET is_known = $2 WHERE id = $1', [id, await isIn(replica)]);",
      /^race:order:orders: .* lag: is_known = false/,
    ],
  ])('finds an operation that %s', async (_, read, finding) => {
    expect(await findingsOf(read)).toEqual([expect.stringMatching(finding)]);
  });

  it.each([
    ['falls back to the primary', "return (await isIn(replica)) ? 'replica' : (await isIn(primary)) && 'primary';"],
    ['waits for the replica', 'while (!(await isIn(replica))) await new Promise((resolve) => setTimeout(resolve, 100));'],
    ['asks the client to try again', 'if (!(await isIn(replica))) response.writeHead(503);'],
  ])('passes a service that %s', async (_, read) => {
    expect(await findingsOf(read)).toEqual([]);
  });
});
