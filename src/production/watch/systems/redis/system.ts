/** Redis as a system that can be watched. */

import { redisServersAt } from '../../../../clusters/adapters/index.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { RedisCollector } from './look-at-redis.ts';
import { redisWords } from './words.ts';

export const redis: SystemDefinition = {
  name: 'redis',
  title: 'Redis',
  schemes: ['redis', 'rediss', 'redis-sentinel', 'rediss-sentinel'],
  process: { program: /^redis-server/, usualPort: 6379 },
  recover: { scheme: 'redis' },
  discovers: true,
  words: redisWords,
  needsMajority: false,
  unit: 'bytes',
  position: String,
  form: 'redis://USER@HOST:PORT',
  asking(addresses, { environment, password = environment.REDISCLI_AUTH, discover, discoverAs, ...access }) {
    const servers = redisServersAt(addresses, { ...access, password });
    const model = servers.find(({ isSentinel }) => isSentinel !== true);
    const login = { user: discoverAs ?? model?.user, password: model?.password ?? password, tls: (model ?? servers[0])?.tls };
    const given = Object.fromEntries(Object.entries(login).filter(([, value]) => value !== undefined));
    const collector = new RedisCollector(servers, discover === true ? given : null);
    return { look: (timeoutMs) => collector.look(timeoutMs), servers: collector.servers, close: async () => collector.close() };
  },
};
