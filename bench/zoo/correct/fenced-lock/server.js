import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { redis, script, unlock } from '../../support/redis.js';

const LEASE_MS = 3000;

const saveIfHolder = script(`
  if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
  redis.call('SET', KEYS[2], ARGV[2])
  return 1`);

serve({
  async 'PUT /routes/:id/stops/:stop'({ params: { id, stop } }) {
    const lock = `lock:route:${id}`;
    const fence = await redis.incr('fencing-token');
    if (!(await redis.set(lock, fence, 'PX', LEASE_MS, 'NX')))
      refuse(423, 'the route is being edited', { retryAfterMs: await redis.pttl(lock) });
    try {
      const stops = [...new Set(JSON.parse(await redis.get(`route:${id}`))?.stops).add(stop)];
      const { km } = await call('GET', `https://maps.example/distance/${stops.join(',')}`);
      const route = { stops, km, fence, plannedAt: new Date() };
      if (!(await saveIfHolder([lock, `route:${id}`], [fence, JSON.stringify(route)]))) refuse(409, 'the lock has expired; try again');
      return route;
    } finally {
      await unlock([lock], [fence]);
    }
  },
});
