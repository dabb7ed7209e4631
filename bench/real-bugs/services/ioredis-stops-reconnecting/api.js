import { Redis } from 'ioredis';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';

// Managed servers often forbid INFO, which the ready check sends.
const redis = new Redis(process.env.REDIS_URL, { enableReadyCheck: false, keepAlive: 10_000 }).on('error', logError);

serve({
  'POST /views': (page) => redis.incr(`views:${page}`),
  'GET /health': () => redis.ping(),
});
