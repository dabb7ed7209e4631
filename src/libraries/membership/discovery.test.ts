import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Discovery, Membership } from './index.ts';

const times = { periodUs: 200_000, gossipUs: 10_000 };
const POLL_MS = 10;
/** Returns the time that it asked to sleep, which a busy machine does not lengthen. */
async function until(holds: () => boolean): Promise<number> {
  let sleptMs = 0;
  for (; !holds(); sleptMs += POLL_MS) await new Promise((done) => setTimeout(done, POLL_MS));
  return sleptMs;
}

it('healthy instances are found by name, and those that are gone only for a bounded time', async () => {
  const first = await Membership.join({ times });
  const others = await Promise.all([1, 2].map(() => Membership.join({ times, seeds: [first.address] })));
  const [client, a, b] = [first, ...others].map((member) => new Discovery(member)) as [Discovery, Discovery, Discovery];
  let healthy = true;
  a.offer('orders', 'http://a');
  b.offer('orders', 'http://b', () => healthy);
  b.offer('broken', 'http://b', () => Promise.reject(new Error('down')));
  a.offer('broken', 'http://a', () => new Error('down') as never);
  const found = (): string =>
    client
      .find('orders')
      .map(({ at }) => at)
      .join();
  await until(() => found() === 'http://a,http://b');
  expect([client.find('broken'), client.find('nothing')]).toEqual([[], []]);
  healthy = false;
  await until(() => found() === 'http://a');
  const stopped = performance.now();
  const { staleMs } = client;
  await others[0]?.close();
  const sleptMs = await until(() => found() === '');
  expect(byLevel({ test: sleptMs, all: performance.now() - stopped })).toBeLessThan(staleMs);
  for (const discovery of [client, a, b]) discovery.close();
  await Promise.all([first, ...others].map((member) => member.close()));
});

it('an instance whose check hangs is withdrawn, one that moves is found at its new place, and new tags keep the offers', async () => {
  const member = await Membership.join({ times });
  const services = new Discovery(member);
  const places = () => ['orders', 'mail'].map((service) => services.find(service)[0]?.at);
  let checks = 0;
  services.offer('orders', 'http://a', () => ++checks === 1 || new Promise(() => undefined));
  services.offer('mail', 'http://old');
  services.offer('mail', 'http://new');
  await until(() => places().join() === 'http://a,http://new');
  await until(() => places()[0] === undefined);
  member.setTags({ name: 'one' });
  for (const tags of [{ note: 'x'.repeat(1980) }, 'text'])
    expect(() => member.setTags(tags)).toThrow(expect.objectContaining({ code: 'LC_USAGE' }));
  expect(member.tags).toEqual({ name: 'one', offers: { mail: 'http://new' } });
  expect(() => services.offer('long', 'x'.repeat(3000))).toThrow('keep them within 2000');
  services.close();
  expect(places()).toEqual([undefined, undefined]);
  await member.close();
});
