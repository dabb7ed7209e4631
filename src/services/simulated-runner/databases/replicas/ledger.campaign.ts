/** The ledger beside an oracle that knows nothing of it: the rows that clients were told of, and the rows that they find. */
import { afterAll, describe, expect, it } from 'vitest';
import { EXAMPLE_SEEDS } from '../../../../../test/support/level.ts';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import { simulate } from '../../../../simulator/index.ts';
import { type CheckContext, defaultFaults, type OperationContext } from '../../../definition/index.ts';
import { inTurn } from '../../run/simulation.ts';
import { searchedProgram } from '../../search/searched-program.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import { replicaGoal } from './coverage.ts';

afterAll(createFolder());
Object.assign(process.env, threadedServers[1].env);

const stores = {
  postgres: {
    start: `import pg from '${import.meta.resolve('pg')}';
      const ignore = () => undefined;
      const [primary, replica] = [process.env.DATABASE_URL, process.env.DATABASE_REPLICA_URL].map((connectionString) =>
        new pg.Pool({ connectionString, query_timeout: 20_000 }).on('error', ignore).on('connect', (client) => client.on('error', ignore)));
      const write = (id) => primary.query('INSERT INTO t (id) VALUES ($1)', [id]);
      const has = async (id) => (await replica.query('SELECT id FROM t WHERE id = $1', [id])).rowCount === 1;`,
    setup: async (): Promise<void> => {
      const { default: pg } = await import('pg');
      const client = new pg.Client('postgres://postgres@postgres/postgres');
      await client.connect();
      await client.query('CREATE TABLE t (id int)');
      await client.end();
    },
    stored: async ({ sql }: CheckContext) => (await sql('SELECT id FROM t')).map(({ id }) => Number(id)),
  },
  redis: {
    start: `import Redis from '${import.meta.resolve('ioredis')}';
      const options = { autoResendUnfulfilledCommands: false, commandTimeout: 20_000, reconnectOnError: ({ message }) => message.startsWith('READONLY') };
      const [primary, replica] = [process.env.REDIS_URL, process.env.REDIS_REPLICA_URL].map((url) => new Redis(url, options).on('error', () => undefined));
      const write = (id) => primary.set(id, 1);
      const has = async (id) => (await replica.get(id)) !== null;`,
    setup: undefined,
    stored: async ({ redis }: CheckContext) => (await redis<string[]>('KEYS', '*')).map(Number),
  },
  mongodb: {
    start: `import { MongoClient } from '${import.meta.resolve('mongodb')}';
      const t = new MongoClient(process.env.MONGODB_REPLICA_URL, { w: 1, retryWrites: false }).db().collection('t');
      const write = (_id) => t.insertOne({ _id });
      const has = async (_id) => (await t.findOne({ _id })) !== null;`,
    setup: undefined,
    stored: async ({ mongodb }: CheckContext) => (await mongodb?.({ find: 't' }))?.map(({ _id }) => Number(_id)) ?? [],
  },
};

interface Seen {
  readonly seed: number;
  /** Rows that were acknowledged to the service and are gone, and all rows that are not there. */
  readonly missing: readonly [acknowledged: number, all: number];
  readonly lostWrites: number;
  readonly failovers: number;
  readonly readMissedRow: boolean;
  readonly hasUnansweredRead: boolean;
  readonly isStale: boolean;
}

async function runSeeds(database: keyof typeof stores, replicas: object, seeds: number): Promise<readonly Seen[]> {
  const { start, setup, stored } = stores[database];
  const handle = `const id = request.url.slice(1); await write(id); return String(await has(id).catch(() => 'unknown'));`;
  let seen: Omit<Seen, 'seed' | 'isStale'> | undefined;
  const definition = {
    services: { api: { entry: writeService(`${start}\n${serving(handle)}`) } },
    databases: [database],
    replicas: { [database]: replicas },
    engine: 'real',
    setup,
    operations: { write: ({ url, id }: OperationContext) => fetch(`${url}/${id}`) },
    async check(context: CheckContext) {
      const { history, failovers = [] } = context;
      const rows = await stored(context);
      const gone = history.filter(({ id }) => !rows.includes(id));
      seen = {
        missing: [gone.filter(({ ok }) => ok).length, gone.length],
        lostWrites: failovers.reduce((sum, { lostWrites }) => sum + lostWrites, 0),
        failovers: failovers.length,
        readMissedRow: history.some(({ id, value }) => value === false && rows.includes(id)),
        hasUnansweredRead: history.some(({ value }) => value !== true),
      };
    },
    settleMs: 0,
  };
  const { subject, plan } = searchedProgram(definition, 'test', folder);
  const all: Seen[] = [];
  for (let seed = 1; seed <= seeds; seed++) {
    seen = undefined;
    const { violation, coverage } = await inTurn(() => simulate(subject, plan?.(seed, 1, defaultFaults) as never));
    expect([seed, violation, seen === undefined]).toEqual([seed, null, false]);
    all.push({ ...(seen as unknown as Seen), seed, isStale: coverage.has(replicaGoal(database, 'staleRead')) });
  }
  return all;
}

describe.each([
  ['postgres', { count: 2 }, 100],
  ['redis', { count: 2 }, 100],
  ['redis', { count: 1, sentinels: 3 }, 33],
  ['mongodb', { count: 2 }, 33],
] as const)('%s with %j', (database, replicas, seeds) => {
  it('counts the writes that are gone as lost, and the reads that missed a row as stale', { timeout: 3_600_000 }, async () => {
    const runs = await runSeeds(database, replicas, seeds);
    // The answer to a write may be lost on its way, so the service knows of fewer than the server has acknowledged.
    expect(runs.filter(({ missing: [least, most], lostWrites }) => lostWrites < least || lostWrites > most)).toEqual([]);
    expect(runs.filter(({ readMissedRow, isStale, hasUnansweredRead }) => (isStale ? !hasUnansweredRead : readMissedRow))).toEqual([]);
    expect(runs.filter(({ missing }) => missing[0] > 0).length).toBeGreaterThan(seeds / 20);
    expect(runs.filter(({ readMissedRow }) => readMissedRow).length).toBeGreaterThan(seeds / 20);
  });
});

it.for([
  [{ count: 1, synchronous: true }, 2 * EXAMPLE_SEEDS],
  [{ count: 2, synchronous: true }, EXAMPLE_SEEDS],
] as const)('with %j no acknowledged commit is lost in %i seeds', { timeout: 3_600_000 }, async ([replicas, seeds]) => {
  const runs = await runSeeds('postgres', replicas, seeds);
  expect(runs.filter(({ missing, lostWrites }) => missing[0] + lostWrites > 0)).toEqual([]);
  expect(runs.filter(({ failovers }) => failovers > 0).length).toBeGreaterThan(seeds / 5);
});
