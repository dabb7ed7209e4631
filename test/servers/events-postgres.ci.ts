/** The contract of event stores, kept by PostgreSQL, and what many writers and a killed server leave. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LightconeError } from '../../src/base/core/index.ts';
import {
  type Event,
  type EventStore,
  importEvents,
  openEngine,
  openEventStore,
  verifyDatabase,
} from '../../src/libraries/event-store/index.ts';
import { contract, sqlSession } from '../../src/libraries/event-store/testing.ts';
import { byLevel } from '../support/level.ts';
import { hasPostgres, type OwnPostgres, ownPostgres } from '../support/own-postgres.ts';

describe.skipIf(!hasPostgres)('events in PostgreSQL (needs its server: npx lightcone doctor)', () => {
  let server: OwnPostgres;
  let shared: string;
  beforeAll(async () => {
    server = await ownPostgres();
    shared = await server.database('shared');
  });
  afterAll(() => server.end());

  it.each(Object.entries(contract))('%s', async (_fact, holds) => {
    const engine = openEngine(shared);
    try {
      await holds(engine);
    } finally {
      await engine.close();
      const session = await sqlSession(shared);
      await session.query('DROP SCHEMA lightcone CASCADE');
      await session.close();
    }
  });

  it('a store moves from a file to PostgreSQL and back, with every place and time, and goes on where it was', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'lightcone-move-'));
    const [file, back] = [join(folder, 'shop.db'), join(folder, 'back.db')];
    const address = await server.database('moved');
    const lines = async (where: string): Promise<string[]> => {
      const store = openEventStore(where);
      const found: string[] = [];
      for await (const line of store.lines()) found.push(line);
      await store.close();
      return found;
    };
    const each = async function* (all: readonly string[]): AsyncGenerator<string, void, undefined> {
      yield* all;
    };
    const shop = openEventStore(file);
    for (let i = 0; i < 50; i++)
      await shop.append(`order-${i % 7}`, [{ type: 'Paid', data: { i, text: 'Zoë "1"' }, tags: [`odd:${i % 2}`], metadata: null }]);
    const handled = async (store: EventStore, until: number, shared: boolean): Promise<unknown[]> => {
      const [stop, seen] = [new AbortController(), [] as unknown[]];
      const name = shared ? 'parcels' : 'receipts';
      const handler = ({ data }: Event): void => {
        if (seen.push(data) === until) stop.abort();
      };
      await store.subscribe(name, handler, { shared, signal: stop.signal });
      return seen;
    };
    await shop.append('order-0', [{ type: 'Paid', data: 'once' }], { id: 'request-1' });
    for (const shared of [false, true]) await handled(shop, 51, shared);
    await shop.close();
    await importEvents(address, each(await lines(file)));
    await importEvents(back, each(await lines(address)));
    expect((await lines(address)).filter((line) => line.startsWith('{"position"')).length).toBe(51);
    expect(await lines(back)).toEqual(await lines(file));
    for (const where of [address, back]) {
      const store = openEventStore(where);
      await store.append('order-0', [{ type: 'Paid', data: 'once' }], { id: 'request-1' });
      await store.append('order-0', [{ type: 'Paid', data: 'new' }]);
      expect([await handled(store, 1, false), await handled(store, 1, true)]).toEqual([['new'], ['new']]);
      await store.close();
    }
    rmSync(folder, { recursive: true });
  });

  it('verify names what was altered, removed or lost its tags, and creates no store', async () => {
    const address = await server.database('verified');
    await expect(verifyDatabase(address)).rejects.toMatchObject({ code: 'LC_STORE', message: 'the database verified has no event store' });
    const store = openEventStore<Numbered>(address);
    for (const stream of ['s', 't'])
      await store.append(
        stream,
        [1, 2, 3].map((i) => ({ type: 'Numbered', data: `${i}`, tags: ['x'] })),
      );
    await store.close();
    expect(await verifyDatabase(address)).toEqual({ events: 6, problem: null });
    const session = await sqlSession(address);
    const damaged = async (sql: string): Promise<string | null> => {
      await session.query(sql);
      return (await verifyDatabase(address)).problem;
    };
    expect(await damaged('DELETE FROM lightcone.tags WHERE position = 4')).toBe('the event at position 4 is not found by its tags');
    expect(await damaged('DELETE FROM lightcone.events WHERE position = 6')).toBe('the event at position 4 is not found by its tags');
    await session.query(`INSERT INTO lightcone.tags SELECT 'x', tx, position FROM lightcone.events WHERE position = 4`);
    expect((await verifyDatabase(address)).problem).toBe('the event at position 6 is missing, which had the tag x');
    expect(await damaged('DELETE FROM lightcone.events WHERE position = 2')).toBe('s has no event 2');
    expect(await damaged(`UPDATE lightcone.events SET data = '"9"' WHERE position = 1`)).toBe(
      'the event at position 1 (Numbered in s) was altered',
    );
    await session.close();
  });

  it('of two processes with one subscription, one handles it, and the other takes over', async () => {
    const address = await server.database('shared_subscription');
    const stores = [openEventStore<Numbered>(address), openEventStore<Numbered>(address)] as const;
    const seen: string[] = [];
    const stops = [new AbortController(), new AbortController()] as const;
    const subscribed = (i: 0 | 1): Promise<void> =>
      stores[i].subscribe('mail', ({ data }) => void seen.push(`${i}:${data}`), { signal: stops[i].signal });
    const until = async (count: number): Promise<void> => {
      while (seen.length < count) await sleep(20);
    };
    const first = subscribed(0);
    await stores[1].append('s', [{ type: 'Numbered', data: 'a' }]);
    await until(1);
    const second = subscribed(1);
    await stores[1].append('s', [{ type: 'Numbered', data: 'b' }]);
    await until(2);
    stops[0].abort();
    await first;
    await stores[1].append('s', [{ type: 'Numbered', data: 'c' }]);
    await until(3);
    stops[1].abort();
    await second;
    await Promise.all(stores.map((store) => store.close()));
    expect(seen).toEqual(['0:a', '0:b', '1:c']);
  });

  it('processes that share a subscription take part in it, and each event is handled once', async () => {
    const address = await server.database('workers');
    const stores = Array.from({ length: 3 }, () => openEventStore<Numbered>(address));
    const [writer] = stores as [EventStore<Numbered>];
    for (let i = 0; i < 60; i++) await writer.append(`s${i}`, [{ type: 'Numbered', data: String(i) }]);
    const stop = new AbortController();
    const seen: { readonly worker: number; readonly data: string }[] = [];
    const working = stores.map((store, worker) =>
      store.subscribe(
        'mail',
        async ({ data }) => {
          // Nobody can do it all: each worker waits until the others have begun.
          while (seen.length > 0 && seen.every((each) => each.worker === worker)) await sleep(5);
          seen.push({ worker, data });
        },
        { shared: true, signal: stop.signal },
      ),
    );
    while (seen.length < 60) await sleep(10);
    stop.abort();
    await Promise.all(working);
    await Promise.all(stores.map((store) => store.close()));
    expect(new Set(seen.map(({ data }) => data)).size).toBe(seen.length);
    expect(new Set(seen.map(({ worker }) => worker)).size).toBeGreaterThan(1);
  });

  it('a command is not acknowledged without its synchronous standby, even if it is repeated or warnings are hidden', async () => {
    const address = await server.database('unconfirmed');
    const admin = await sqlSession(address);
    await admin.query('ALTER DATABASE unconfirmed SET client_min_messages = error');
    const store = openEventStore<Numbered>(address);
    await store.head();
    const requireStandby = async (name: string): Promise<void> => {
      await admin.query(`ALTER SYSTEM SET synchronous_standby_names = '${name}'`);
      await admin.query('SELECT pg_reload_conf()');
    };
    const cancelWaits = `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'`;
    const outcomeOf = async (write: Promise<unknown>): Promise<string> => {
      const outcome = write.then(
        () => 'acknowledged',
        ({ code }: LightconeError) => code,
      );
      while ((await Promise.race([outcome, sleep(20)])) === undefined) await admin.query(cancelWaits);
      return outcome;
    };
    const events: Numbered[] = [{ type: 'Numbered', data: 'a' }];
    const append = () => store.append('s', events, { id: 'append' });
    const handle = () => store.handle({ initial: () => 0, evolve: () => 0, decide: () => events }, null, 's', { id: 'handle' });
    const probe = openEventStore<Numbered>(await server.database('probe'));
    await probe.head();
    try {
      await requireStandby('absent');
      await expect.poll(() => outcomeOf(probe.append('s', events))).toBe('LC_UNCERTAIN');
      // A second cancellation may hit the next statement of a connection, which then writes nothing.
      const outcomes: string[] = [];
      for (const write of [append, append, handle, handle]) {
        let outcome = await outcomeOf(write());
        while (outcome === 'LC_ENVIRONMENT') outcome = await outcomeOf(write());
        outcomes.push(outcome);
      }
      expect(outcomes).toEqual(Array(4).fill('LC_UNCERTAIN'));
      await requireStandby('');
      expect([await append(), await handle()]).toMatchObject([[{ version: 1 }], [{ version: 2 }]]);
    } finally {
      await requireStandby('');
      await Promise.all([store.close(), probe.close(), admin.close()]);
    }
  });

  it('eight writers and a killed server: nothing acknowledged is lost, nothing refused is there, and readers see all once', async () => {
    const address = await server.database('killed');
    const writers = Array.from({ length: 8 }, () => openEventStore<Numbered>(address));
    const [reader, counter] = [openEventStore<Numbered>(address), openEventStore<Numbered>(address)];
    const stop = new AbortController();
    const read: number[] = [];
    const count = counter.projection<number>({ name: 'count', ids: () => ['all'], evolve: (before = 0) => before + 1 });
    const working = writers.map((store, i) => written(store, i, stop.signal));
    const following = [
      untilStopped(stop.signal, async () => {
        for await (const { position } of reader.follow({}, { after: read.at(-1) ?? 0, signal: stop.signal })) read.push(position);
      }),
      untilStopped(stop.signal, () => count.run(stop.signal)),
    ];
    /** The server is killed while appends are under way, and they resume after each start. */
    const readMore = (): Promise<void> => expect.poll(() => read.length).toBeGreaterThan(read.length + byLevel({ test: 100, all: 1000 }));
    for (let round = 0; round < 2; round++) {
      await readMore();
      await server.kill();
      await server.start();
    }
    await readMore();
    stop.abort();
    const outcomes = (await Promise.all(working)).flat();
    await Promise.all(following);

    const stored: Numbered['data'][] = [];
    const positions: number[] = [];
    for await (const { data, position } of reader.read()) {
      stored.push(data);
      positions.push(position);
    }
    const kept = new Set(stored);
    expect(kept.size).toBe(stored.length);
    expect(outcomes.filter(({ outcome }) => outcome === 'ok').length).toBeGreaterThan(100);
    expect(outcomes.filter(({ id, outcome }) => (outcome === 'ok' && !kept.has(id)) || (outcome === 'fail' && kept.has(id)))).toEqual([]);
    expect(read).toEqual(positions.slice(0, read.length));
    expect(read.length).toBeGreaterThan(100);
    await count.catchUp();
    expect(await count.get('all')).toMatchObject({ document: stored.length, behind: 0 });
    await Promise.all([...writers, reader, counter].map((store) => store.close()));
  });
});

type Numbered = Event<'Numbered', string>;

interface Outcome {
  readonly id: string;
  readonly outcome: 'ok' | 'fail' | 'unknown';
}

/** Appends until it is stopped, each event once. */
async function written(store: EventStore<Numbered>, writer: number, signal: AbortSignal): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (let i = 0; !signal.aborted; i++) {
    const id = `${writer}-${i}`;
    try {
      await store.append(`stream-${(writer + i) % 5}`, [{ type: 'Numbered', data: id, tags: [`writer:${writer}`] }]);
      outcomes.push({ id, outcome: 'ok' });
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      outcomes.push({ id, outcome: error.definite ? 'fail' : 'unknown' });
      await sleep(50);
    }
  }
  return outcomes;
}

/** Begins again after errors of the server. */
async function untilStopped(signal: AbortSignal, work: () => Promise<void>): Promise<void> {
  while (!signal.aborted)
    await work().catch(async (error: unknown) => {
      if (!(error instanceof LightconeError)) throw error;
      await sleep(50);
    });
}
