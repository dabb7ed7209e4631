import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { defectOfRdb } from '../../src/production/recover/testing.ts';
import { RedisServer, redisProgram } from '../../tools/drills/table/redis-servers.ts';
import { stageOfTest } from '../support/split-postgres.ts';
import { clientOf } from '../support/split-redis.ts';

describe.skipIf(redisProgram === null)('the snapshots of a real server (needs redis-server)', { timeout: 60_000 }, () => {
  it.for(['yes', 'no'])('with rdbchecksum %s, a snapshot of every type is accepted whole, and never in part', async (checksum) => {
    const stage = stageOfTest();
    const server = await RedisServer.primary(stage, `rdbchecksum ${checksum}`);
    const client = clientOf(stage, server, 2);
    const many = Array.from({ length: 600 }, (_, i) => `member ${i}`);
    // A cut after this value looks like the end of a file without a checksum.
    const likeTheEnd = Buffer.from([0xff, 0, 0, 0, 0, 0, 0, 0, 0]);
    await client.mset('end', likeTheEnd, 'number', 70_000, 'compressed', 'x'.repeat(500));
    for (const words of [many.slice(0, 2), many]) {
      const { length } = words;
      await client
        .pipeline()
        .rpush(`l${length}`, ...words)
        .sadd(`s${length}`, words)
        .hset(`h${length}`, ...words, ...words.toReversed())
        .exec();
      await client.zadd(`z${length}`, ...words.flatMap((word, i) => [i, word]));
    }
    await client.pipeline().xadd('x', '*', 'a', 1).xgroup('CREATE', 'x', 'g', 0).xreadgroup('GROUP', 'g', 'c', 'STREAMS', 'x', '>').exec();
    await client.pipeline().expire('number', 3600).save().exec();
    const whole = readFileSync(stage.path(`${server.name}/dump.rdb`));
    const defectOf = (bytes: Buffer, isComplete = false) => {
      writeFileSync(stage.path('tried.rdb'), bytes);
      return defectOfRdb(stage.path('tried.rdb'), () => {}, isComplete);
    };
    expect(await defectOf(whole, checksum === 'no')).toBeNull();
    for (let length = 0; length < whole.length; length += 97) expect(await defectOf(whole.subarray(0, length))).not.toBeNull();
    if (checksum === 'yes') expect(await defectOf(Buffer.from(whole).fill('!', 500, 501))).toBe('its checksum is wrong');
    await client.pipeline().del('x').save().exec();
    const older = readFileSync(stage.path(`${server.name}/dump.rdb`));
    expect(await defectOf(older.subarray(0, older.indexOf(likeTheEnd) + likeTheEnd.length))).toContain('it has no checksum');
  });
});
