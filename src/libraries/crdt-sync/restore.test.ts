/** Replicas that come back from a backup, are copied, or restart under the same name, without being told. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { AddWinsSet, Counter, changeBytes, type Link, messageFrom, Replication } from '../crdt/index.ts';
import { answerExchange, type Connects, exchange, SavedReplica, type Storage } from './index.ts';

const meet = (client: Connects, server: Connects): Promise<void> => exchange(client, (question) => answerExchange(server, question));

const storageOf = (records: Uint8Array[]): Storage => ({
  name: 'memory',
  read: async () => ({ records: [...records], isWhole: true }),
  append: async (more) => void records.push(...more),
  replace: async (record) => void records.splice(0, records.length, record),
  close: async () => {},
});
const openSet = (records: Uint8Array[]) => SavedReplica.open(storageOf(records), (name) => new AddWinsSet<string>(name));

const device = fc.nat(2);
const step = fc.oneof(
  fc.record({ kind: fc.constantFrom('write', 'write', 'restart', 'backup'), at: device, other: device }),
  fc.record({ kind: fc.constantFrom('meet', 'meet', 'restore'), at: device, other: device }),
);

/** `total` reads a bit set of the writes: each one adds a power of two, or an element. */
const types = {
  'a counter': {
    create: (name: string) => new Counter(name),
    write: (data: Counter, i: number) => data.add(2 ** i),
    total: (data: Counter) => data.value,
  },
  'a set': {
    create: (name: string) => new AddWinsSet<number>(name),
    write: (data: AddWinsSet<number>, i: number) => data.add(i),
    total: (data: AddWinsSet<number>) => [...data.value].reduce((sum, i) => sum + 2 ** i, 0),
  },
} as unknown as {
  readonly [name: string]: {
    create(name: string): Counter;
    write(data: Counter, i: number): ReturnType<Counter['add']>;
    total(data: Counter): number;
  };
};

it.each(Object.entries(types))('%s has exactly the writes that reached it, however backups are restored and copied', (_, type) =>
  fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 20, maxLength: 45 }), fc.constantFrom(2, 1000), async (steps, keep) => {
      const open = async (records: Uint8Array[], writes: bigint) => ({
        records,
        writes,
        replica: await SavedReplica.open(storageOf(records), type.create, { keep }),
      });
      const devices = [await open([], 0n), await open([], 0n), await open([], 0n)];
      const backups = devices.map(({ records }) => ({ records: [...records], writes: 0n }));
      for (const [i, { kind, at, other }] of steps.entries()) {
        const [own, peer, backup] = [devices[at], devices[other], backups[other]];
        if (own === undefined || peer === undefined || backup === undefined) throw new Error('no such device');
        if (kind === 'write') {
          await own.replica.publish(type.write(own.replica.data, i));
          own.writes |= 1n << BigInt(i);
        } else if (kind === 'meet' && own !== peer) {
          await meet(own.replica, peer.replica);
          own.writes |= peer.writes;
          peer.writes = own.writes;
        } else if (kind === 'backup') backups[at] = { records: [...own.records], writes: own.writes };
        else if (kind === 'restart') devices[at] = await open([...own.records], own.writes);
        else if (kind === 'restore') devices[at] = await open([...backup.records], backup.writes);
        expect(devices.map(({ replica }) => type.total(replica.data))).toEqual(devices.map(({ writes }) => Number(writes)));
      }
    }),
    { seed: 1, numRuns: byLevel({ test: 50, all: 150 }) },
  ),
);

it('a device that restarts for every write and every exchange sends only what is new', async () => {
  const [phone, server]: [Uint8Array[], Uint8Array[]] = [[], []];
  const session = async (work: (replica: SavedReplica<AddWinsSet<string>>) => Promise<void>): Promise<void> => {
    const replica = await openSet(phone);
    await work(replica);
    await replica.close();
  };
  await session((replica) => replica.publish(replica.data.add('x'.repeat(20_000))));
  const bytes: number[] = [];
  for (let day = 0; day < 40; day++) {
    await session((replica) => replica.publish(replica.data.add(`day ${day}`)));
    const hub = await openSet(server);
    let sent = 0;
    await session((replica) =>
      exchange(replica, async (question) => {
        const answer = await answerExchange(hub, question);
        sent += question.length + answer.length;
        return answer;
      }),
    );
    bytes.push(sent);
    expect(hub.data.size).toBe(day + 2);
    await hub.close();
  }
  expect(Math.max(...bytes.slice(1))).toBeLessThan(2000);
});

it('sessions that only read add nothing to the state', async () => {
  const server = await openSet([]);
  await server.publish(server.data.add('milk'));
  const before = changeBytes(server.data.state()).length;
  for (let i = 0; i < 20; i++) await meet(await openSet([]), server);
  expect(changeBytes(server.data.state())).toHaveLength(before);
});

/** Connects two replicas directly, without the session names that the channels draw. */
async function pipe(a: Connects, b: Connects): Promise<void> {
  const waiting: (() => void)[] = [];
  const links: Link[] = [a, b].map((store, i) => store.connect((bytes) => waiting.push(() => links[1 - i]?.receive(bytes))));
  while (waiting.length > 0) waiting.shift()?.();
  for (const link of links) link.close();
}

it.each([
  ['exchange', meet],
  ['a channel of its own', pipe],
])('a relay that restarts empty under the same name forwards everything over %s', async (_, connect) => {
  const replica = (name: string) => {
    const data = new AddWinsSet<number>(name);
    return { data, link: new Replication(data, { name }) };
  };
  const [phone, laptop] = [replica('phone'), replica('laptop')];
  let next = 0;
  // The second run passes the number that the laptop remembers from the first.
  for (const writes of [3, 6]) {
    const relay = replica('relay');
    await connect(replica('idle').link, relay.link);
    for (let i = 0; i < writes; i++) {
      phone.link.publish(phone.data.add(next++));
      await connect(phone.link, relay.link);
    }
    await connect(laptop.link, relay.link);
  }
  expect(laptop.data.size).toBe(9);
});

it('a client keeps the numbers of two servers apart when they answer in turns', async () => {
  const [client, one, two] = [await openSet([]), await openSet([]), await openSet([])];
  for (let i = 0; i < 5; i++) await two.publish(two.data.add(`two ${i}`));
  await client.publish(client.data.add('client'));
  let turn = 0;
  await exchange(client, (question) => answerExchange(turn++ % 2 === 0 ? one : two, question));
  for (let i = 0; i < 9; i++) await one.publish(one.data.add(`one ${i}`));
  await meet(client, one);
  expect([client.data.size, one.data.size]).toEqual([15, 15]);
});

it('a paused link is sent nothing, and then what it missed', () => {
  const data = new AddWinsSet<number>('a');
  const replication = new Replication(data, { name: 'a' });
  const numbers: number[] = [];
  const link = replication.connect((bytes) => {
    const message = messageFrom(bytes);
    if (message.kind === 'change') numbers.push(message.number);
  });
  link.receive(Uint8Array.of(0, 1, 98, 0));
  link.setPaused?.(true);
  for (const item of [1, 2]) replication.publish(data.add(item));
  expect(numbers).toEqual([1]);
  link.setPaused?.(false);
  expect(numbers).toEqual([1, 2, 3]);
});
