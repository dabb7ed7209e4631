import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { Redis } from 'ioredis';
import { afterAll, afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { withServer } from '../../testing/real-servers.ts';
import { createFolder } from '../../testing.ts';

afterAll(createFolder());
afterEach(() => void vi.unstubAllEnvs());

const connectRedis = (): Redis => new Redis('redis://redis:6379').on('error', () => undefined);

describe('the real Redis in the simulator', () => {
  it('answers FLUSHDB at once, although a newer server leaves it to a background thread', async () => {
    const times = await withServer('redis', async () => {
      const pipeline = connectRedis().pipeline();
      for (let round = 0; round < 10; round++) pipeline.eval("for i = 1, 2000 do redis.call('SET', i, i) end", 0).flushdb().time();
      return (await pipeline.exec())?.flatMap(([, reply]) => (Array.isArray(reply) ? reply.join() : []));
    });
    expect([times?.length, new Set(times).size]).toEqual([10, 1]);
  });

  it('blocks, expires and numbers stream entries in simulated time', async () => {
    const seen = await withServer('redis', async (sim) => {
      const [reader, writer] = [connectRedis(), connectRedis()];
      await writer.set('lock', 1, 'PX', 20_000);
      const read = reader.xread('BLOCK', 0, 'STREAMS', 'events', '$');
      await sim.sleep(15_000);
      const id = await writer.eval("return redis.call('xadd', KEYS[1], '*', 'lock', redis.call('get', 'lock'))", 1, 'events');
      const entries = (await read)?.[0]?.[1];
      return { id, entries, popped: await reader.blpop('nothing', 10), lock: await writer.get('lock') };
    });
    expect(seen).toEqual({
      id: expect.stringMatching(/^1893456015\d{3}-0$/),
      entries: [[seen.id, ['lock', '1']]],
      popped: null,
      lock: null,
    });
  });

  it('keeps its writes when it is killed, and begins the next seed empty', async () => {
    const scenario: Parameters<typeof withServer>[1] = async (sim) => {
      await connectRedis().incr('n');
      sim.kill('redis');
      await sim.sleep(100);
      sim.start('redis');
      return connectRedis().get('n');
    };
    expect(await withServer('redis', scenario, { seeds: 2 })).toBe('1');
  });

  it('repeats random members and INFO', async () => {
    const scenario = async (): Promise<unknown[]> => {
      const client = connectRedis();
      await client.sadd('s', ...Array.from({ length: 200 }, (_, i) => `m${i}`));
      return [await client.spop('s', 5), await client.smembers('s'), await client.info('everything')];
    };
    const [first, other, again] = [
      await withServer('redis', scenario),
      await withServer('redis', scenario, { seed: 2 }),
      await withServer('redis', scenario),
    ];
    expect(again).toEqual(first);
    expect(other[0]).not.toEqual(first[0]);
    expect(first[2]).toMatch(/redis_version:\d.*used_memory_rss:0\r.*db0:keys=1,/s);
  });

  it('repeats runs in which a child process ends', async () => {
    const scenario: Parameters<typeof withServer>[1] = async (sim) => {
      const client = connectRedis();
      for (let i = 0; i < 20; i++) {
        await client.bgsave();
        await sim.sleep(300);
        // The timeout ends at a tick of the server, so it shows whether the ticks have moved.
        await client.blpop('nothing', 0.01);
      }
      return client.info('persistence');
    };
    for (const seed of [1, 2, 3]) expect(await withServer('redis', scenario, { seed })).toContain('rdb_last_bgsave_status:ok');
  });

  it('reads a long pipeline to its end, and answers a client that has closed its side', async () => {
    const value = 'x'.repeat(1_000_000);
    const answers = await withServer('redis', () =>
      text(connect(6379, 'redis').end(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${value.length}\r\n${value}\r\nSTRLEN k\r\n`)),
    );
    expect(answers).toBe('+OK\r\n:1000000\r\n');
  });

  it('cannot connect to a real port', async () => {
    const accepted = vi.fn();
    const listener = createServer(accepted).listen(0, '127.0.0.1');
    onTestFinished(() => void listener.close());
    await once(listener, 'listening');
    const { port } = listener.address() as AddressInfo;
    const run = withServer('redis', (sim) =>
      connectRedis()
        .replicaof('127.0.0.1', port)
        .then(() => sim.sleep(2000)),
    );
    await expect(run).rejects.toThrow(/^(Redis|Valkey) \S+ uses a connection to another server.*replicaof/);
    expect(accepted).not.toHaveBeenCalled();
  });

  it('gives up on an endless script', async () => {
    vi.stubEnv('LIGHTCONE_STUCK_SECONDS', '0.3');
    await expect(withServer('redis', () => connectRedis().eval('while true do end', 0))).rejects.toMatchObject({
      code: 'LC_STUCK',
      message: expect.stringMatching(/^(Redis|Valkey) \S+ does not finish a request within 0\.3 s.*while true do end/),
    });
  });
});
