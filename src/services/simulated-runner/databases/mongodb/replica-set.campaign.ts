import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { MongoClient, type MongoClientOptions } from 'mongodb';
import { afterAll, assert, describe, expect, it, onTestFinished } from 'vitest';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import type { Simulation } from '../../search/simulate-program.ts';
import { withCluster } from '../../testing/clusters.ts';
import { createFolder } from '../../testing.ts';

afterAll(createFolder());

const [, { env, lacks }] = threadedServers;
Object.assign(process.env, env);

const replicas = { mongodb: 2 };
const itemsAt = (url: string, options: MongoClientOptions = {}) => new MongoClient(url, options).db().collection<{ _id: number }>('items');
const holdSecondaries = (sim: Simulation) =>
  ['mongodb-2', 'mongodb-3'].map((node) => sim.begin({ fault: 'action', node, name: 'replica-lag' }));

describe.skipIf(lacks !== null)('a replica set of the real MongoDB', () => {
  it('begins with the setup on all members, and keeps its read and write concerns while the secondaries lag', async () => {
    const setup = async () => void (await itemsAt(process.env.MONGODB_URL as string).insertOne({ _id: 0 }));
    const seen = await withCluster({ replicas, setup }, async (sim, { failovers }) => {
      const [items, secondary] = [itemsAt(sim.url('mongodb')), itemsAt(sim.url('mongodb-replica'))];
      await items.insertOne({ _id: 1 }, { writeConcern: { w: 3 } });
      const catchUps = holdSecondaries(sim);
      await sim.sleep(100);
      await items.insertOne({ _id: 2 }, { writeConcern: { w: 1 } });
      const waited = await items.insertOne({ _id: 3 }, { writeConcern: { w: 'majority', wtimeoutMS: 20_000 } }).catch(({ code }) => code);
      const count = async () => [
        await items.countDocuments(),
        await items.countDocuments({}, { readConcern: 'majority' }),
        await secondary.countDocuments(),
      ];
      const during = await count();
      for (const catchUp of catchUps) catchUp();
      await sim.sleep(10_000);
      return { waited, during, after: await count(), failovers };
    });
    expect(seen).toEqual({ waited: 64, during: [4, 2, 2], after: [4, 4, 4], failovers: [] });
  });

  it('rolls back what a primary took in a partition, and counts a transaction once, if it was committed', async () => {
    const seen = await withCluster({ replicas }, async (sim, { failovers }) => {
      const old = itemsAt(sim.url('mongodb-1'), { w: 1 });
      await old.insertOne({ _id: 0 }, { writeConcern: { w: 3 } });
      sim.begin({ fault: 'action', node: 'mongodb', name: 'split-brain', options: { rejoinMs: 1000 } });
      await sim.sleep(100);
      await old.insertOne({ _id: 1 });
      await old.deleteOne({ _id: 99 });
      for (const end of ['abortTransaction', 'commitTransaction'] as const) {
        const session = old.db.client.startSession();
        session.startTransaction();
        for (const _id of [2, 3]) await old.insertOne({ _id }, { session });
        await session[end]();
      }
      const before = await old.countDocuments();
      await sim.sleep(40_000);
      return { before, after: await old.countDocuments(), failovers };
    });
    expect(seen).toMatchObject({ before: 4, after: 1, failovers: [{ kind: 'split-brain', from: 'mongodb-1', lostWrites: 2 }] });
  });

  it('counts a write that was in no journal when its primary crashed and was elected again', async () => {
    const seen = await withCluster({ replicas: { mongodb: 1 } }, async (sim, { failovers }) => {
      const items = itemsAt(sim.url('mongodb'), { w: 1 });
      await items.insertOne({ _id: 0 }, { writeConcern: { w: 2 } });
      const catchUp = sim.begin({ fault: 'action', node: 'mongodb-2', name: 'replica-lag' });
      await sim.sleep(100);
      await items.insertOne({ _id: 1 }, { writeConcern: { w: 1, journal: true } });
      for (let _id = 2; _id < 6; _id++) await items.insertOne({ _id });
      sim.kill('mongodb-1');
      await sim.sleep(100);
      catchUp();
      sim.start('mongodb-1');
      await sim.sleep(30_000);
      return { gone: 6 - (await itemsAt(sim.url('mongodb')).countDocuments()), failovers };
    });
    expect(seen.gone).toBeGreaterThan(0);
    expect(seen.failovers).toMatchObject([{ kind: 'failover', lostWrites: seen.gone }]);
  });

  it('does not connect to a member outside the simulation', async () => {
    let connections = 0;
    const real = createServer(() => connections++).listen(0, '127.0.0.1');
    onTestFinished(() => void real.close());
    await once(real, 'listening');
    const from = `127.0.0.1:${(real.address() as AddressInfo).port}`;
    const run = withCluster({ replicas }, async (sim, { mongodb }) => {
      assert(mongodb);
      // A member asks the sender of a heartbeat for a newer configuration.
      await mongodb({ replSetHeartbeat: 'rs0', configVersion: 2 ** 30, configTerm: 99n, term: 0n, from, fromId: 9, $db: 'admin' });
      await sim.sleep(5000);
    });
    await expect(run).rejects.toMatchObject({ code: 'LC_NOT_SIMULATED' });
    expect(connections).toBe(0);
  });
});
