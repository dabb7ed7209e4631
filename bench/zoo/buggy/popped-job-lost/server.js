import { serve } from '../../support/http.js';
import { script } from '../../support/redis.js';

const storeAndEnqueue = script(`
  if redis.call('EXISTS', KEYS[1]) == 1 then return end
  redis.call('HSET', KEYS[1], 'source', ARGV[1], 'status', 'queued', 'uploadedAt', ARGV[2])
  redis.call('LPUSH', KEYS[2], KEYS[1])`);

serve({
  async 'PUT /images/:name'({ params, body }) {
    await storeAndEnqueue([`image:${params.name}`, 'thumbnail-jobs'], [body.source, Date.now()]);
    return { name: params.name };
  },
});
