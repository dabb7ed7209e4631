import { randomUUID } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { script } from '../../support/redis.js';

const LIMIT = 4;
const WINDOW_MS = 60_000;

/** Returns how many requests remain, or -1 and the time of the oldest one in the window. */
const admit = script(`
  redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, ARGV[1] - ${WINDOW_MS})
  local used = redis.call('ZCARD', KEYS[1])
  if used >= ${LIMIT} then return { -1, redis.call('ZRANGE', KEYS[1], 0, 0, 'WITHSCORES')[2] } end
  redis.call('ZADD', KEYS[1], ARGV[1], ARGV[2])
  redis.call('PEXPIRE', KEYS[1], ${WINDOW_MS})
  return { ${LIMIT} - used - 1 }`);

serve({
  async 'POST /translations'({ body, headers }) {
    const [remaining, oldest] = await admit([`rate:${headers['x-customer']}`], [Date.now(), randomUUID()]);
    if (remaining < 0) refuse(429, 'too many requests', { retryAfterMs: Number(oldest) + WINDOW_MS - Date.now() });
    const { text } = await call('POST', 'https://translate.example/v1/translate', { text: body.text, to: 'de' });
    return { text, remaining };
  },
});
