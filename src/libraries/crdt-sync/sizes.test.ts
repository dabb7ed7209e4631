/** Backlogs that are too large for one request. `sizes.campaign.ts` has data beyond 64 MiB. */
import { expect, it, vi } from 'vitest';
import { LightconeError } from '../../base/core/index.ts';
import { AddWinsSet, Counter, messageBytes, ReplicatedMap, Replication } from '../crdt/index.ts';
import { answerExchange, type Connects, exchange } from './index.ts';
import { SocketProtocol } from './socket-protocol.ts';

function replica(name: string, kilobytes = 0) {
  const data = new AddWinsSet<string>(name);
  const link = new Replication(data, { name });
  const add = (item: string): void => link.publish(data.add(item));
  for (let i = 0; i < kilobytes; i++) add(`${i}`.padEnd(1000));
  return { data, link, add };
}

const behindProxy = (maxBytes: number, next: () => { readonly link: Connects }) => async (question: Uint8Array) => {
  if (question.length > maxBytes) throw new LightconeError('LC_ENVIRONMENT', 'too large', { status: 413 });
  return answerExchange(next().link, question);
};

it('questions get smaller until a proxy accepts them, and a single change beyond its limit is reported', async () => {
  const [device, server] = [replica('device', 100), replica('server')];
  const ask = behindProxy(20_000, () => server);
  await exchange(device.link, ask);
  expect(server.data.size).toBe(100);
  device.add('x'.repeat(30_000));
  await expect(exchange(device.link, ask)).rejects.toMatchObject({ data: { status: 413 } });
});

it('a server that got only some pieces of a state gets the others later', async () => {
  const [device, a, b] = [replica('device', 100), replica('a'), replica('b')];
  let questions = 0;
  await exchange(
    device.link,
    behindProxy(20_000, () => (questions++ % 2 === 0 ? a : b)),
  );
  expect(new Set([...a.data.value, ...b.data.value]).size).toBe(100);
  for (const server of [a, b])
    await exchange(
      device.link,
      behindProxy(20_000, () => server),
    );
  expect([a.data.size, b.data.size]).toEqual([100, 100]);
});

it('a long greeting leaves less room for changes, and a refused question is not repeated', async () => {
  const [relay, server] = [replica('relay'), replica('server')];
  for (let i = 0; i < 500; i++) await exchange(replica(`device ${i}`).link, (question) => answerExchange(relay.link, question));
  for (let i = 0; i < 30; i++) relay.add(`${i}`.padEnd(1000));
  const proxy = behindProxy(17_000, () => server);
  let questions = 0;
  await exchange(relay.link, (question) => (++questions > 100 ? Promise.reject(new Error('no progress')) : proxy(question)));
  expect(server.data.size).toBe(30);
});

it('a limit is found and kept although the browser hides the refusals', async () => {
  const [device, server] = [replica('device', 900), replica('server')];
  let refused = 0;
  await exchange(device.link, async (question) => {
    if (question.length <= 40_000) return answerExchange(server.link, question);
    refused++;
    throw new LightconeError('LC_ENVIRONMENT', 'Failed to fetch');
  });
  expect(server.data.size).toBe(900);
  expect(refused).toBeLessThan(7);
});

it('a server does not examine the logged changes that came from the device', async () => {
  const [device, server] = [replica('device', 30), replica('server')];
  const isAhead = vi.fn(() => false);
  Object.assign(server.data, { isAhead });
  await exchange(
    device.link,
    behindProxy(9000, () => server),
  );
  expect(server.data.size).toBe(30);
  // Only a receipt is sent back.
  expect(isAhead.mock.calls.length).toBeLessThan(2);
});

it('the state replaces a removal that is too large', async () => {
  const create = (name: string) => {
    const data = new ReplicatedMap(name, (place) => new AddWinsSet<string>(place));
    return { data, link: new Replication(data, { name }) };
  };
  const [device, server] = [create('device'), create('server')];
  const ask = behindProxy(16_000, () => server);
  for (let i = 0; i < 1000; i++) device.link.publish(device.data.at('list').add(`entry ${i}`));
  await exchange(device.link, ask);
  device.link.publish(device.data.delete('list'));
  device.link.publish(device.data.at('other').add('x'));
  await exchange(device.link, ask);
  expect([...server.data.value.keys()]).toEqual(['other']);
});

it('a counter with many writers is sent in pieces', async () => {
  const [device, server] = [new Counter('device'), new Counter('server')];
  for (let i = 0; i < 2000; i++) device.merge(new Counter(`writer ${i}`).add(1));
  const link = new Replication(server, { name: 'server' });
  await exchange(
    new Replication(device, { name: 'device' }),
    behindProxy(9000, () => ({ link })),
  );
  expect(server.value).toBe(2000);
});

it.each([
  [20_000.5, 20_000],
  [1, 4096],
  [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY],
])('the end of a WebSocket that has learnt a limit of %d gets pieces of %d bytes', (limit, pieceBytes) => {
  const server = new SocketProtocol(() => {});
  new SocketProtocol((bytes) => server.receive(bytes), limit).send(messageBytes({ kind: 'hello', name: 'device', heard: new Map() }));
  expect(server.pieceBytes).toBe(pieceBytes);
});
