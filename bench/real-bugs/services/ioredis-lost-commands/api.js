import { Redis } from 'ioredis';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';

const redis = new Redis(process.env.REDIS_URL, { keepAlive: 10_000 }).on('error', logError);
let pending = 0;

serve({
  async 'POST /subscribers'(id) {
    pending++;
    try {
      await redis.sadd('subscribers', id);
    } finally {
      pending--;
    }
  },
  'GET /metrics': () => ({ pending }),
});
