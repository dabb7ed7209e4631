import { writeFileSync } from 'node:fs';
import { MongoClient } from 'mongodb';
import { afterAll, assert, describe, expect, it } from 'vitest';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import { simulateProgram } from '../../search/simulate-program.ts';
import { withServer } from '../../testing/real-servers.ts';
import { createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

const [, { env, lacks }] = threadedServers;
Object.assign(process.env, env);
const url = 'mongodb://mongodb/test?replicaSet=rs0';

describe.skipIf(lacks !== null)('the real MongoDB in the simulator', () => {
  it('has transactions that conflict, change streams, and documents that expire in simulated time', async () => {
    const seen = await withServer('mongodb', async (sim) => {
      const client = new MongoClient(url);
      const items = client.db().collection<{ _id: number; n?: number; at: Date }>('items');
      await items.createIndex({ at: 1 }, { expireAfterSeconds: 30 });
      const changes = items.watch();
      await changes.tryNext();
      await items.insertOne({ _id: 1, at: new Date() });
      const codes = [];
      for (const session of [client.startSession(), client.startSession()]) {
        session.startTransaction();
        codes.push(
          await items.updateOne({ _id: 1 }, { $inc: { n: 1 } }, { session }).then(
            () => 'ok',
            (error) => error.codeName,
          ),
        );
      }
      const { operationType } = await changes.next();
      await sim.sleep(200_000);
      return { codes, operationType, left: await items.countDocuments() };
    });
    expect(seen).toEqual({ codes: ['ok', 'WriteConflict'], operationType: 'insert', left: 0 });
  });

  it.each([{}, { replicas: { mongodb: 2 } }])('starts from a `setup`, whose ids seed 1 does not draw again (%j)', async (layout) => {
    const entry = new URL('insert.mjs', folder);
    writeFileSync(
      entry,
      `import { MongoClient } from '${import.meta.resolve('mongodb')}';
const client = await MongoClient.connect(process.env.MONGODB_URL);
await client.db().collection('items').insertOne({});`,
    );
    const program = { entry, setup: entry, nodes: 1, databases: ['mongodb'], seed: 1, ...layout } as const;
    const items = await simulateProgram(program, async (sim, { mongodb }) => {
      await sim.sleep(10_000);
      return mongodb?.({ find: 'items' });
    });
    expect(items).toHaveLength(2);
  });

  it('keeps acknowledged writes after a kill, and answers `mongodb` with all documents of a cursor', async () => {
    const entry = new URL('idle.mjs', folder);
    writeFileSync(entry, '');
    const count = await simulateProgram({ entry, nodes: 1, databases: ['mongodb'] }, async (sim, { mongodb }) => {
      assert(mongodb);
      await mongodb({ insert: 'items', documents: Array.from({ length: 300 }, () => ({ text: 'x'.repeat(5000) })) });
      // This must leave no socket that the kill resets.
      await expect(mongodb({ 'a\0': 1 })).rejects.toThrow('null bytes');
      await sim.sleep(200);
      sim.kill('mongodb');
      await sim.sleep(100);
      sim.start('mongodb');
      await sim.sleep(10_000);
      await expect(mongodb({ absent: 1 })).rejects.toThrow('no such command');
      return (await mongodb({ find: 'items' })).length;
    });
    expect(count).toBe(300);
  });
});
