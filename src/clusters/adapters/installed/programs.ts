/** The database servers that Lightcone can start, as `findServer` looks for them. */
import type { ServerProgram } from './find-server.ts';

export const postgresProgram: ServerProgram = {
  title: 'PostgreSQL',
  requirements: [
    { binary: 'postgres', paths: ['/usr/lib/postgresql/*/bin'], package: 'postgresql' },
    // Homebrew and Postgres.app do not put it in `PATH`.
    {
      binary: 'postgres',
      paths: ['/opt/homebrew/opt/*/bin', '/usr/local/opt/*/bin', '/Applications/Postgres.app/Contents/Versions/*/bin'],
      package: 'postgresql',
    },
  ],
  variable: 'LIGHTCONE_POSTGRES',
  version: /\(PostgreSQL\) (?<version>\S+)/,
  oldestMajor: 13,
};

/** Small WAL segments, because each start copies one. */
export const INITDB = ['--username=postgres', '--auth=trust', '--encoding=UTF8', '--no-sync', '--wal-segsize=1'];

export const redisProgram: ServerProgram = {
  title: 'Redis',
  requirements: [
    { binary: 'redis-server', package: 'redis-server' },
    { binary: 'valkey-server', package: 'valkey-server' },
  ],
  variable: 'LIGHTCONE_REDIS',
  version: /^(?<name>Redis|Valkey) server v=(?<version>\S+)/m,
  oldestMajor: 6,
};

export const mongodbProgram: ServerProgram = {
  title: 'MongoDB',
  requirements: [{ binary: 'mongod', package: 'mongodb-org-server' }],
  source: 'get it from mongodb.com or from conda-forge',
  variable: 'LIGHTCONE_MONGODB',
  version: /^db version v(?<version>\S+)/m,
  oldestMajor: 7,
};
