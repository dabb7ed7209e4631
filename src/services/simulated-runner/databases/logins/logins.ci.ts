import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, it } from 'vitest';
import { evaluateInService } from '../../testing/own-settings.ts';
import { createFolder } from '../../testing.ts';

afterAll(createFolder());

it('a service reaches PostgreSQL at any host, as any user, under another name and with TLS', async () => {
  const hosts = ['localhost', '[::1]', '10.1.2.3', 'db', 'shop.rds.example'];
  const results = await evaluateInService(
    [
      ...hosts.map((host) => `postgres({ host: '${host.replace(/[[\]]/g, '')}', user: 'app', password: 'x', database: 'shop' })`),
      "postgres('postgres://app:x@db/shop?sslmode=verify-full')",
      "postgres({ host: '/var/run/postgresql', user: 'app', database: 'shop' })",
      "postgres({ host: (await (await import('node:dns/promises')).lookup('db')).address, user: 'app', database: 'shop' })",
    ],
    { databases: ['postgres'] },
  );
  expect(results).toEqual(Array(8).fill('postgres,postgres'));
});

it('a real listener gets no connection, whether or not its address leads to a simulated database', async () => {
  let accepted = 0;
  const listeners = [0, 1].map(() =>
    createServer((socket) => {
      accepted++;
      socket.destroy();
    }).listen(0, '127.0.0.1'),
  );
  try {
    await Promise.all(listeners.map((listener) => once(listener, 'listening')));
    const [routed, other] = listeners.map((listener) => (listener.address() as AddressInfo).port);
    const results = await evaluateInService(
      [
        `ioredis('redis://:x@localhost:${routed}')`,
        `ioredis('rediss://app:x@127.0.0.1:${routed}')`,
        `postgres({ host: '127.0.0.1', port: ${other}, user: 'app' })`,
      ],
      { databases: ['redis'], engine: 'stand-in', servers: { redis: { addresses: [`localhost:${routed}`] } } },
    );
    await sleep(50);
    expect([results, accepted]).toEqual([['PONG', 'PONG', 'ECONNREFUSED'], 0]);
  } finally {
    for (const listener of listeners) listener.close();
  }
});

it.each([
  [{ addresses: ['postgres://app:hunter@db:5433'] }, /addresses\[0\]` must be a host and a port such as "localhost:5433", and no URL$/],
  [{ addresses: ['db:65536'] }, /must be a host and a port/],
  [{ addresses: [] }, /must list 1 to 16 addresses/],
  [{ addresses: ['127.0.0.1:1'] }, /which `servers.redis.addresses` has too/],
  [{ users: ['a"b'] }, /users` must list 1 to 16 different names/],
])('a definition with %j is refused', async (postgres, message) => {
  const servers = { redis: { addresses: ['localhost:1'] }, postgres };
  await expect(evaluateInService([], { databases: ['redis', 'postgres'], servers })).rejects.toThrow(message);
});
