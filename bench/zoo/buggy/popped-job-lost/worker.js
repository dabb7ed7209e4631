import { createHash } from 'node:crypto';
import { poll } from '../../support/poll.js';
import { redis } from '../../support/redis.js';

await poll(async () => {
  const key = await redis.rpop('thumbnail-jobs');
  if (!key) return false;
  const source = await redis.hget(key, 'source');
  const thumbnail = `/thumbnails/${createHash('sha1').update(source).digest('hex')}.webp`;
  await redis.hset(key, { status: 'ready', thumbnail, readyAt: Date.now() });
  return true;
});
