/** Redis as a database of programs. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { HOST, listens } from '../../real/listening.ts';
import { type Database, START_MS } from '../database.ts';
import { REDIS_PORT, redisInWords } from './in-words.ts';
import { redisRequests } from './requests.ts';
import { redisServer } from './server.ts';
import { redisStandIn } from './stand-in/stand-in.ts';

export const redis: Database = {
  port: REDIS_PORT,
  url: (host, port) => `redis://${host}:${port}`,
  urlVariable: 'REDIS_URL',
  describe: (data) => redisInWords(new TextDecoder('latin1').decode(data)),
  createRequestReader: () => redisRequests,
  server: redisServer,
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
