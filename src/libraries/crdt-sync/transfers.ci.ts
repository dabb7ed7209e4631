/** Large states over real sockets, through a relay that breaks every connection after some bytes. */
import { createServer } from 'node:http';
import { type AddressInfo, connect, createServer as createRelay, type Server } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import {
  AddWinsSet,
  type Change,
  type DocumentChange,
  keepAll,
  MapCounter,
  Register,
  ReplicatedRecord,
  Replication,
} from '../crdt/index.ts';
import { answerExchange, type Connects, exchange, exchangeOverHttp, keepReplicating, replicateOver } from './index.ts';
import { acceptWebSocket, answerHttp } from './node.ts';
import { SharedText } from './yjs.ts';

const STATE_BYTES = 600_000;
const ends: (() => unknown)[] = [];
afterEach(() => {
  for (const end of ends.splice(0)) end();
});

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  ends.push(() => server.close());
  return (server.address() as AddressInfo).port;
}

async function serve(store: Connects, bytesPerConnection = Number.POSITIVE_INFINITY, onRefused = (_: Error): void => {}) {
  const server = createServer((request, response) => void answerHttp(store, request, response));
  const port = await listen(
    server.on('upgrade', (request, socket, head) => {
      const accepted = acceptWebSocket(request, socket, head);
      if (accepted !== null) replicateOver(accepted, store, onRefused);
    }),
  );
  const wire = { bytes: 0, address: '', onBreak: (): void => {} };
  const relay = createRelay((near) => {
    const far = connect(port, '127.0.0.1');
    let left = bytesPerConnection;
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      ends.push(() => from.destroy());
      from.on('error', () => {}).on('close', () => to.end());
      from.on('data', (data: Buffer) => {
        if (left <= 0) return;
        to.write(data.subarray(0, Math.min(left, data.length)));
        wire.bytes += Math.min(left, data.length);
        left -= data.length;
        if (left > 0) return;
        wire.onBreak();
        near.end();
        far.end();
      });
    }
  });
  wire.address = `127.0.0.1:${await listen(relay)}`;
  return wire;
}

function set(name: string) {
  const data = new AddWinsSet<string>(name);
  const link = new Replication(data, { name });
  return { link, add: (item: string) => link.publish(data.add(item)), size: () => data.size };
}

function text(name: string) {
  const data = new SharedText();
  const link = new Replication<DocumentChange>(data, { name });
  return { link, add: (item: string) => link.publish(data.insert(0, item)), size: () => data.value.length };
}

const types = [
  ['a set', set],
  ['a Yjs text', text],
] as const;

describe.each(types.slice(0, byLevel({ test: 1, all: 2 })))(
  '%s that keeps changing arrives over a link that breaks every 100 kB, and is not sent back',
  (_, create) => {
    it.each(['download', 'upload'].flatMap((direction) => ['WebSocket', 'HTTP'].map((channel) => [direction, channel])))(
      '%s by %s',
      async (direction, channel) => {
        const [device, server] = [create('device'), create('server')];
        const [source, target] = direction === 'upload' ? [device, server] : [server, device];
        for (let i = 0; i < STATE_BYTES / 2000; i++) source.add(`${i}`.padEnd(2000));
        const wire = await serve(server.link, 100_000);
        let breaks = 0;
        wire.onBreak = () => source.add(`change ${breaks++}`);
        const synchronize = async (): Promise<void> => {
          if (channel === 'HTTP') {
            while (
              breaks < 40 &&
              !(await exchangeOverHttp(`http://${wire.address}/`, device.link).then(
                () => true,
                () => false,
              ))
            );
            if (target.size() < source.size() && breaks < 40) await synchronize();
            return;
          }
          source.add(`last ${source.size()}`);
          const stop = keepReplicating(() => new WebSocket(`ws://${wire.address}`), device.link, { mostMs: 5 });
          await expect.poll(() => target.size() === source.size() || breaks >= 40, { timeout: 60_000 }).toBe(true);
          stop();
        };
        await synchronize();
        await synchronize();
        expect(target.size()).toBe(source.size());
        expect(breaks).toBeGreaterThanOrEqual(5);
        // An upload over HTTP first spends some connections on requests that are too large for the link.
        expect(wire.bytes).toBeLessThan((direction === 'upload' && channel === 'HTTP' ? 4 : 1.5) * STATE_BYTES);
      },
    );
  },
);

it.each(byLevel({ test: ['server'], all: ['device', 'server'] }))(
  'changes are not sent back to their author after the log of the %s has dropped them and it restarted',
  async (receiver) => {
    const [author, before] = [set('author'), set('before')];
    let bytes = 0;
    const meet = (other: Connects): Promise<void> => {
      const [device, server] = receiver === 'device' ? [other, author.link] : [author.link, other];
      return exchange(device, async (question) => {
        const answer = await answerExchange(server, question);
        bytes += question.length + answer.length;
        return answer;
      });
    };
    await meet(before.link);
    for (let round = 0; round < 30; round++) {
      for (let i = 0; i < 100; i++) author.add(`item ${round} ${i}`);
      await meet(before.link);
    }
    for (let i = 0; i < 5000; i++) author.add(`item ${i}`);
    await meet(before.link);
    const after = set('after');
    after.link.load(before.link.snapshot());
    bytes = 0;
    await meet(after.link);
    expect(after.size()).toBe(8000);
    expect(bytes).toBeLessThan(1000);
  },
);

it('both ends of a WebSocket learn that their types differ', async () => {
  const refusals: string[] = [];
  const wire = await serve(set('server').link, undefined, ({ message }) => refusals.push(message));
  replicateOver(new WebSocket(`ws://${wire.address}`), text('device').link, ({ message }) => refusals.push(message));
  await expect.poll(() => refusals.length, { timeout: 60_000 }).toBe(2);
  expect(refusals).toContainEqual(expect.stringContaining('cannot be merged into the type'));
});

it('a field that another version gave another type is reported once, and kept', async () => {
  const older = new ReplicatedRecord('older', { likes: (at) => new Register<number, readonly number[]>(at, { resolve: keepAll }) });
  const newer = new ReplicatedRecord('newer', { likes: (at) => new MapCounter(at) });
  const reported: string[] = [];
  const olderLink = new Replication<Change>(older, { name: 'older', onUnknownField: (field) => reported.push(field) });
  const newerLink = new Replication<Change>(newer, { name: 'newer' });
  for (const by of [1, 2]) {
    newerLink.publish(newer.fields.likes.add(by));
    await exchange(olderLink, (question) => answerExchange(newerLink, question));
  }
  expect([reported, older.unknownFields, newer.unknownFields]).toEqual([['likes (counter)'], ['likes (counter)'], []]);
  const updated = new ReplicatedRecord('updated', { likes: (at) => new MapCounter(at) });
  updated.merge(older.state());
  expect(updated.value).toEqual({ likes: 3 });
});
