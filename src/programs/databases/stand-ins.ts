/** The engines for machines on which the real servers cannot run. They are frozen, because saved runs depend on their answers. */
import type { Socket } from 'node:net';
import { addressOf } from '../network/host.ts';
import { hostOf } from '../network/tcp-handle.ts';
import { current, type Life, refuse } from '../process/life.ts';
import type { Engine } from './engine.ts';
import { POSTGRES_PORT } from './postgres/in-words.ts';
import { pgliteVersion, prepareEngine, readyEngine } from './postgres/stand-in/engine.ts';
import { createPostgres } from './postgres/stand-in/server.ts';
import { REDIS_PORT } from './redis/in-words.ts';
import { createRedis } from './redis/stand-in/server.ts';

/** The node at the other end of a connection. */
function nodeBehind({ remoteAddress }: Socket): string {
  const { names } = hostOf(current() as Life);
  return [...names].find(([, id]) => addressOf(id) === remoteAddress)?.[0] ?? String(remoteAddress);
}

const refuses =
  (database: string) =>
  (client: Socket, what: string, instead = 'do without it, or switch it off by a variable in the `env` of the program'): never => {
    throw refuse(nodeBehind(client), `${what} of ${database}`, `${instead}; or use the real ${database} (see \`npx lightcone doctor\`)`);
  };

export const redisStandIn: Engine = {
  isReal: false,
  label: 'a stand-in for Redis 7.0',
  notTested: 'the real Redis, because a stand-in answered',
  start: () => void createRedis(refuses('Redis')).listen(REDIS_PORT),
};

export const postgresStandIn: Engine = {
  isReal: false,
  get label() {
    return `PGlite ${pgliteVersion()}`;
  },
  notTested: 'isolation and locks of PostgreSQL, because PGlite runs one transaction at a time',
  prepare: prepareEngine,
  snapshot: () => readyEngine().snapshot(),
  start(_life, again, snapshot) {
    const engine = readyEngine();
    if (!again) (snapshot ?? engine.restore)();
    createPostgres(engine, refuses('PostgreSQL')).listen(POSTGRES_PORT);
  },
};
