import { serve } from '../../support/http.js';
import { script } from '../../support/redis.js';

const publishOnce = script(`
  local entry = redis.call('GET', KEYS[1])
  if entry then return entry end
  entry = redis.call('XADD', KEYS[2], 'MAXLEN', '~', 10000, '*', 'player', ARGV[1], 'points', ARGV[2])
  redis.call('SET', KEYS[1], entry, 'EX', 86400)
  return entry`);

serve({
  'POST /scores': async ({ body, headers }) => ({
    entry: await publishOnce([`published:${headers['idempotency-key']}`, 'scores'], [body.player, body.points]),
  }),
});
