/** What ten times the data costs in the event store. It is elapsed time, so that the work of a server counts, too. */
import { type EventStore, openEventStore } from '../src/libraries/event-store/index.ts';
import type { Figure } from './measure.ts';

const SMALL = 20_000;
const BATCH = 100;

type Case = (store: EventStore, size: number) => Promise<void>;

const seen = Array.from({ length: BATCH }, (_, i) => ({ type: 'Seen', data: i, tags: ['all'] }));

/** They run in this order on one store, which the first one fills. */
const cases: { readonly [name: string]: Case } = {
  async 'appends beside a subscription with a rare filter'(store, size) {
    const stop = new AbortController();
    const waiting = store.subscribe('rare', () => stop.abort(), { filter: { types: ['Rare'] }, signal: stop.signal });
    for (let i = 0; i < size / BATCH; i++) {
      await store.append('s', seen);
      await new Promise((resolve) => setImmediate(resolve));
    }
    await store.append('s', [{ type: 'Rare', data: 0 }]);
    await waiting;
  },
  async 'catching up, by stream, by tag and by a list with a rare type'(store) {
    for (const reads of [{ stream: 's' }, { tags: ['all'] }, [{ tags: ['all'] }, { types: ['Rare'] }]])
      await store
        .projection<number>({ name: JSON.stringify(reads), reads, ids: () => ['all'], evolve: (count = 0) => count + 1 })
        .catchUp();
  },
  async 'one large event'(store, size) {
    // 5 and 50 MB: SQLite copies its log into the file from 4 MB on, and both sizes must pay for that.
    await store.append('large', [{ type: 'Large', data: 'x'.repeat(250 * size) }]);
    await store.read({ stream: 'large' }).next();
  },
};

async function timesOf(where: string, size: number): Promise<number[]> {
  const store = openEventStore(where);
  await store.head();
  const times: number[] = [];
  for (const run of Object.values(cases)) {
    const start = performance.now();
    await run(store, size);
    times.push(performance.now() - start);
  }
  await store.close();
  return times;
}

export async function growth(engine: string, create: (name: string) => Promise<string>): Promise<Figure[]> {
  await timesOf(await create('warm_up'), SMALL);
  const [small, large] = [await timesOf(await create('small'), SMALL), await timesOf(await create('large'), 10 * SMALL)];
  return Object.keys(cases).map((name, i) => {
    const [before = 0, after = 0] = [small[i], large[i]];
    const note = `${Math.round(before)} ms and ${Math.round(after)} ms`;
    return { metric: `${engine}, ten times the data: ${name}`, value: after / before, unit: 'x', bar: '<= 15', note };
  });
}
