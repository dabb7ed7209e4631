/** PostgreSQL as a database of programs. */
import { systemNamed } from '../../../systems/index.ts';
import { type Database, START_MS } from '../database.ts';
import { POSTGRES_PORT, postgresInWords } from './in-words.ts';
import { PostgresRequests } from './requests.ts';
import { postgresServer } from './server.ts';
import { runSqlFiles } from './setup-sql.ts';
import { postgresStandIn } from './stand-in/stand-in.ts';

const system = systemNamed('postgres');

export const postgres: Database = {
  port: POSTGRES_PORT,
  url: (host, port) => `postgres://postgres@${host}:${port}/postgres`,
  urlVariable: 'DATABASE_URL',
  describe: postgresInWords,
  createRequestReader: () => new PostgresRequests(),
  server: postgresServer,
  standIn: postgresStandIn,
  realTime: {
    requires: system.requires,
    async start(port, context) {
      const alone = { ...context, nodes: ['postgres'], settings: {}, ports: { take: async () => port } };
      await (await system.start(alone)).ready(START_MS);
    },
  },
  sqlSetup: { library: 'pg', run: (files, url, library) => runSqlFiles(files, url, library as typeof import('pg')) },
};
