/** The event store as production has PostgreSQL: restores, upgrades, open transactions, few privileges and a pooler. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import pg from 'pg';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { about, accountsOf, type BankCommand, type BankEvent, bank } from '../../examples/bank/bank.ts';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { loopbackPorts, managedProcesses } from '../../src/clusters/nemesis/index.ts';
import {
  type Event,
  type EventStore,
  eventId,
  importEvents,
  type OpenOptions,
  openEngine,
  openEventStore,
  type Recorded,
  verifyDatabase,
  verifyFile,
} from '../../src/libraries/event-store/index.ts';
import { all, delivered, eachOf, later } from '../../src/libraries/event-store/testing.ts';
import { root } from '../../tools/modules.ts';
import { pgbouncer } from '../../tools/servers.ts';
import { hasPostgres, type OwnPostgres, ownPostgres, serves } from '../support/own-postgres.ts';

type Paid = Event<'Paid', { readonly cents: number }>;

const folder = mkdtempSync(join(tmpdir(), 'lightcone-production-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const sample = (name: string) => readFileSync(join(root, 'test', 'released', name));

const opened: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const close of opened.splice(0).reverse()) await close();
});

function open<E extends Event = Paid>(where: string, options?: OpenOptions<E>): EventStore<E> {
  const store = openEventStore<E>(where, options);
  opened.push(() => store.close());
  return store;
}

async function connect(address: string, options: object = {}): Promise<pg.Client> {
  const client = new pg.Client({ connectionString: address, ...options });
  await client.connect();
  opened.push(() => client.end());
  return client;
}

const paid = (cents: number, tag = 'shop'): Paid[] => [{ type: 'Paid', data: { cents }, tags: [tag] }];
const cents = (events: readonly Recorded<Paid>[]) => events.map(({ data }) => data.cents);
const sum = { initial: () => 0, evolve: (before: number, { data }: Paid) => before + data.cents };
const total = {
  name: 'total',
  ids: ({ stream }: Recorded) => [stream],
  evolve: (before: number | undefined, event: Paid) => sum.evolve(before ?? 0, event),
};
const grandTotal = { ...total, name: 'grand total', ids: () => ['all'] };

/** The samples have the amounts 1, 2, 4, 8 and 16. The subscription mail has had 1, 2 and 4, and parcels all but 16. */
async function expectShop(where: string, order: readonly number[]): Promise<void> {
  const store = open(where);
  const events = await all(store.read({ tags: ['shop'] }));
  expect(cents(events)).toEqual(order);
  expect(events[0]).toMatchObject({ data: { note: '\ufeffZoë \ud83d', at: '1970-01-01T00:00:00.000Z' }, metadata: { agent: 'a\0b' } });
  // A snapshot of format 1 has a text for the Date.
  const card = { initial: () => ({ opened: new Date(0) }), evolve: <S>(state: S) => state, snapshot: { name: 'card', every: 1 } };
  expect((await store.state(card, { stream: 'ann' })).state).toEqual({ opened: new Date(0) });
  expect(await store.handle({ ...card, decide: (amount: number) => paid(amount) }, 2, 'ann', { id: 'second' })).toEqual([events[1]]);
  await store.append('ann', paid(128));
  const rest = [...order.filter((amount) => amount > 16), 128];
  expect(cents(await delivered(store, 'mail', 2 + rest.length))).toEqual([8, 16, ...rest]);
  expect(new Set(cents(await delivered(store, 'parcels', 1 + rest.length, true)))).toEqual(new Set([16, ...rest]));
  const view = store.projection(total);
  await view.catchUp();
  expect((await all(view.all())).reduce((before, [, amount]) => before + amount, 0)).toBe(order.reduce((a, b) => a + b, 128));
  expect(await (where.endsWith('.db') ? verifyFile : verifyDatabase)(where)).toEqual({ events: order.length + 1, problem: null });
}

/** The samples have the amounts 1, 2 and 4. The subscription mail has had 1 and 2, and the cursor stands after 1. */
async function expectIdentities(where: string, engine: 'file' | 'postgres'): Promise<void> {
  const { ids, cursor } = JSON.parse(sample('events-2-identities/identities.json').toString())[engine];
  const store = open(where);
  const events = await all(store.read());
  expect([cents(events), events.map(eventId)]).toEqual([[1, 2, 4], ids]);
  const follower = store.follow({}, { cursor });
  expect((await follower.next()).value).toEqual(events[1]);
  await follower.return();
  await store.append('ann', paid(8));
  expect(cents(await delivered(store, 'mail', 2))).toEqual([4, 8]);
}

it('a file of 034662f3 keeps the ids of its events, its checkpoint and its cursors', async () => {
  writeFileSync(join(folder, 'identities.db'), gunzipSync(sample('events-2-identities/shop.db.gz')));
  await expectIdentities(join(folder, 'identities.db'), 'file');
});

describe('files that c06e937 wrote', () => {
  it('a store opens whole and continues', async () => {
    writeFileSync(join(folder, 'shop.db'), gunzipSync(sample('events-1-shop.db.gz')));
    await expectShop(join(folder, 'shop.db'), [1, 2, 4, 8, 16]);
  });

  it('an export of PostgreSQL keeps its positions in a file, and through a second export no event is delivered twice', async () => {
    const [first, second] = [join(folder, 'first.db'), join(folder, 'second.db')];
    await importEvents(first, eachOf(sample('events-1-shop.jsonl').toString().split('\n')));
    await importEvents(second, open(first).lines());
    expect((await all(open(second).read())).map(({ position }) => position)).toEqual([1, 2, 4, 5, 6]);
    for (const file of [first, second]) await expectShop(file, [1, 2, 8, 4, 16]);
  });
});

it('an export that 0343bf1b wrote opens whole in a file and continues', async () => {
  const file = join(folder, 'from-export-2.db');
  await importEvents(file, eachOf(sample('events-2-shop.jsonl').toString().split('\n')));
  await expectShop(file, [1, 2, 4, 8, 16]);
});

describe.skipIf(!hasPostgres)('PostgreSQL (needs its server: npx lightcone doctor)', () => {
  let server: OwnPostgres;
  let databases = 0;
  beforeAll(async () => {
    server = await ownPostgres();
  });
  afterAll(() => server.end());

  async function database(sql = ''): Promise<string> {
    const address = await server.database(`test${databases++}`);
    await (await connect(address)).query(sql);
    return address;
  }

  describe('restores and upgrades', () => {
    it('a dump of c06e937 with higher transaction ids than the cluster has opens whole and continues', async () => {
      await expectShop(await database(sample('events-1-shop.sql').toString()), [1, 2, 4, 8, 16]);
    });

    it('a dump and an export of 0343bf1b open whole and continue', async () => {
      await expectShop(await database(sample('events-2-shop.sql').toString()), [1, 2, 4, 8, 16]);
      const address = await database();
      await importEvents(address, eachOf(sample('events-2-shop.jsonl').toString().split('\n')));
      await expectShop(address, [1, 2, 4, 8, 16]);
    });

    it('a dump of 034662f3 keeps the ids of its events, its checkpoint and its cursors', async () => {
      await expectIdentities(await database(sample('events-2-identities/shop.sql').toString()), 'postgres');
    });

    it('events that c06e937 appended after a restore move behind the older ones', async () => {
      const address = await database(sample('events-1-shop-restored.sql').toString());
      expect((await verifyDatabase(address)).problem).toMatch(/^the events after position 6 were appended after a restore/);
      await expectShop(address, [1, 2, 4, 8, 16, 32, 64]);
    });

    it('an export of c06e937 keeps its order and positions', async () => {
      const address = await database();
      await importEvents(address, eachOf(sample('events-1-shop.jsonl').toString().split('\n')));
      expect((await all(open(address).read())).map(({ position }) => position)).toEqual([1, 2, 5, 4, 6]);
      await expectShop(address, [1, 2, 4, 8, 16]);
    });

    it('a store without checksums, or without the value of its sequence, continues', async () => {
      const dump = sample('events-1-shop.sql')
        .toString()
        .replace(/^SELECT pg_catalog.setval.*$/m, '');
      await expectShop(await database(`${dump}; ALTER TABLE lightcone.events DROP checksum`), [1, 2, 4, 8, 16]);
    });

    it('reading with mustExist neither creates nor upgrades a store', async () => {
      await expect(open(await database(), { mustExist: true }).head()).rejects.toThrow('has no event store');
      const address = await database(sample('events-1-shop.sql').toString());
      const store = open(address, { mustExist: true });
      expect(cents(await all(store.read()))).toEqual([1, 2, 4, 8, 16]);
      expect(await importEvents(join(folder, 'from-format-1.db'), store.lines())).toBe(5);
      expect((await (await connect(address)).query('TABLE lightcone.format')).rows).toEqual([{ version: 1 }]);
    });

    it('a writer of format 1 is refused after the upgrade, and every call refuses a newer format', async () => {
      const address = await database(sample('events-1-shop.sql').toString());
      await open(address).head();
      const client = await connect(address);
      const insert = `INSERT INTO lightcone.events (stream, version, type, time, data) VALUES ('s', 1, 'Paid', 0, '1')`;
      await expect(client.query(insert)).rejects.toThrow('update lightcone');
      await client.query('UPDATE lightcone.format SET version = 99');
      const store = open(address);
      for (const _ of [1, 2]) await expect(store.append('s', paid(1))).rejects.toThrow('has format 99');
    });

    it('a dump that is cut off is refused, and removed events fail verify and export', async () => {
      const dump = sample('events-1-shop.sql').toString();
      await expect(open(await database(dump.slice(0, dump.indexOf('INSERT INTO lightcone.events VALUES (5')))).head()).rejects.toThrow(
        'is damaged',
      );
      const address = await database();
      const store = open(address);
      for (const amount of [1, 2]) await store.append('s', [{ type: 'Paid', data: { cents: amount } }]);
      await store.head();
      await (await connect(address)).query('DELETE FROM lightcone.events WHERE position = 2');
      expect((await verifyDatabase(address)).problem).toBe('1 of 2 events are missing');
      await expect(all(store.lines())).rejects.toMatchObject({ code: 'LC_STORE' });
    });

    it.each(['events', 'tags', 'documents'])('a store whose table %s was restored without rows is refused', async (table) => {
      const address = await database();
      const before = open(address);
      await before.append('s', paid(1), { id: 'one' });
      await before.close();
      await (await connect(address)).query(`TRUNCATE lightcone.${table}`);
      await expect(open(address).head()).rejects.toThrow(`the table lightcone.${table} has lost its rows`);
      expect((await verifyDatabase(address)).problem).not.toBeNull();
    });

    it('a store of format 1 that was restored over an upgraded one is upgraded again', async () => {
      const address = await database();
      await open(address).head();
      const dump = sample('events-1-shop.sql').toString().replace('CREATE SCHEMA lightcone;', '');
      await (await connect(address)).query(`DROP TABLE lightcone.events, lightcone.tags, lightcone.documents, lightcone.format; ${dump}`);
      await expectShop(address, [1, 2, 4, 8, 16]);
    });

    it('an upgrade gives way to a long transaction, and the store is read meanwhile', async () => {
      const address = await database(sample('events-1-shop.sql').toString());
      const [store, client] = [open(address), await connect(address)];
      await client.query('BEGIN; TABLE lightcone.events');
      expect(cents(await all(store.read()))).toEqual([1, 2, 4, 8, 16]);
      await client.query('COMMIT');
      expect(await store.append('ann', paid(1))).toMatchObject([{ version: 4 }]);
    });

    it('a limit beyond the end includes late events, and a stream with a missing event is refused', async () => {
      const address = await database(sample('events-1-shop.sql').toString());
      const [store, client] = [open(address), await connect(address)];
      await store.head();
      await client.query('BEGIN');
      await store.append('late', paid(32), { transaction: client });
      await store.append('ann', paid(64));
      await store.head();
      await client.query('COMMIT');
      expect(cents(await all(store.read({}, { after: 6, upTo: 1e6 })))).toEqual([64, 32]);
      await client.query('DELETE FROM lightcone.events WHERE position = 2');
      await expect(store.state(sum, { stream: 'ann' })).rejects.toThrow('ann has no event 2');
    });

    it('a store is upgraded in a database that publishes all tables', async () => {
      await expectShop(await database(`${sample('events-1-shop.sql')}; CREATE PUBLICATION everything FOR ALL TABLES`), [1, 2, 4, 8, 16]);
    });

    it('a reader of a logical replica does not order events itself', async () => {
      const address = await database();
      const [store, client] = [open(address), await connect(address)];
      await store.head();
      // A subscription that never receives anything, and a pending event as it would arrive.
      await client.query(`INSERT INTO pg_subscription_rel VALUES (1, 'lightcone.events'::regclass, 'r', NULL);
        INSERT INTO lightcone.events VALUES (1, 9223372036854775807, 's', 1, 'Paid', 0, '1')`);
      await client.query(`CREATE SUBSCRIPTION copy CONNECTION '${address}' PUBLICATION everything WITH (connect = false);
        UPDATE pg_subscription_rel SET srsubid = (SELECT oid FROM pg_subscription); UPDATE pg_subscription SET subenabled = true`);
      await expect(store.head()).rejects.toMatchObject({ code: 'LC_BEHIND' });
      await client.query('ALTER SUBSCRIPTION copy DISABLE');
      expect(await store.head()).toBe(1);
    });

    it('when a failover takes events back, follow fails and subscriptions continue from their checkpoints', async () => {
      const address = await database();
      const [store, client] = [open(address), await connect(address)];
      const seen: number[][] = [[], [], []];
      const following = (async () => {
        for await (const { data } of store.follow()) seen[2]?.push(data.cents);
      })().catch((error) => error.code);
      for (const shared of [0, 1])
        void store.subscribe(`mail ${shared}`, ({ data }) => void seen[shared]?.push(data.cents), {
          shared: shared === 1,
          onLostEvents: () => {},
        });
      const checkpointsAt = (position: number) =>
        expect
          .poll(
            async () =>
              (
                await client.query(
                  `SELECT 1 FROM lightcone.documents WHERE collection LIKE 'subscription%' AND document::text = '${position}'`,
                )
              ).rowCount,
            { timeout: 60_000 },
          )
          .toBe(2);
      await store.append('s', [...paid(1), ...paid(2), ...paid(4)]);
      await checkpointsAt(3);
      await later(() => seen[2]?.length === 3);
      await client.query(`DELETE FROM lightcone.events WHERE position > 1; DELETE FROM lightcone.tags WHERE position > 1;
        UPDATE lightcone.documents SET document = '1' WHERE document::text = '3'; SELECT setval('lightcone.events_position_seq', 1)`);
      await store.append('s', paid(8));
      await checkpointsAt(2);
      expect([await following, seen]).toEqual([
        'LC_STORE',
        [
          [1, 2, 4, 8],
          [1, 2, 4, 8],
          [1, 2, 4],
        ],
      ]);
    });

    it('the bank has the right totals after pg_dump and restore, and after a move to a file', async () => {
      const accounts = ['\ufeffZoë', 'constructor', '__proto__', "O'Brien 😀"] as const;
      const run = (store: EventStore<BankEvent>, command: BankCommand) =>
        store.handle(bank, command, 'bank', { reads: about(accountsOf(command)) });
      const address = await database();
      const before = open<BankEvent>(address);
      for (const account of accounts) {
        await run(before, { do: 'open', account });
        await run(before, { do: 'deposit', account, amount: 1000 });
      }
      const restored = await database(server.dump(address));
      await importEvents(join(folder, 'bank.db'), before.lines());
      for (const store of [open<BankEvent>(restored), open<BankEvent>(join(folder, 'bank.db'))]) {
        await Promise.allSettled(accounts.slice(1).map((to) => run(store, { do: 'transfer', from: accounts[0], to, amount: 400 })));
        expect(Object.values((await store.state(bank)).state).sort((a, b) => a - b)).toEqual([200, 1000, 1400, 1400]);
      }
    });
  });

  describe('open transactions', () => {
    it('reads, exports and projections are complete while an unrelated transaction is open', async () => {
      const address = await database();
      const store = open(address);
      const [inline, background] = [store.projection({ ...total, inline: true }), store.projection(grandTotal)];
      await store.append('ann', paid(1));
      await background.catchUp();
      await (await connect(address)).query('BEGIN; CREATE TABLE unrelated (x int)');
      await store.append('ann', paid(100));
      await inline.catchUp();
      await store.append('ann', paid(1));
      expect(await inline.get('ann')).toMatchObject({ document: 102, behind: 0 });
      expect(await background.get('all')).toMatchObject({ document: 1, behind: 2 });
      expect([(await store.state(sum, { tags: ['shop'] })).state, (await all(store.lines())).length]).toEqual([102, 3]);
    });

    it("an event in the caller's transaction delays nobody, and is delivered when it is committed", async () => {
      const address = await database();
      const [store, transaction] = [open(address), await connect(address)];
      const views = [store.projection(grandTotal), store.projection({ ...total, reads: { stream: 'late' } })];
      await transaction.query('BEGIN');
      await store.append('late', paid(1, 'late'), { transaction });
      await store.append('quick', paid(2));
      await store.handle({ ...sum, decide: () => paid(4) }, null, 'quick', { reads: { tags: ['shop'] } });
      expect(cents(await delivered(store, 'mail', 2))).toEqual([2, 4]);
      for (const view of views) await view.catchUp();
      await transaction.query('COMMIT');
      expect(await views[0]?.get('all')).toMatchObject({ document: 6, behind: 1 });
      expect(await delivered(store, 'mail', 1)).toMatchObject([{ position: 1 }]);
      for (const view of views) await view.catchUp();
      expect([await views[0]?.get('all'), await views[1]?.get('late')]).toMatchObject([{ document: 7, behind: 0 }, { document: 1 }]);
    });

    it("events, ids and inline documents are rolled back with the caller's transaction, which survives a refusal", async () => {
      const address = await database('CREATE TABLE orders (id int)');
      const [store, transaction] = [open(address), await connect(address)];
      const view = store.projection({ ...total, inline: true });
      const doubling = { ...sum, decide: (_: null, before: number) => paid(before) };
      for (const end of ['ROLLBACK', 'COMMIT']) {
        await transaction.query('BEGIN; INSERT INTO orders VALUES (1)');
        await store.append('ann', paid(5), { transaction, id: 'first', expectedVersion: 0 });
        await expect(store.append('ann', paid(9), { transaction, expectedVersion: 0 })).rejects.toMatchObject({ code: 'LC_CONFLICT' });
        await store.handle(doubling, null, 'ann', { transaction, reads: { tags: ['shop'] } });
        expect(await all(store.read())).toEqual([]);
        await transaction.query(end);
      }
      expect([cents(await all(store.read())), (await view.get('ann')).document]).toEqual([[5, 5], 10]);
      expect((await transaction.query('TABLE orders')).rows).toEqual([{ id: 1 }]);
    });

    it('a condition waits for an open transaction whose events match, and then fails', async () => {
      const address = await database();
      const [store, transaction, observer] = [open(address), await connect(address), await connect(address)];
      for (const failIfEventsMatch of [{ tags: ['shop'] }, { types: ['Paid'] }, { stream: 'a' }, {}]) {
        const after = await store.head();
        await transaction.query('BEGIN');
        await store.append('a', paid(1), { transaction });
        const outcome = store.append('b', paid(2), { condition: { failIfEventsMatch, after } }).catch((error) => error.code);
        while ((await observer.query('SELECT 1 FROM pg_locks WHERE NOT granted')).rowCount === 0);
        await transaction.query('COMMIT');
        expect(await outcome).toBe('LC_CONFLICT');
      }
    });

    it("a refusal keeps the caller's own statements, and a failure after the insert fails the transaction", async () => {
      const address = await database('CREATE TABLE audit (id int)');
      const [store, transaction] = [open(address), await connect(address)];
      await store.append('a', paid(1));
      await transaction.query('BEGIN');
      const refused = store.append('a', paid(2), { transaction, expectedVersion: 0 }).catch((error) => error.code);
      for (const id of [1, 2, 3]) await transaction.query('INSERT INTO audit VALUES ($1)', [id]);
      expect([await refused, (await transaction.query('COMMIT')).command]).toEqual(['LC_CONFLICT', 'COMMIT']);
      expect((await transaction.query('TABLE audit')).rowCount).toBe(3);
      store.projection({ ...total, inline: true, evolve: () => Number.NaN });
      await transaction.query('BEGIN');
      await expect(store.append('b', paid(2), { transaction })).rejects.toThrow('is NaN');
      expect([(await transaction.query('COMMIT')).command, cents(await all(store.read()))]).toEqual(['ROLLBACK', [1]]);
    });

    it("an append that the client's own time-out ends is not committed, and a binary client gets the places", async () => {
      const address = await database();
      const [store, other] = [open(address), await connect(address, { binary: true })];
      await store.head();
      await other.query('BEGIN');
      const condition = { failIfEventsMatch: { tags: ['shop'] }, after: 0 };
      expect(await store.append('a', paid(1), { transaction: other, condition })).toMatchObject([{ position: 1, version: 1 }]);
      const client = await connect(address);
      await client.query('BEGIN');
      // The time-out applies to the statement that waits for the lock, so the speed of the others does not matter.
      const sent: Promise<unknown>[] = [];
      const query = (config: pg.QueryConfig) => {
        const answer = client.query(
          config.text.includes('lightcone.append') ? ({ ...config, query_timeout: 1 } as pg.QueryConfig) : config,
        );
        sent.push(answer);
        return answer;
      };
      await expect(store.handle({ ...sum, decide: () => paid(2) }, null, 'b', { transaction: { query } })).rejects.toThrow('timeout');
      // pg warns of a statement that is sent while others wait in its queue.
      await Promise.all([Promise.allSettled(sent), other.query('COMMIT')]);
      expect([(await client.query('COMMIT')).command, cents(await all(store.read()))]).toEqual(['ROLLBACK', [1]]);
    });

    it("a condition after the caller's own event sees what others committed since", async () => {
      const address = await database();
      const [store, transaction] = [open(address), await connect(address)];
      await transaction.query('BEGIN');
      const [own] = await store.append('a', paid(1), { transaction });
      await store.append('b', paid(2, 'seat'));
      await store.head();
      const condition = { failIfEventsMatch: { tags: ['seat'] }, after: own?.position ?? 0 };
      await expect(store.append('a', paid(4, 'seat'), { transaction, condition })).rejects.toMatchObject({ code: 'LC_CONFLICT' });
      const doubling = { ...sum, decide: (_: null, before: number) => paid(before) };
      expect(cents(await store.handle(doubling, null, 'a', { transaction, reads: about(['shop', 'seat']) }))).toEqual([3]);
    });

    it('appends that wait for an open transaction hold up neither the pool nor other writers', async () => {
      const address = await database();
      const [store, transaction, observer] = [open(address, { poolSize: 1 }), await connect(address), await connect(address)];
      await transaction.query('BEGIN');
      await store.append('a', paid(1), { transaction });
      const condition = { failIfEventsMatch: {}, after: 0 };
      const waiting = Promise.allSettled([store.append('b', paid(2), { condition }), store.append('a', paid(4))]);
      while ((await observer.query('SELECT 1 FROM pg_locks WHERE NOT granted')).rowCount === 0);
      await store.append('c', paid(8));
      expect(cents(await all(store.read()))).toEqual([8]);
      await transaction.query('COMMIT');
      expect((await waiting).map(({ status }) => status)).toEqual(['rejected', 'fulfilled']);
    });

    it('an inline projection answers with all committed events while an open transaction updates it', async () => {
      const address = await database();
      const [store, transaction] = [open(address), await connect(address)];
      const view = store.projection({ ...total, inline: true });
      await store.append('ann', paid(1));
      await open(address).append('ann', paid(2));
      await transaction.query('BEGIN');
      await store.append('ann', paid(4), { transaction });
      expect(await view.get('ann')).toEqual({ document: 3, position: 2, behind: 0 });
      expect(await all(view.all())).toEqual([['ann', 3]]);
    });

    it("the events of a caller's transaction get their order after its commit, without a reader", async () => {
      const address = await database();
      const [store, transaction] = [open(address), await connect(address)];
      await transaction.query('BEGIN');
      await store.append('ann', paid(1), { transaction });
      await transaction.query('COMMIT');
      await expect
        .poll(async () => (await transaction.query('SELECT tx FROM lightcone.events')).rows, { timeout: 60_000 })
        .toEqual([{ tx: '1' }]);
    });

    it('a client without a transaction is refused, and so is a condition at REPEATABLE READ', async () => {
      const address = await database();
      const [store, transaction] = [open(address), await connect(address)];
      await store.head();
      await expect(store.append('a', paid(1), { transaction })).rejects.toThrow('has no open transaction');
      await transaction.query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
      await store.append('a', paid(1));
      const condition = { failIfEventsMatch: {}, after: 0 };
      await expect(store.append('b', paid(2), { transaction, condition })).rejects.toThrow('use READ COMMITTED');
      await expect(store.append('a', paid(2), { transaction })).rejects.toMatchObject({ code: 'LC_CONFLICT' });
    });

    it('one transaction can append to more streams than PostgreSQL has locks', async () => {
      const address = await database();
      const [store, transaction] = [open(address), await connect(address)];
      await transaction.query('BEGIN');
      for (let i = 0; i < 6; i++)
        await store.append(`s${i}`, Array.from({ length: 150 }, (_, j) => paid(1, `${i}-${j}`)).flat(), { transaction });
      const { rowCount } = await transaction.query(`SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()`);
      expect(rowCount).toBeGreaterThan(150);
      expect(rowCount).toBeLessThan(210);
    });
  });

  it('a role that may only insert events appends, and one that may only read sees them at once', async () => {
    const address = await database();
    const as = (role: string) => address.replace('postgres@', `${role}@`);
    await (await connect(address)).query('CREATE ROLE owner LOGIN; CREATE SCHEMA lightcone AUTHORIZATION owner');
    await open(as('owner')).head();
    await (await connect(address)).query(`CREATE ROLE reader LOGIN; CREATE ROLE writer LOGIN;
      ALTER ROLE reader SET default_transaction_read_only = on; ALTER ROLE writer SET default_transaction_isolation = serializable;
      GRANT USAGE ON SCHEMA lightcone TO reader, writer; GRANT SELECT ON ALL TABLES IN SCHEMA lightcone TO reader, writer;
      GRANT INSERT ON lightcone.events, lightcone.tags TO writer; GRANT USAGE ON lightcone.events_position_seq TO writer;
      GRANT INSERT, UPDATE, DELETE ON lightcone.documents TO writer`);
    const [reader, writer, transaction] = [open(as('reader')), open(as('writer')), await connect(as('writer'))];
    await Promise.all([writer, open(as('writer'))].map((store) => store.append('s', paid(1))));
    await transaction.query('BEGIN');
    await writer.append('t', paid(2), { transaction });
    await writer.close();
    await transaction.query('COMMIT');
    expect(cents(await all(reader.read({ tags: ['shop'] })))).toEqual([1, 1, 2]);
    expect(await reader.projection({ ...total, inline: true }).get('s')).toMatchObject({ document: 2, behind: 0 });
    await expect(reader.append('s', paid(4))).rejects.toMatchObject({ definite: true });
  });

  it('without statistics, as after a restore, paging reads each row about once', async () => {
    const address = await database();
    const [writer, client] = [open(address), await connect(address)];
    await writer.head();
    await client.query(
      'ALTER TABLE lightcone.events SET (autovacuum_enabled = off); ALTER TABLE lightcone.tags SET (autovacuum_enabled = off)',
    );
    await writer.append('s', Array.from({ length: 10_000 }, () => paid(1)).flat());
    await writer.close();
    const rowsRead = async () => {
      // A session reports its statistics when it ends.
      while (
        (await client.query(`SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'lightcone'`))
          .rowCount
      );
      return Number((await client.query(`SELECT sum(idx_tup_read) AS rows FROM pg_stat_user_indexes`)).rows[0].rows);
    };
    for (const filter of [{ stream: 's' }, { tags: ['shop'] }, [{ tags: ['shop'] }, { types: ['Rare'] }], about(['shop', 'other'])]) {
      const [before, reader] = [await rowsRead(), open(address)];
      expect((await reader.state(sum, filter)).state).toBe(10_000);
      await reader.close();
      expect((await rowsRead()) - before).toBeLessThan(60_000);
    }
  });

  it('quotes, backslashes and question marks in names stay text', async () => {
    const store = open(await database());
    const name = "a?'; SELECT 1; --\\' $1 ?";
    const appended = await store.append(name, paid(1, name), { id: name });
    expect(await all(store.read({ stream: name, tags: [name] }))).toEqual(appended);
    expect(await store.append(name, paid(1, name), { id: name })).toEqual(appended);
    expect(await all(store.read({ stream: `${name}\0` }))).toEqual([]);
    await expect(store.append('a\0', paid(1))).rejects.toThrow('has a NUL character');
  });

  it('appends that are not awaited keep their order in a stream', async () => {
    const store = open(await database());
    const appended = await Promise.all(Array.from({ length: 30 }, (_, i) => store.append('s', paid(i), { expectedVersion: i })));
    expect(cents(appended.flat())).toEqual(Array.from({ length: 30 }, (_, i) => i));
  });

  it('a claim is taken over when the session that held it is gone', async () => {
    const address = await database();
    const [first, second] = [openEngine(address), openEngine(address)];
    opened.push(
      () => first.close(),
      () => second.close(),
    );
    expect([await first.claim('mail'), await second.claim('mail')]).toEqual([true, false]);
    const client = await connect(address);
    await client.query(`UPDATE lightcone.documents SET document = '{"holder":"dead","session":1,"renewed":0}' WHERE collection = 'claims'`);
    expect(await second.claim('mail')).toBe(true);
  });

  const pooler = findBinary(pgbouncer);
  it.skipIf(pooler === null)(
    'behind PgBouncer with one server connection, the store works and leaves no session state (needs pgbouncer)',
    async () => {
      const direct = new URL(await database());
      const directory = mkdtempSync(join(tmpdir(), 'lightcone-pooler-'));
      chmodSync(directory, 0o777);
      const [ports, processes] = [loopbackPorts(), managedProcesses({ directory })];
      opened.push(() =>
        processes
          .stopAll(2000)
          .then(() => ports.close())
          .then(() => rmSync(directory, { recursive: true })),
      );
      const port = await ports.take();
      const settings = `listen_addr = 127.0.0.1\nlisten_port = ${port}\nunix_socket_dir =\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 1`;
      const target = `host=127.0.0.1 port=${direct.port} user=postgres dbname=${direct.pathname.slice(1)}`;
      writeFileSync(join(directory, 'pooler.ini'), `[databases]\nshop = ${target}\n[pgbouncer]\n${settings}\n`);
      await processes.spawn({
        owner: 'pooler',
        command: String(pooler),
        args: ['pooler.ini'],
        cwd: directory,
        user: 'postgres',
        logFile: join(directory, 'log'),
      });
      const address = `postgres://postgres@127.0.0.1:${port}/shop`;
      await serves(address);

      const [one, other, transaction] = [open(address), open(address), await connect(address)];
      const seen: number[] = [];
      const workers = [one, other].map((store) => store.subscribe('mail', ({ data }) => void seen.push(data.cents)));
      await one.append('s', paid(1));
      await transaction.query('BEGIN');
      await open(address).append('s', paid(2), { transaction });
      await transaction.query('COMMIT');
      await later(() => seen.length === 2);
      const state = `SELECT current_setting('search_path') AS path, (SELECT count(*) FROM pg_prepared_statements) + (SELECT count(*) FROM pg_listening_channels())
      + (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()) AS leftovers`;
      expect((await transaction.query(state)).rows).toEqual([{ path: '"$user", public', leftovers: '0' }]);
      await Promise.all([one.close(), other.close(), ...workers]);
      expect(seen).toEqual([1, 2]);

      const engine = openEngine(address);
      const lease = (renewed: number) =>
        transaction.query(`INSERT INTO lightcone.documents VALUES ('claims', '${renewed}', '{"holder":"dead","renewed":${renewed}}')`);
      for (const renewed of [0, 9e12]) expect(await lease(renewed).then(() => engine.claim(String(renewed)))).toBe(true);
      await engine.close();
      expect(cents(await delivered(open(address), 'parcels', 2, true))).toEqual([1, 2]);
    },
  );
});
