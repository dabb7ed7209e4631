/** Each read of a real secondary beside an oracle that knows nothing of the ledger: whether its client saw the write before it. */
import { afterAll, expect, it } from 'vitest';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import { type Plan, simulate } from '../../../../simulator/index.ts';
import type { CheckContext, OperationContext } from '../../../definition/index.ts';
import { inTurn } from '../../run/simulation.ts';
import { TAP, type TappingObserver } from '../../run/tap.ts';
import { searchedProgram } from '../../search/searched-program.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import type { StaleRead } from '../replicas/ledger.ts';

afterAll(createFolder());

const [, { env, lacks }] = threadedServers;
Object.assign(process.env, env);

const READS = 1000;
const GAP_MS = 10;
const FIRST_READ_MS = 10_000;

/** Each request changes a document of its own to `n`, and reads it from the secondary. */
const SERVICE = `import { MongoClient } from '${import.meta.resolve('mongodb')}';
const client = new MongoClient(process.env.MONGODB_REPLICA_URL, { w: 1 });
const items = client.db().collection('items');
const inTransaction = (work) => client.withSession((session) => session.withTransaction(work, { readPreference: 'primary' }));
const writes = [
  { n: 1, write: (_id) => items.insertOne({ _id, n: 1 }) },
  { n: 1, write: (_id) => inTransaction((session) => items.insertOne({ _id, n: 1 }, { session })) },
  { n: 1, exists: true, write: (_id) => items.updateOne({ _id }, { $inc: { n: 1 } }) },
  { n: 1, exists: true, write: (_id) => items.replaceOne({ _id }, { n: 1 }) },
  { n: undefined, exists: true, write: (_id) => items.deleteOne({ _id }) },
];
${serving(`const _id = Number(request.url.slice(1));
  const { n, exists, write } = writes[_id % writes.length];
  if (exists) await items.insertOne({ _id, n: 0 }, { writeConcern: { w: 2 } });
  await write(_id);
  return (await items.findOne({ _id }))?.n === n ? 'fresh' : 'stale';`)}`;

function observeStaleReads(staleRead: (read: StaleRead) => void): TappingObserver {
  const ignore = (): void => undefined;
  const runHere = <T>(work: () => T): T => work();
  const tap = {
    connects: ignore,
    wrote: ignore,
    arrived: ignore,
    uncaught: ignore,
    failedOver: ignore,
    lostWrite: ignore,
    staleRead,
    captureScope: () => runHere,
    scopeOfRequest: () => runHere,
  };
  return {
    begin: ignore,
    indicated: ignore,
    sent: ignore,
    dropped: ignore,
    delivered: ignore,
    believed: ignore,
    fault: ignore,
    note: ignore,
    [TAP]: tap,
  };
}

it('the ledger counts exactly those reads as stale that miss an insert, an update, a delete or a transaction', async ({ skip }) => {
  if (lacks !== null) skip(lacks);
  let history: CheckContext['history'] = [];
  const definition = {
    services: { api: { entry: writeService(SERVICE) } },
    databases: ['mongodb'],
    replicas: { mongodb: 1 },
    operations: { call: ({ url, id }: OperationContext) => fetch(`${url}/${id}`) },
    check(context: CheckContext) {
      ({ history } = context);
    },
    settleMs: 0,
  };
  const program = searchedProgram(definition, 'test', folder);
  const planned = Array.from({ length: READS }, (_, i) => {
    const op = { f: 'call', value: { round: i + 1 } };
    return {
      atUs: (FIRST_READ_MS + i * GAP_MS) * 1000,
      client: 1 + (i % 6),
      f: 'call',
      key: i + 1,
      value: i + 1,
      expected: null,
      op,
    } as const;
  });
  const counted = new Set<number>();
  const observer = observeStaleReads(({ exchange, isCertain }) => isCertain && counted.add(Number(/\d+/.exec(exchange.text))));
  const { violation } = await inTurn(() => {
    const calm = program.plan?.(1, 1, []) as Plan;
    // A read stalls for up to 2.2 ms. With such delays the oplog often reaches the secondary meanwhile.
    const links = { ...calm.links, maxUs: 2000, tailPpm: 0 };
    const durationMs = FIRST_READ_MS + READS * GAP_MS + 1000;
    const plan = { ...calm, links, clientLinks: links, durationMs, workload: { ...calm.workload, planned } };
    return simulate(program.subject, plan, { observer });
  });
  const idsOf = (answer: string): readonly number[] => history.filter(({ value }) => value === answer).map(({ id }) => id);
  expect(violation).toBeNull();
  expect(idsOf('fresh').length + idsOf('stale').length).toBe(READS);
  expect(idsOf('stale').length).toBeGreaterThan(READS / 50);
  expect(counted).toEqual(new Set(idsOf('stale')));
});
