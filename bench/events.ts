/**
 * The event store against plain statements on a table with the same columns and guarantees: a transaction reads the version
 * of the stream, inserts, and waits for the disk. Both take turns with every append; medians. Then a long history of 10
 * million events (or EVENTS), in streams of 1,000 and more. In PostgreSQL also beside Emmett, and ten times the data for the costs
 * that could grow faster.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import pg from 'pg';
import { type Event, openEventStore } from '../src/libraries/event-store/index.ts';
import { hasPostgres, ownPostgres } from '../test/support/own-postgres.ts';
import { besideEmmett } from './events-emmett.ts';
import { growth } from './events-growth.ts';
import { FASTER, type Figure, median, NO_SLOWER, type Side, type Timing } from './measure.ts';

export const name = 'events';

const ACCOUNTS = 100_000;
const BATCH = 1000;
const LONG_HISTORY = Number(process.env.EVENTS ?? 10_000_000);
/** Each side of `--against` writes its own history. */
const COMPARED_HISTORY = 500_000;

type Deposited = Event<'Deposited', { readonly amount: number; readonly by: string }>;
const deposited = (amount: number): Deposited => ({ type: 'Deposited', data: { amount, by: 'ann' } });

/** What somebody would write who has no event store. */
interface Plain {
  append(stream: string, added: readonly Deposited[]): Promise<void>;
  close(): Promise<void>;
}

function plainSqlite(path: string): Plain {
  const database = new DatabaseSync(path);
  database.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
    CREATE TABLE events (position INTEGER PRIMARY KEY, stream TEXT, version INTEGER, type TEXT, time INTEGER, data TEXT);
    CREATE INDEX events_of_stream ON events (stream)`);
  const last = database.prepare('SELECT version FROM events WHERE stream = ? ORDER BY position DESC LIMIT 1');
  const insert = database.prepare('INSERT INTO events (stream, version, type, time, data) VALUES (?, ?, ?, ?, ?)');
  return {
    async append(stream, added) {
      database.exec('BEGIN IMMEDIATE');
      let version = (last.get(stream)?.version ?? 0) as number;
      for (const { type, data } of added) insert.run(stream, ++version, type, Date.now(), JSON.stringify(data));
      database.exec('COMMIT');
    },
    async close() {
      database.close();
    },
  };
}

async function plainPostgres(address: string): Promise<Plain> {
  const client = new pg.Client({ connectionString: address });
  await client.connect();
  const query = async (text: string, ...values: readonly unknown[]): Promise<unknown> =>
    (await client.query({ text, values: [...values], rowMode: 'array' })).rows[0]?.[0];
  await query(`CREATE TABLE events (position bigserial PRIMARY KEY, stream text, version int, type text, time bigint, data json,
    UNIQUE (stream, version))`);
  return {
    async append(stream, added) {
      await query('BEGIN ISOLATION LEVEL REPEATABLE READ');
      let version = Number((await query('SELECT max(version) FROM events WHERE stream = $1', stream)) ?? 0);
      for (const { type, data } of added)
        await query(
          'INSERT INTO events (stream, version, type, time, data) VALUES ($1, $2, $3, $4, $5) RETURNING position',
          ...[stream, ++version, type, Date.now(), JSON.stringify(data)],
        );
      await query('COMMIT');
    },
    close: () => client.end(),
  };
}

/** Each append of the store has one of the plain statements as its neighbour, so that both meet the same noise. */
async function appends(what: string, where: string, plain: Plain, batch: number, count: number, bar: string): Promise<Figure> {
  const store = openEventStore<Deposited>(where);
  const added = Array.from({ length: batch }, (_, i) => deposited(i));
  const ours: number[] = [];
  const theirs: number[] = [];
  const turns = [
    { times: ours, append: (stream: string): Promise<unknown> => store.append(stream, added) },
    { times: theirs, append: (stream: string): Promise<unknown> => plain.append(stream, added) },
  ];
  for (let i = 0; i < count; i++) {
    for (const { times, append } of turns) {
      const start = performance.now();
      await append(`account-${i % 100}`);
      times.push(performance.now() - start);
    }
    turns.reverse();
  }
  await store.close();
  await plain.close();
  const note = `${median(ours).toFixed(2)} ms, plain ${median(theirs).toFixed(2)} ms`;
  const metric = `${what}, ${batch === 1 ? 'single appends' : `appends of ${batch} events`}, speed of plain statements`;
  return { metric, value: (100 * median(theirs)) / median(ours), unit: '% of the plain speed', bar, note };
}

async function inPostgres(): Promise<Figure[]> {
  if (!hasPostgres) return [];
  const server = await ownPostgres();
  try {
    const [store, plain] = [await server.database('store'), await server.database('plain')];
    const single = await appends('PostgreSQL', store, await plainPostgres(plain), 1, 3000, '>= 90');
    return [single, ...(await besideEmmett(server)), ...(await growth('PostgreSQL', (name) => server.database(name)))];
  } finally {
    await server.end();
  }
}

async function fill(path: string, events: number): Promise<void> {
  const store = openEventStore<Deposited>(path);
  for (let i = 0; i < events / BATCH; i++)
    await store.append(
      `account-${i % ACCOUNTS}`,
      Array.from({ length: BATCH }, (_, j) => deposited(j)),
    );
  await store.close();
}

async function readHistory(path: string) {
  const opening = performance.now();
  const store = openEventStore<Deposited>(path);
  const head = await store.head();
  const opened = performance.now() - opening;
  const balance = { initial: () => 0, evolve: (sum: number, { data }: Deposited) => sum + data.amount };
  const times: number[] = [];
  for (let i = 0; i < 200; i++) {
    const start = performance.now();
    await store.state(balance, { stream: `account-${(i * 37) % Math.min(ACCOUNTS, head / BATCH)}` }, { upToVersion: 500 });
    times.push(performance.now() - start);
  }
  let most = 0;
  let seen = 0;
  const before = process.cpuUsage();
  for await (const _ of store.read()) if (++seen % 100_000 === 0) most = Math.max(most, process.memoryUsage.rss());
  const used = process.cpuUsage(before);
  await store.close();
  const size = `${head.toLocaleString('en')} events`;
  return {
    opening: { metric: 'opening a store', value: opened, unit: 'ms', note: size },
    pastState: { metric: 'one account at a past moment, median', value: median(times), unit: 'ms', note: `500 events of it, ${size}` },
    replay: { metric: 'replay', value: (head * 1e6) / (used.user + used.system), unit: 'events per CPU second', note: size },
    memory: { metric: 'memory while replaying, most', value: most / 2 ** 20, unit: 'MiB', note: size },
  };
}

async function longHistory(folder: string): Promise<Figure[]> {
  await fill(join(folder, 'long.db'), LONG_HISTORY);
  return Object.values(await readHistory(join(folder, 'long.db')));
}

export const prepare = ({ folder }: Side): Promise<void> => fill(join(folder, 'compared.db'), COMPARED_HISTORY);

export async function timings({ folder }: Side): Promise<Timing[]> {
  const { opening, pastState, replay } = await readHistory(join(folder, 'compared.db'));
  return [
    { ...opening, bar: NO_SLOWER, resolution: 20 },
    { ...pastState, bar: NO_SLOWER },
    { ...replay, bar: FASTER, isRate: true },
  ];
}

export async function run(): Promise<Figure[]> {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-bench-events-'));
  try {
    const sqlite = (batch: number, count: number, bar: string): Promise<Figure> =>
      appends('a file', join(folder, `store-${batch}.db`), plainSqlite(join(folder, `plain-${batch}.db`)), batch, count, bar);
    return [
      await sqlite(1, 4000, '>= 80'),
      await sqlite(100, 1000, '>= 70'),
      ...(await growth('a file', async (name) => join(folder, `${name}.db`))),
      ...(await inPostgres()),
      ...(await longHistory(folder)),
    ];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
