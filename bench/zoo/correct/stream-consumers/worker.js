import { poll } from '../../support/poll.js';
import { redis, script } from '../../support/redis.js';

const consumer = process.env.HOSTNAME;

const acknowledgeAndCount = script(`
  if redis.call('XACK', KEYS[1], 'ranking', ARGV[1]) == 1 then redis.call('ZINCRBY', KEYS[2], ARGV[3], ARGV[2]) end`);

async function nextEntries() {
  const [, abandoned] = await redis.xautoclaim('scores', 'ranking', consumer, 10_000, '0');
  if (abandoned.length > 0) return abandoned;
  const streams = await redis.xreadgroup('GROUP', 'ranking', consumer, 'COUNT', 10, 'STREAMS', 'scores', '>');
  return streams?.[0][1] ?? [];
}

await poll(async () => {
  const entries = await nextEntries();
  for (const [id, [, player, , points]] of entries) await acknowledgeAndCount(['scores', 'leaderboard'], [id, player, points]);
  return entries.length > 0;
});
