/** A temporary MongoDB: a replica set of one member, for transactions and the oplog. It listens only on a Unix socket in a private folder. */
import { join } from 'node:path';
import { inspect } from 'node:util';
import { LightconeError } from '../../../../base/core/index.ts';
import { mongodbProgram } from '../../../../clusters/adapters/index.ts';
import { openRealStore } from '../../../database-changes/index.ts';
import { admitWithRewriter } from '../../shared/rewriting-stream.ts';
import { loadFolder, saveFolder } from '../../shared/saved-folder.ts';
import type { KeptProcess, OpenServer, SavedServer } from '../../shared/server.ts';
import { authorityOf, OpenStreams } from '../../shared/streams.ts';
import { createServerFolder, refuseServerUrl, requireServer, startServer } from '../../shared/temporary-server.ts';
import { DEFAULT_DATABASE } from '../../store.ts';
import { queryMongodb } from '../changes/ask.ts';
import { openMongodbStore } from '../changes/contents.ts';
import { dumpMongodb } from '../copy/dump.ts';
import { MONGODB_INTERNAL_DATABASES, MongodbLogin } from '../login.ts';
import { documentsIn, REPLICA_SET } from '../protocol/in-words.ts';
import type { Document } from '../protocol/messages.ts';
import { secretsOfPasswords } from '../scram-server.ts';
import { createLoginRewriter } from './login-rewriter.ts';

/** Relative to the server's folder. It is also the host name of the member, which the server turns into lower case. */
const SOCKET = './mongodb.sock';
const NOT_YET_INITIALIZED = 94;

const ARGS = [
  ...['--dbpath=.', `--bind_ip=${SOCKET}`, '--nounixsocket', `--replSet=${REPLICA_SET}`, '--oplogSize=64', '--quiet'],
  // The proxy reads the messages.
  '--networkMessageCompressors=disabled',
  '--setParameter=diagnosticDataCollectionEnabled=false',
  ...['--wiredTigerCacheSizeGB=0.25', '--wiredTigerEngineConfigString=log=(file_max=2MB,prealloc=false)'],
];

/** A write outside a transaction does not wait for the transaction that has written its document. It retries until that ends. */
const LOCK_WAITS = [
  { $currentOp: {} },
  { $match: { desc: /^conn/, $or: [{ waitingForLock: true }, { writeConflicts: { $gt: 0 } }] } },
  { $count: 'waits' },
];

type Ask = (command: Document, database?: string) => Promise<readonly Document[]>;

/** Rejects until the server is the primary. */
async function becomePrimary(ask: Ask): Promise<void> {
  const [hello] = await ask({ hello: 1 });
  if (hello?.isWritablePrimary === true) return;
  const hasNoSet = await ask({ replSetGetStatus: 1 }).then(
    () => false,
    (error: { readonly code?: number }) => error.code === NOT_YET_INITIALIZED,
  );
  if (hasNoSet) await ask({ replSetInitiate: { _id: REPLICA_SET, members: [{ _id: 0, host: SOCKET }] } });
  throw new Error('it is not the primary');
}

/** Returns the server parameters, which the server keeps only in memory. */
async function readParameters(ask: Ask): Promise<string> {
  const [{ $clusterTime: _time, operationTime: _operation, ...parameters } = {}] = await ask({ getParameter: '*' });
  return inspect(parameters, { depth: null });
}

/** A restart would take seconds. */
async function dropEverything(ask: Ask): Promise<void> {
  // An open transaction outlives its connection, and would block the drops.
  await ask({ killAllSessions: [] });
  const [list] = await ask({ listDatabases: 1, nameOnly: true });
  for (const name of documentsIn(list?.databases).map((each) => String(each.name)))
    if (name !== 'admin' && !MONGODB_INTERNAL_DATABASES.includes(name)) await ask({ dropDatabase: 1 }, name);
  for (const { name } of await ask({ listCollections: 1, nameOnly: true }))
    if (!String(name).startsWith('system.')) await ask({ drop: name });
  for (const { user, db } of await ask({ find: 'system.users' })) await ask({ dropUser: user }, String(db));
  for (const { role, db } of await ask({ find: 'system.roles' })) await ask({ dropRole: role }, String(db));
}

async function countDocuments(ask: Ask, database: string): Promise<{ [collection: string]: number }> {
  const counts: { [collection: string]: number } = {};
  for (const { name } of await ask({ listCollections: 1, filter: { type: 'collection' } }, database))
    counts[String(name)] = Number((await ask({ aggregate: String(name), pipeline: [{ $count: 'n' }], cursor: {} }, database))[0]?.n ?? 0);
  return counts;
}

export const openMongodbServer: OpenServer = async (database, keeper) => {
  refuseServerUrl(database, mongodbProgram, 'each command may name any of its databases');
  const { binary, label } = requireServer(mongodbProgram);
  const folder = createServerFolder(keeper, 'mongodb');
  const address = { path: join(folder, SOCKET) };
  const ask: Ask = (command, name = 'admin') => queryMongodb(address, command, name);
  const args = [...ARGS, ...Object.entries(database.settings).map(([name, value]) => `--setParameter=${name}=${value}`)];
  const launch = (): Promise<KeptProcess> =>
    startServer(keeper, mongodbProgram.title, { file: binary, args, cwd: folder }, () => becomePrimary(ask));
  let server = await launch();
  const firstParameters = await readParameters(ask);

  const streams = new OpenStreams();
  const defaultName = database.names[0] ?? DEFAULT_DATABASE;
  const replicaSet = database.replicaSet ?? REPLICA_SET;
  const secrets = secretsOfPasswords(database.passwords ?? []);
  /** The databases that clients have used, and the first to which the test's own commands went if they named none. */
  const used = new Set<string>();
  let queried: string | null = null;

  function findDatabaseOfServices(): string {
    const isListed = [defaultName, ...database.names].some((name) => used.has(name));
    const name = isListed ? defaultName : ([...used].find((each) => each !== 'admin') ?? [...used][0] ?? defaultName);
    queried ??= name;
    if (name === queried) return name;
    const problem = `the test's first commands went to the database '${queried}' of MongoDB, but the services use '${name}'`;
    throw new LightconeError('LC_USAGE', `${problem}: add \`servers: { mongodb: { databases: ['${name}'] } }\``);
  }

  return {
    label,
    hasLearnedTls: false,
    urlAt: (endpoint, name = defaultName) => `mongodb://${authorityOf(endpoint)}/${encodeURIComponent(name)}`,
    admit(client, arrival) {
      const member = arrival.endpoint === null ? null : authorityOf(arrival.endpoint);
      const login: MongodbLogin = new MongodbLogin(secrets, (name) => {
        used.add(name);
        const [{ watch }, { account }] = [arrival, login];
        watch?.onDatabase(name, (target) => dumpMongodb(watch.place, account, name, target));
      });
      return admitWithRewriter(client, arrival, address, createLoginRewriter(login, member, replicaSet), streams);
    },
    mongodb: async (command) => [...(await ask(command, '$db' in command ? String(command.$db) : findDatabaseOfServices()))],
    countRows: async () => countDocuments(ask, findDatabaseOfServices()),
    countLockWaits: async () => Number((await ask({ aggregate: 1, pipeline: LOCK_WAITS, cursor: {} }))[0]?.waits ?? 0),
    openStores: async () => [await openRealStore(async () => [await openMongodbStore(address, defaultName)])],
    async save(saved): Promise<SavedServer | null> {
      if ((await readParameters(ask)) !== firstParameters) return null;
      // Otherwise the copy may lack the latest writes that did not wait for the journal.
      await ask({ appendOplogNote: 1, data: {}, writeConcern: { w: 'majority', j: true } });
      await ask({ fsync: 1, lock: true });
      const isSaved = await saveFolder(keeper, folder, saved).finally(() => ask({ fsyncUnlock: 1 }));
      return isSaved ? { folder: saved, names: [...used] } : null;
    },
    async reset(saved): Promise<void> {
      streams.destroyAll();
      if (saved === undefined) return dropEverything(ask);
      for (const name of saved.names as readonly string[]) used.add(name);
      await server.stop();
      await loadFolder(keeper, saved.folder, folder);
      server = await launch();
    },
    // That also closes the connections of the stores.
    async close(): Promise<void> {
      streams.destroyAll();
      await server.stop();
    },
  };
};
