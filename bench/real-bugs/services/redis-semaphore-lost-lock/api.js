import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';

const redis = new Redis(process.env.REDIS_URL, { keepAlive: 10_000, maxRetriesPerRequest: null }).on('error', logError);

serve({
  async 'POST /exports'(workMs) {
    let isReleased = false;
    const onLockLost = () => redis.rpush('lost-locks', isReleased ? 'released' : 'held').catch(logError);
    const mutex = new Mutex(redis, 'export', { lockTimeout: 1000, refreshInterval: 250, retryInterval: 50, onLockLost });
    await mutex.acquire();
    try {
      await sleep(Number(workMs));
    } finally {
      await mutex.release();
      isReleased = true;
    }
  },
});
