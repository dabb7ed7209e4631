/** Redis as a store. */

import { anyName, type ServerStore } from '../store.ts';
import { RedisDecoder } from './protocol/decoder.ts';
import { REDIS_PORT } from './protocol/in-words.ts';
import { createFraming } from './protocol/requests.ts';
import { remedies } from './remedies.ts';

export const redis: ServerStore = {
  port: REDIS_PORT,
  rules: { model: 'keys', sharesConnection: true, takesSnapshot: () => false },
  remedies,
  readsSnapshotByDefault: false,
  createDecoder: () => new RedisDecoder(),
  isHousekeeping: ({ kind, statement, writes }) =>
    writes.length === 0 && (kind === 'login' || /^(PING|QUIT|SCRIPT|COMMAND|CONFIG)\b/.test(statement)),
  signs: {
    name: /redis|valkey/i,
    npmClients: /(^|[/-])(io)?(redis|valkey)($|[/-])|^(bullmq|bull|bee-queue|redlock)$/,
    clients: /redis(?![a-z]*(?:tribut|cover|play|patch))|valkey|sidekiq|resque|jedis|lettuce|redigo|asynq|django[-_]rq|laravel\/horizon/i,
    otherPorts: [6380],
    socketPaths: ['/run/redis/redis-server.sock', '/run/redis/redis.sock'],
    socketName: /\/(redis|valkey)[\w-]*\.sock$/,
    isFirstMessage: (bytes) => /^\*\d+\r\n\$/.test(bytes.toString('latin1', 0, 8)),
  },
  url: (host, port) => `redis://${host}:${port}`,
  urlVariable: 'REDIS_URL',
  reservedSettings: anyName([
    'port|bind|unixsocket\\w*|tls_\\w+|dir|logfile|pidfile|daemonize|include|requirepass|aclfile|rename_command',
    'io_threads\\w*|jemalloc_bg_thread|appendfsync|loadmodule|cluster_enabled|sentinel',
    '(replica|slave)of|(replica|slave)_announce_(ip|port)|repl_diskless_(sync|load)|dual_channel_replication_enabled',
  ]),
  replicas: { urlVariable: 'REDIS_REPLICA_URL', runners: ['simulator'], insteadOfSynchronous: 'a service can send WAIT' },
  createFraming,
  loadServer: async () => (await import('./server/redis-server.ts')).openRedisServer,
};
