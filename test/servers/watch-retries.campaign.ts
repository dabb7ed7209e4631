/** MySQL, MariaDB and MongoDB primaries whose clients all time out and try again. */
import { MongoClient } from 'mongodb';
import { expect, it, onTestFinished } from 'vitest';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { findTruth, watchedSystem } from '../../src/production/watch/index.ts';
import { replicaSet } from '../../tools/drills/table/mongodb-servers.ts';
import { type Flavour, INSERT, MysqlServer, PASSWORD, serverBinary } from '../../tools/drills/table/mysql-servers.ts';
import { condaBinary, mariadb } from '../../tools/further-servers.ts';
import { stageOfTest } from '../support/split-postgres.ts';

const PATIENCE = { timeout: 25_000, interval: 500 };
const STALLED = /no commit ends/;
const DEGRADED = /keep waiting for a lock/;
const LIMIT = { timeout: 240_000 };

/** MariaDB's core package has the server, but cannot create a data directory. */
const isInstalled = (flavour: Flavour): boolean =>
  serverBinary(flavour) !== null && (flavour === 'mysql' || findBinary({ ...mariadb, binary: 'my_print_defaults' }) !== null);

/** Clients repeat `blocked`. The verdict must be `alone`, and `besideCommits` once `commit` runs. */
async function expectStall(
  addresses: string[],
  blocked: () => Promise<unknown>,
  commit: () => Promise<unknown>,
  alone: RegExp,
  besideCommits = DEGRADED,
): Promise<void> {
  const { look, close } = watchedSystem(addresses).asking(addresses, { environment: { MYSQL_PWD: PASSWORD, MONGODB_PASSWORD: PASSWORD } });
  const verdict = async (): Promise<string> => findTruth(await look(10_000)).sentence;
  let isRunning = true;
  const clients = Array.from({ length: 8 }, async (_, i) => {
    await new Promise((resolve) => setTimeout(resolve, 130 * i));
    while (isRunning) await blocked().catch(() => null);
  });
  try {
    await expect.poll(verdict, PATIENCE).toMatch(alone);
    await expect.poll(() => commit().then(verdict), PATIENCE).toMatch(besideCommits);
  } finally {
    isRunning = false;
    await Promise.all([...clients, close?.()]);
  }
}

for (const flavour of ['mysql', 'mariadb'] as const)
  it.skipIf(!isInstalled(flavour))(`retries behind a table or a row are a stall (needs ${flavour})`, LIMIT, async () => {
    const server = await MysqlServer.start(stageOfTest(), flavour, '--lock-wait-timeout=1', '--innodb-lock-wait-timeout=1');
    await server.sql('CREATE TABLE app.a SELECT 1 AS v', 'CREATE TABLE app.b SELECT 1 AS v');
    await server.hold('LOCK TABLES app.a WRITE');
    await server.hold('BEGIN', 'UPDATE app.b SET v = 2');
    for (const table of ['a', 'b'])
      await expectStall(
        [server.address()],
        () => server.sql(`UPDATE app.${table} SET v = 3`),
        () => server.sql(INSERT),
        table === 'a' ? STALLED : DEGRADED,
      );
  });

it.skipIf(condaBinary('mongodb') === null)('retries behind a document or a collection are a stall (needs mongodb)', LIMIT, async () => {
  const servers = await replicaSet(stageOfTest());
  await servers[0].run({ setParameter: 1, transactionLifetimeLimitSeconds: 600 });
  const client = new MongoClient(`mongodb://admin:${PASSWORD}@${servers[0].host}`, { directConnection: true });
  onTestFinished(() => client.close());
  const [locked, free] = [client.db('app').collection('t'), client.db('other').collection('t')];
  await locked.insertOne({ v: 1 });
  const session = client.startSession();
  session.startTransaction();
  await locked.updateOne({}, { $inc: { v: 1 } }, { session });
  const addresses = servers.map(({ host }) => `mongodb://watcher@${host}`);
  const commit = () => free.insertOne({});
  await expectStall(addresses, () => locked.updateOne({}, { $inc: { v: 1 } }, { maxTimeMS: 1000 }), commit, DEGRADED, /^One truth/);
  const drop = locked.drop().catch(() => false);
  await expectStall(addresses, () => locked.insertOne({}, { maxTimeMS: 1000 }), commit, STALLED);
  await session.abortTransaction();
  await drop;
});

it.skipIf(!isInstalled('mysql'))(
  'workers that poll an empty queue beside an old transaction are healthy (needs mysql)',
  LIMIT,
  async () => {
    const server = await MysqlServer.start(stageOfTest(), 'mysql');
    await server.sql('CREATE TABLE app.jobs SELECT 1 AS v', INSERT);
    await server.hold('BEGIN', 'SELECT * FROM app.t FOR UPDATE', 'DO sleep(3)');
    const turn = ['BEGIN', 'UPDATE app.jobs SET v = 2 WHERE v = 0', 'DO sleep(0.05)', 'COMMIT'];
    for (let i = 0; i < 6; i++) server.hold(...Array.from({ length: 200 }, () => turn).flat()).catch(() => null);
    const addresses = [server.address()];
    const { look, close } = watchedSystem(addresses).asking(addresses, { environment: { MYSQL_PWD: PASSWORD } });
    onTestFinished(() => close?.());
    for (let poll = 0; poll < 8; poll++) {
      await server.sql('DO sleep(1)');
      expect(findTruth(await look(10_000)).sentence).toMatch(/^One truth/);
    }
  },
);
