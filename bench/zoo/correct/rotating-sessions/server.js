import { createHash, randomBytes } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { redis, script } from '../../support/redis.js';

const TTL_SECONDS = 1800;
const newToken = () => randomBytes(24).toString('base64url');
const keyOf = (token) => `session:${createHash('sha256').update(String(token)).digest('hex')}`;

const rotate = script(`
  if redis.call('EXISTS', KEYS[1]) == 0 then return 0 end
  redis.call('RENAME', KEYS[1], KEYS[2])
  redis.call('HSET', KEYS[2], 'rotatedAt', ARGV[1])
  return redis.call('EXPIRE', KEYS[2], ${TTL_SECONDS})`);

serve({
  async 'POST /sessions'({ body }) {
    const token = newToken();
    await redis.multi().hset(keyOf(token), { user: body.user, createdAt: Date.now() }).expire(keyOf(token), TTL_SECONDS).exec();
    return { token, expiresAt: Math.floor(Date.now() / 1000) + TTL_SECONDS };
  },
  async 'POST /sessions/refresh'({ body }) {
    const token = newToken();
    if (!(await rotate([keyOf(body.token), keyOf(token)], [Date.now()]))) refuse(401, 'not signed in');
    return { token, expiresAt: Math.floor(Date.now() / 1000) + TTL_SECONDS };
  },
  async 'POST /sessions/logout'({ body }) {
    if (!(await redis.del(keyOf(body.token)))) refuse(401, 'not signed in');
  },
});
