/** MongoDB as a database of programs. */
import { openMongodbStore } from '../../../database-changes/index.ts';
import { MONGODB_PORT, MongodbRequests, mongodbInWords } from '../../../wire/index.ts';
import type { Database } from '../database.ts';
import { mongodbReplication } from './replication.ts';
import { DEFAULT_DATABASE, dropStartupLog, mongodbServer, REPLICA_SET } from './server.ts';

export const mongodb: Database = {
  port: MONGODB_PORT,
  url: (host, port, database = DEFAULT_DATABASE) => `mongodb://${host}:${port}/${database}?replicaSet=${REPLICA_SET}`,
  urlVariable: 'MONGODB_URL',
  describe: mongodbInWords,
  createRequestReader: () => new MongodbRequests(),
  contents: async (defaultDatabase = DEFAULT_DATABASE) => [
    await openMongodbStore({ host: 'mongodb', port: MONGODB_PORT }, defaultDatabase),
  ],
  server: mongodbServer,
  beforeSnapshot: dropStartupLog,
  replication: mongodbReplication,
  settings: {
    args: (name, value) => [`--setParameter=${name}=${value.replace(/^yes$/, 'true').replace(/^no$/, 'false')}`],
    reserved: /^(diagnosticData\w+|shutdownTimeoutMillisForSignaledShutdown)$/,
  },
};
