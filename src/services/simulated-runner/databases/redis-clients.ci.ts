import { afterAll, describe, expect, it } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import type { ProgramDefinition } from '../../definition/index.ts';
import { createFolder, run, type Trial } from '../testing.ts';
import { chooseEngine, databases } from './databases.ts';

afterAll(createFolder());

const env: ProgramDefinition['env'] = (_self, _all, { redis }) => ({ URL: redis.url });
const onRedis = (file: string, source: string, trial: Trial = {}): ReturnType<typeof run> =>
  run(file, source, { ...trial, more: { databases: ['redis'], engine: 'stand-in', env } });

/** A store in Redis; `connect` makes the client, `more` is done for each request. */
const store = (connect: string, more = ''): string => `import { createServer } from 'node:http';
${connect}
client.on('error', () => undefined);
createServer(async (request, response) => {
  try {
    let body = '';
    for await (const piece of request) body += piece;
    ${more}
    if (request.method === 'PUT') await client.set(request.url, body);
    response.end(await client.get(request.url));
  } catch {
    response.writeHead(503).end();
  }
}).listen(Number(process.env.PORT));`;

const ioredis = `import { Redis } from '${import.meta.resolve('ioredis')}'; const client = new Redis(process.env.URL);`;
const nodeRedis = `import { createClient } from '${import.meta.resolve('redis')}';
const client = createClient({ url: process.env.URL }); client.connect();`;

describe('services with the stand-in for Redis', () => {
  // This file needs its own process, so that nothing ran before this test.
  it('repeat to the byte, alone and after others', async () => {
    const others = byLevel({ test: 3, all: 50 });
    const trial = { faults: ['pause', 'kill'], change: { durationMs: 200 } } as const;
    const alone = await onRedis('ioredis.mjs', store(ioredis), { ...trial, seed: 100 });
    const hashes = new Set<string>();
    for (let seed = 1; seed <= others; seed++) hashes.add((await onRedis('ioredis.mjs', store(ioredis), { ...trial, seed })).hash);
    const again = await onRedis('ioredis.mjs', store(ioredis), { ...trial, seed: 100 });
    expect([hashes.size, again.hash, again.steps]).toEqual([others, alone.hash, alone.steps]);
  });

  it.each([
    ['ioredis', ioredis],
    ['redis', nodeRedis],
  ])('keep what was acknowledged when they are killed: %s, unchanged', async (name, connect) => {
    const { violation, acknowledged } = await onRedis(`${name}.mjs`, store(connect), { nodes: 2, faults: ['kill', 'partition'] });
    expect(violation).toBeNull();
    expect(acknowledged).toBeGreaterThan(20);
  });

  it.each([
    ['XADD', "client.xadd('k', '*', 'f', 'v')"],
    ['ZADD with GT', "client.zadd('k', 'GT', 1, 'a')"],
    ['a script that does more than to compare one key and then do one thing', 'client.eval(\'return redis.call("time")\', 0)'],
  ])('are told what this Redis does not do: %s', async (what, code) => {
    await expect(onRedis('asks.mjs', store(ioredis, `await ${code};`))).rejects.toMatchObject({
      code: 'LC_NOT_SIMULATED',
      message: expect.stringContaining(`n1 uses ${what} of Redis, which is not simulated: `),
    });
  });
});

it('a database without a stand-in needs its real server, and says what is missing', () => {
  const { standIn: _none, server, ...rest } = databases.redis;
  const requirements = [{ binary: 'absent-server', package: 'absent' }] as const;
  const database = { ...rest, server: { ...server, title: 'Absent', variable: 'LIGHTCONE_ABSENT', requirements } };
  expect(() => chooseEngine('redis', {}, database)).toThrow('the real Absent cannot run here: absent-server is not installed');
  expect(() => chooseEngine('redis', 'stand-in', database)).toThrow("redis has no stand-in: choose `engine: { redis: 'real' }`");
});
