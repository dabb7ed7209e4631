/** Subscriptions when a real standby that lacks events is promoted, and when their connections are reset or go silent. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  cursorOf,
  type Delivery,
  type Engine,
  type EventStore,
  eventId,
  type LostEvent,
  openEngine,
  openEventStore,
  type Recorded,
} from '../../src/libraries/event-store/index.ts';
import { all, capabilitiesOf } from '../../src/libraries/event-store/testing.ts';
import { byLevel } from '../support/level.ts';
import { hasPostgres, type OwnPostgres, ownPostgres } from '../support/own-postgres.ts';

const until = (holds: () => unknown): Promise<void> => expect.poll(holds, { timeout: 60_000 }).toBeTruthy();
const pay = (store: EventStore, order: string) => store.append(order, [{ type: 'Paid', data: null }], { id: order });

function open(address: string): EventStore {
  const store = openEventStore(address);
  onTestFinished(() => store.close());
  return store;
}

async function query(address: string, text: string): Promise<void> {
  const client = new pg.Client(address);
  await client.connect();
  await client.query(text).finally(() => client.end());
}

async function relayTo(target: string) {
  const sockets = new Set<Socket>();
  const relay = {
    target,
    address: '',
    isSilent: false,
    reset(): void {
      for (const socket of sockets) socket.destroy();
    },
    /** Resolves when the store has no connection to the old server left. */
    async moveTo(address: string, store: EventStore): Promise<void> {
      relay.target = address;
      relay.reset();
      await until(() => Promise.all(Array.from({ length: 10 }, () => all(store.read({ stream: 'none' })))).catch(() => false));
    },
  };
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: Number(new URL(relay.target).port), host: '127.0.0.1', noDelay: true });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from);
      from.on('data', (data) => relay.isSilent || to.write(data));
      from.on('error', () => {}).on('close', () => to.destroy());
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  relay.address = Object.assign(new URL(target), { port: (server.address() as AddressInfo).port }).href;
  onTestFinished(() => void server.close());
  return relay;
}

/** Subscribes again after each error, until the store is closed. */
async function keepSubscribed(
  codes: string[],
  store: EventStore,
  ...asked: [string, (event: Recorded, delivery: Delivery) => Promise<void> | void, Parameters<EventStore['subscribe']>[2]?]
): Promise<void> {
  for (;;)
    try {
      return await store.subscribe(...asked);
    } catch (error) {
      const { code } = error as { readonly code: string };
      if (code === 'LC_CLOSED') return;
      codes.push(code);
      await sleep(20);
    }
}

describe.skipIf(!hasPostgres)('PostgreSQL (needs its server: npx lightcone doctor)', () => {
  let server: OwnPostgres;
  beforeAll(async () => {
    server = await ownPostgres();
  });
  afterAll(() => server.end());

  it('after a fail-over, subscriptions name the lost events once, and deliver all new ones under new ids', async () => {
    const primary = await server.database('failover');
    const relay = await relayTo(primary);
    const store = open(relay.address);
    const kinds = [false, true].flatMap((shared) => ['error', 'callback', 'busy'].map((kind) => ({ shared, kind })));
    let resume = (): void => {};
    const failedOver = new Promise<void>((resolve) => {
      resume = resolve;
    });
    const subscriptions = kinds.map(({ shared, kind }) => {
      const seen = { kind, receipts: new Map<string, string>(), codes: [] as string[], lost: [] as string[] };
      const onLostEvents = (events: readonly LostEvent[]): void => void seen.lost.push(...events.map(({ stream }) => stream));
      const handler = async ({ stream }: Recorded, { id }: Delivery): Promise<void> => {
        seen.receipts.set(id, stream);
        // Its checkpoint is the same on both servers, and the position of its event gets another event.
        if (kind === 'busy' && stream.startsWith('lost')) await failedOver;
      };
      void keepSubscribed(seen.codes, store, `${kind} ${shared}`, handler, kind === 'error' ? { shared } : { shared, onLostEvents });
      return seen;
    });
    await pay(store, 'first');
    await until(() => subscriptions.every(({ receipts }) => receipts.size === 1));
    const standby = await server.standby(primary);
    await pay(store, 'replicated');
    const reader = open(standby);
    await until(async () => (await all(reader.read({ stream: 'replicated' }))).length === 1);
    await until(() => subscriptions.every(({ receipts }) => receipts.size === 2));
    await query(standby, 'SELECT pg_promote()');
    for (const order of ['lost 1', 'lost 2', 'lost 3']) await pay(store, order);
    await until(() => subscriptions.every(({ kind, receipts }) => receipts.size === (kind === 'busy' ? 3 : 5)));
    // A promotion advances the sequence by up to 32, so the lost positions come again only if they are beyond that.
    await query(standby, `SELECT setval('lightcone.events_position_seq', 2)`);
    for (const order of ['new 1', 'new 2', 'new 3', 'new 4']) await pay(reader, order);
    relay.target = standby;
    relay.reset();
    resume();
    const ids = (await all(reader.read())).map(eventId);
    await until(() => subscriptions.every(({ receipts }) => ids.every((id) => receipts.has(id))));
    for (const { kind, receipts, codes, lost } of subscriptions) {
      const delivered = [...receipts.values()].filter((stream) => stream.startsWith('lost'));
      expect([lost, codes.filter((code) => code === 'LC_REPLACED').length]).toEqual(kind === 'error' ? [[], 1] : [delivered, 0]);
    }
  });

  it('a shared subscription skips nothing when the fail-over comes in the middle of a round', async () => {
    const primary = await server.database('round');
    const relay = await relayTo(primary);
    const store = open(relay.address);
    const others = (count: number) => Array.from({ length: count }, () => ({ type: 'Other', data: null }));
    await store.append('other', others(1));
    const standby = await server.standby(primary);
    await query(standby, 'SELECT pg_promote()');
    await store.append('lost', [{ type: 'Paid', data: 'first' }, ...others(60)]);
    const [seen, failedOver] = [[] as unknown[], new AbortController()];
    const handler = async ({ data }: Recorded): Promise<void> => {
      if (data === 'first') await store.append('lost', [{ type: 'Paid', data: 'slow' }, ...others(30)]);
      seen.push(data);
      if (data === 'slow') await once(failedOver.signal, 'abort');
    };
    // The round begins with the part of the stream, and has looked at the other parts in the round before.
    const random = vi.spyOn(Math, 'random').mockReturnValue((crc32('lost') % 16) / 16);
    onTestFinished(() => random.mockRestore());
    void keepSubscribed([], store, 'paid', handler, { shared: true, filter: { types: ['Paid'] }, onLostEvents: () => {} });
    await until(() => seen.includes('slow'));
    const fresh = Array.from({ length: 80 }, (_, data) => ({ type: 'Paid', data }));
    await open(standby).append('new', fresh);
    await relay.moveTo(standby, store);
    failedOver.abort();
    await until(() => seen.includes(79));
    expect(seen.slice(2)).toEqual(fresh.map(({ data }) => data));
  });

  it('when a fail-over changes the order of surviving events, subscriptions skip none, and follow refuses its cursor', async () => {
    const primary = await server.database('reordered');
    const relay = await relayTo(primary);
    const [store, writer] = [open(relay.address), open(primary)];
    const [seen, failedOver] = [[] as string[], new AbortController()];
    await pay(writer, 'first');
    const handler = async ({ stream }: Recorded): Promise<void> => {
      seen.push(stream);
      if (stream === 'early' && !failedOver.signal.aborted) await once(failedOver.signal, 'abort');
    };
    void keepSubscribed([], store, 'all', handler);
    await until(() => seen.length === 1);
    const follower = writer.follow();
    const first = cursorOf((await follower.next()).value as Recorded);
    const [late, ordering] = [new pg.Client(primary), new pg.Client(primary)];
    await Promise.all([late.connect(), ordering.connect()]);
    await late.query('BEGIN');
    await writer.append('late', [{ type: 'Paid', data: null }], { transaction: late });
    await ordering.query('BEGIN; SELECT lightcone.order_events()');
    await pay(writer, 'early');
    await ordering.query('SELECT lightcone.order_events()');
    await late.query('COMMIT');
    // The standby has both events, but not the run that puts `early` first.
    const standby = await server.standby(primary);
    await query(standby, 'SELECT pg_promote()');
    await ordering.query('COMMIT');
    await Promise.all([late.end(), ordering.end()]);
    const early = (await follower.next()).value as Recorded;
    await follower.return();
    await until(() => seen.includes('early'));
    await relay.moveTo(standby, store);
    await pay(store, 'after');
    failedOver.abort();
    await until(() => seen.includes('after'));
    expect([early.stream, ...seen]).toEqual(['early', 'first', 'early', 'late', 'early', 'after']);
    await expect(store.follow({}, { cursor: cursorOf(early) }).next()).rejects.toThrow('lost or reordered events around position 3');
    expect((await store.follow({}, { cursor: first }).next()).value).toMatchObject({ stream: 'late' });
  });

  function engineAt(address: string): Engine {
    const engine = openEngine(address);
    onTestFinished(() => engine.close());
    return engine;
  }

  it("a claim outlasts the server's idle_session_timeout", async () => {
    const address = await server.database('idle');
    await query(address, `ALTER DATABASE idle SET idle_session_timeout = '1s'`);
    const engine = engineAt(address);
    expect(await engine.claim('mail')).toBe(true);
    const idle = new pg.Client(address).on('error', () => {});
    await idle.connect();
    await once(idle, 'error');
    expect(capabilitiesOf(engine).heldClaim?.('mail').signal.aborted).toBe(false);
  });

  it('a claim whose session lives but is silent is taken over after 30 s, and the next one after twice as long', async () => {
    const address = await server.database('silent');
    const [first, second, third] = [engineAt(address), engineAt(address), engineAt(address)];
    const claimAfter = async (silentMs: number, engine: Engine): Promise<boolean> => {
      const aged = `jsonb_build_object('renewed', (extract(epoch FROM now()) * 1000)::bigint - ${silentMs})`;
      await query(address, `UPDATE lightcone.documents SET document = document::jsonb || ${aged} WHERE collection = 'claims'`);
      return engine.claim('mail');
    };
    // The holders must not renew their claims.
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    expect(await first.claim('mail')).toBe(true);
    expect([await claimAfter(11_000, second), await claimAfter(31_000, second)]).toEqual([false, true]);
    expect([await claimAfter(31_000, third), await claimAfter(61_000, third)]).toEqual([false, true]);
  });

  const faults = [
    ['reset', false],
    ['reset', true],
    ['silent', false],
  ] as const;
  it.each(faults.slice(0, byLevel({ test: 2, all: 3 })))(
    'a handler whose connection is %s is aborted, and the next owner has a higher token (shared: %s)',
    async (fault, shared) => {
      const address = await server.database(`${fault}_${shared}`);
      const relay = await relayTo(address);
      const [first, second] = [open(relay.address), open(address)];
      await pay(second, 'boat');
      const deliveries: Delivery[] = [];
      let finish = (): void => {};
      const stalled = async (_: Recorded, delivery: Delivery): Promise<void> => {
        deliveries.push({ ...delivery });
        await new Promise<void>((resolve) => {
          finish = resolve;
        });
        delivery.signal.throwIfAborted();
      };
      const codes: string[] = [];
      void keepSubscribed(codes, first, 'index', stalled, { shared });
      await until(() => deliveries.length === 1);
      const running = second.subscribe('index', (_, delivery) => void deliveries.push(delivery), { shared });
      if (fault === 'reset') relay.reset();
      else relay.isSilent = true;
      await until(() => deliveries[0]?.signal.aborted);
      relay.reset();
      relay.isSilent = false;
      await until(() => deliveries.length === 2);
      const [old, next] = deliveries as [Delivery, Delivery];
      expect([old.signal.reason.code, next.signal.aborted, next.id]).toEqual(['LC_LEASE_LOST', false, old.id]);
      expect(next.token).toBeGreaterThan(old.token);
      await second.close();
      await running;
      finish();
      await first.close();
      expect(codes).not.toContain('LC_LEASE_LOST');
    },
  );
});
