/** MongoDB as a store. */

import { DEFAULT_DATABASE, type ServerStore } from '../store.ts';
import { MongodbDecoder } from './protocol/decoder.ts';
import { failMongodbTransaction } from './protocol/failed-transaction.ts';
import { MONGODB_PORT, REPLICA_SET } from './protocol/in-words.ts';
import { createFraming } from './protocol/requests.ts';
import { remedies } from './remedies.ts';
import { rules } from './rules.ts';

/** OP_QUERY and OP_MSG. */
const OPERATIONS = [2004, 2013];
const URL_OPTIONS = {
  primary: `replicaSet=${REPLICA_SET}`,
  replica: `replicaSet=${REPLICA_SET}&readPreference=secondaryPreferred`,
  member: 'directConnection=true',
};

export const mongodb: ServerStore = {
  port: MONGODB_PORT,
  rules,
  remedies,
  readsSnapshotByDefault: false,
  createDecoder: () => new MongodbDecoder(),
  isHousekeeping: ({ statement, writes }) => writes.length === 0 && /^list(Indexes|Collections)\b/i.test(statement),
  signs: {
    name: /mongo/i,
    npmClients: /(^|[/-])(mongo|mongodb|mongoose)$|^agenda$/,
    clients: /mongo|\bmotor\b|beanie/i,
    otherPorts: [27_018],
    socketPaths: [],
    socketName: /\/mongodb-\d+\.sock$/,
    isFirstMessage: (bytes) => bytes.length >= 16 && OPERATIONS.includes(bytes.readInt32LE(12)),
  },
  url: (host, port, database = DEFAULT_DATABASE) => `mongodb://${host}:${port}/${database}?replicaSet=${REPLICA_SET}`,
  urlVariable: 'MONGODB_URL',
  reservedSettings: /^(diagnosticData\w+|shutdownTimeoutMillisForSignaledShutdown)$/,
  replicas: {
    urlVariable: 'MONGODB_REPLICA_URL',
    runners: ['simulator'],
    insteadOfSynchronous: "each write has a write concern, by default `w: 'majority'`",
    url: (target, hosts, database = DEFAULT_DATABASE) =>
      `mongodb://${hosts.map((host) => `${host}:${MONGODB_PORT}`).join()}/${database}?${URL_OPTIONS[target]}`,
  },
  createFraming,
  failTransaction: failMongodbTransaction,
  loadServer: async () => (await import('./server/mongodb-server.ts')).openMongodbServer,
  loadCopier: async () => (await import('./copy/copier.ts')).copier,
};
