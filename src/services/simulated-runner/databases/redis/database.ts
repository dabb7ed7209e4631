/** Redis as a database of programs. */

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { openRedisStore } from '../../../database-changes/index.ts';
import { databaseTraits } from '../../../definition/index.ts';
import { REDIS_PORT, redisInWords, redisRequests } from '../../../wire/index.ts';
import { type Database, START_MS } from '../database.ts';
import { HOST, listens } from '../../../key-value-check/listening.ts';
import { redisReplication } from './replication.ts';
import { redisServer } from './server.ts';
import { redisStandIn } from './stand-in/stand-in.ts';

export const redis: Database = {
  ...databaseTraits.redis,
  describe: (data) => redisInWords(new TextDecoder('latin1').decode(data)),
  createRequestReader: () => redisRequests,
  contents: async () => [await openRedisStore({ host: 'redis', port: REDIS_PORT })],
  server: redisServer,
  settingArguments: (name, value) => [`--${name}`, value],
  replication: redisReplication,
  standIn: redisStandIn,
  realTime: {
    requires: [{ binary: 'redis-server', package: 'redis-server' }],
    async start(port, { directory, processes, binary, signal }) {
      const cwd = join(directory, 'redis');
      const logFile = join(cwd, 'server.log');
      await mkdir(cwd, { recursive: true });
      const args = ['--port', String(port), '--bind', HOST, '--save', ''];
      await processes.spawn({ owner: 'redis', command: binary('redis-server'), args, cwd, logFile });
      await listens(port, 'redis does not start', { signal, logFile, endMs: performance.now() + START_MS });
    },
  },
};
