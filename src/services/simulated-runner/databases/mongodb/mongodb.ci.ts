import { afterAll, expect, it } from 'vitest';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import { isContinuous } from '../../../../../tools/continuous.ts';
import type { CheckContext } from '../../../definition/index.ts';
import { runScript, serving, writeService } from '../../testing/scripts.ts';
import { createFolder } from '../../testing.ts';

afterAll(createFolder());

const [, { env, lacks }] = threadedServers;
// This changes the environment, so this file needs its own process.
Object.assign(process.env, env);

const COUNTER = `import { MongoClient } from '${import.meta.resolve('mongodb')}';
const counters = new MongoClient(process.env.MONGODB_URL).db().collection('counters');
async function increment() {
  const update = { $inc: { n: 1 }, $currentDate: { at: true } };
  return counters.findOneAndUpdate({ _id: 'hits' }, update, { upsert: true, returnDocument: 'after' });
}
${serving('return String((await increment()).n);')}`;

it('the real MongoDB counts six concurrent requests in simulated time, and the seed repeats', async ({ skip }) => {
  if (lacks !== null && !isContinuous(process.env)) skip(lacks);
  const stored: unknown[] = [];
  const definition = {
    services: { api: { entry: writeService(COUNTER), nodes: 2 } },
    databases: ['mongodb'],
    check: async ({ mongodb }: CheckContext) => void stored.push(await mongodb?.({ find: 'counters' })),
  };
  const script = { callsMs: Array.from({ length: 6 }, () => 3000), durationMs: 4000 };
  const first = await runScript(definition, script);
  const second = await runScript(definition, script);
  expect(first.violation).toBeNull();
  expect(first.answers.toSorted()).toEqual([1, 2, 3, 4, 5, 6]);
  expect(stored[0]).toEqual([{ _id: 'hits', n: 6, at: expect.any(Date) }]);
  // The server's clock gave `at`, so equal documents show that it ran in simulated time.
  expect(stored[1]).toEqual(stored[0]);
  expect(second.run.hash).toBe(first.run.hash);
});
