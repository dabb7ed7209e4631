/** Backlogs that are too large for one request. `sizes.campaign.ts` has data beyond 64 MiB. */
import { expect, it } from 'vitest';
import { LightconeError } from '../core/index.ts';
import { AddWinsSet, Replication } from '../crdt/index.ts';
import { answerExchange, exchange } from './index.ts';

function replica(name: string, kilobytes = 0) {
  const data = new AddWinsSet<string>(name);
  const link = new Replication(data, { name });
  const add = (item: string): void => link.publish(data.add(item));
  for (let i = 0; i < kilobytes; i++) add(`${i}`.padEnd(1000));
  return { data, link, add };
}
type Replica = ReturnType<typeof replica>;

const behindProxy = (maxBytes: number, next: () => Replica) => async (question: Uint8Array) => {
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
