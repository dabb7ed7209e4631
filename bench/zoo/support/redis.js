/** A Redis client with timeouts, which never sends a command twice or late. */
import { Redis } from 'ioredis';

export const redis = new Redis(process.env.REDIS_URL, {
  autoResendUnfulfilledCommands: false,
  enableOfflineQueue: false,
  commandTimeout: 5000,
  socketTimeout: 10_000,
  keepAlive: 10_000,
});
redis.on('error', (error) => console.error(`redis: ${error.message}`));
await new Promise((resolve) => redis.once('ready', resolve));

export const script =
  (lua) =>
  (keys, values = []) =>
    redis.eval(lua, keys.length, ...keys, ...values);

/** Deletes a lock if it still has the given token. */
export const unlock = script(`if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end`);
