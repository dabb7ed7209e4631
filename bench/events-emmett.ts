/**
 * Appends to PostgreSQL beside Emmett, on one server with its default durability. Both take turns, and the median round counts.
 * Emmett states no licence, so it is no dependency: it is installed into a temporary folder for this run.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Event, openEventStore } from '../src/libraries/event-store/index.ts';
import type { OwnPostgres } from '../test/support/own-postgres.ts';
import { type Figure, median } from './measure.ts';

const VERSION = '0.42.0';
const ROUNDS = 7;
const APPENDS = 2000;

interface Writer {
  append(stream: string, events: readonly Event[]): Promise<unknown>;
  /** Finishes work that appends have left to the background. */
  settle(): Promise<unknown>;
  close(): Promise<void>;
}

interface Emmett {
  getPostgreSQLEventStore(address: string): { appendToStream: Writer['append']; close: Writer['close'] };
}

function installEmmett(folder: string): Emmett {
  const packages = ['emmett', 'emmett-postgresql'].map((name) => `@event-driven-io/${name}@${VERSION}`);
  execFileSync('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund', ...packages, 'pg'], {
    stdio: 'ignore',
  });
  return createRequire(join(folder, 'index.js'))('@event-driven-io/emmett-postgresql') as Emmett;
}

async function appendsPerSecond(stores: readonly Writer[], writers: number): Promise<number> {
  const start = performance.now();
  const write = async (_: unknown, writer: number): Promise<void> => {
    const store = stores[writer % stores.length] as Writer;
    for (let i = 0; i < APPENDS / writers; i++)
      await store.append(`account-${writer}-${i % 10}`, [{ type: 'Deposited', data: { amount: i, by: 'ann' } }]);
  };
  await Promise.all(Array.from({ length: writers }, write));
  await stores[0]?.settle();
  return (1000 * APPENDS) / (performance.now() - start);
}

async function compare(metric: string, sides: readonly (readonly Writer[])[], writers: number): Promise<Figure> {
  const rates: number[][] = [[], []];
  for (const store of sides.flat()) await store.append('warm-up', [{ type: 'Opened', data: {} }]);
  for (let round = 0; round < ROUNDS; round++)
    for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) rates[side]?.push(await appendsPerSecond(sides[side] ?? [], writers));
  for (const store of sides.flat()) await store.close();
  const [ours, theirs] = rates.map(median) as [number, number];
  return {
    metric,
    value: ours / theirs,
    unit: 'x',
    bar: '>= 1',
    note: `${Math.round(ours)} a second, Emmett ${VERSION} ${Math.round(theirs)}`,
  };
}

export async function besideEmmett(server: OwnPostgres): Promise<Figure[]> {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-bench-emmett-'));
  try {
    const emmett = installEmmett(folder);
    const [own, other] = [await server.database('ours'), await server.database('emmett')];
    const ours = (): Writer => {
      const store = openEventStore(own);
      return { append: (...written) => store.append(...written), settle: () => store.head(), close: () => store.close() };
    };
    const theirs = (): Writer => {
      const store = emmett.getPostgreSQLEventStore(other);
      return { append: (...written) => store.appendToStream(...written), settle: async () => {}, close: () => store.close() };
    };
    const figures: Figure[] = [];
    for (const [name, writers, stores] of [
      ['one writer', 1, 1],
      ['ten writers', 10, 1],
      ['ten writers with a store each', 10, 10],
    ] as const) {
      const sides = [ours, theirs].map((open) => Array.from({ length: stores }, open));
      figures.push(await compare(`PostgreSQL, appends beside Emmett, ${name}`, sides, writers));
    }
    return figures;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
