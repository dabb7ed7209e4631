import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { LightconeError, Random } from '../../base/core/index.ts';
import { AddWinsSet, Replication } from '../crdt/index.ts';
import { type Chunk, chunkFrom, chunkMessages, joinBytes } from './chunks.ts';
import { fitMessage } from './sizes.ts';
import { ResumableLink } from './transfers.ts';

it('chunks are read back as written, and an altered one is read or refused with LC_CODEC', () => {
  const random = new Random(1);
  for (let round = 0; round < 200; round++) {
    const bytes = Uint8Array.from({ length: random.between(1, 300) }, () => random.below(256));
    const offset = random.below(1000);
    const whole = { base: random.below(2 ** 40), digest: `d${round}`, total: offset + bytes.length, offset, bytes };
    const messages = chunkMessages(whole, random.between(1, 200));
    const chunks = messages.map((message) => chunkFrom(message) as Chunk);
    expect({ ...chunks[0], bytes: joinBytes(chunks.map((chunk) => chunk.bytes)) }).toEqual(whole);
    const altered = random.pick(messages).slice();
    altered[random.below(altered.length)] = random.below(256);
    try {
      chunkFrom(altered);
    } catch (error) {
      expect(error instanceof LightconeError && error.code).toBe('LC_CODEC');
    }
  }
});

function replica(name: string) {
  const data = new AddWinsSet<string>(name);
  return { data, store: new Replication(data, { name, keep: 4 }) };
}
type Replica = ReturnType<typeof replica>;

/** Delivers up to `limit` messages in a random order of the two directions, and drops the rest. */
function meet(pair: readonly Replica[], random: Random, limit: number, between: () => void): void {
  const queues: Uint8Array[][] = [[], []];
  const pieceBytes = random.pick([5000, 2 ** 20]);
  const links = pair.map(
    ({ store }, i) => new ResumableLink(store, (bytes) => queues[1 - i]?.push(...fitMessage(bytes, pieceBytes)), { waits: i === 1 }),
  );
  for (let left = limit; left > 0 && queues.some(({ length }) => length > 0); left--) {
    const to = random.pick([0, 1].filter((i) => queues[i]?.length !== 0));
    links[to]?.receive(queues[to]?.shift() as Uint8Array);
    between();
  }
  for (const link of links) link.close();
}

it('replicas that write while their connections break at random lose no change', () => {
  for (let seed = 1; seed <= byLevel({ test: 3, all: 300 }); seed++) {
    const random = new Random(seed);
    const replicas = ['a', 'b', 'c'].map(replica);
    const pairs = replicas.flatMap((one) => replicas.filter((other) => other !== one).map((other) => [one, other]));
    let written = 0;
    const write = (): void => {
      const { data, store } = random.pick(replicas);
      store.publish(data.add(`${written++}`.padEnd(random.pick([10, 10, 10, 3000, 20_000]))));
    };
    for (let round = 0; round < 30; round++)
      meet(random.pick(pairs), random, random.between(1, 12), () => random.below(4) === 0 && write());
    for (const pair of pairs) meet(pair, random, Number.POSITIVE_INFINITY, () => {});
    expect(
      replicas.map(({ data }) => data.size),
      `seed ${seed}`,
    ).toEqual([written, written, written]);
  }
});

it.each([false, true])('a download is not sent back after the connection lost the small state of its receiver (waits: %s)', (waits) => {
  const [receiver, sender] = [replica('receiver'), replica('sender')];
  sender.store.publish(sender.data.add('large'.padEnd(200_000)));
  /** Delivers the first `limit` messages of the receiver, and returns their size. */
  const download = (limit: number): number => {
    const up: Uint8Array[] = [];
    const queue: (() => void)[] = [];
    const send = (bytes: Uint8Array): void => {
      if (up.push(bytes) <= limit) queue.push(() => far.receive(bytes));
    };
    const near = new ResumableLink(receiver.store, send, { waits });
    const far = new ResumableLink(sender.store, (bytes) => queue.push(() => near.receive(bytes)), { waits: !waits });
    for (const deliver of queue) deliver();
    for (const link of [near, far]) link.close();
    return joinBytes(up.slice(0, limit)).length;
  };
  receiver.store.publish(receiver.data.add('before'));
  download(1);
  receiver.store.publish(receiver.data.add('after'));
  expect([receiver.data.size, sender.data.size]).toEqual([3, 1]);
  expect(download(Number.POSITIVE_INFINITY)).toBeLessThan(1000);
  expect(sender.data.size).toBe(3);
});
