/** The servers with threads that simulated services can use, and the variables that name their programs. */
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { findMongod, mariadbd } from '../../tools/servers.ts';

const mongod = findMongod(process.env);

/** `lacks` says why one cannot be tested here. */
export const threadedServers = [
  { database: 'mysql', title: 'MariaDB', env: {}, lacks: findBinary(mariadbd) === null ? 'mariadbd is not installed' : null },
  {
    database: 'mongodb',
    title: 'MongoDB',
    env: { LIGHTCONE_MONGODB: mongod ?? '' },
    lacks: mongod === null ? 'mongod is not installed' : null,
  },
] as const;
