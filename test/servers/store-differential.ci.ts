/** The same seeded requests go to our server and to real etcd. Every answer, error text and watch event must be the same. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Random } from '../../src/core/index.ts';
import { ErrorStatus, type Method, methods, type WatchCreateRequest } from '../../src/store/messages/index.ts';
import { type RunningStore, startStore } from '../../src/store/server/index.ts';
import { RawClient } from '../../src/store/server/testing.ts';
import { RandomCommands } from '../../src/store/state/testing.ts';
import { ownFolder } from '../support/command-line.ts';
import { byLevel } from '../support/level.ts';
import { type OwnEtcd, ownEtcd } from '../support/own-etcd.ts';

const REQUESTS = byLevel({ test: 4000, all: 60_000 });
const folder = ownFolder('differential');
let etcd: OwnEtcd;
let store: RunningStore;
let clients: RawClient[];

beforeAll(async () => {
  [etcd, store] = await Promise.all([ownEtcd(folder, { members: 1 }), startStore()]);
  clients = [new RawClient(store.endpoints[0] as string), new RawClient(etcd.addresses)];
});
afterAll(async () => {
  for (const client of clients) client.close();
  await Promise.all([etcd.end(), store.close()]);
});

/** Leaves out what names a server, and what depends on time. */
const comparable = (answer: unknown): string =>
  JSON.stringify(answer, (name, value) => {
    if (['cluster_id', 'member_id', 'raft_term'].includes(name)) return undefined;
    if (name === 'TTL' && value > 3000) return 'about an hour';
    if (name === 'keys' && Array.isArray(value)) return value.toSorted();
    return typeof value === 'bigint' ? `${value}` : value;
  });

function draw(random: Random, commands: RandomCommands): [Method<object, object>, object] {
  if (random.below(3) === 0) return [methods.range, commands.range()];
  if (random.below(30) === 0) return [methods.leaseTimeToLive, { ID: commands.lease(), keys: true }];
  const { put, txn, deleteRange, compact, grant, revoke } = commands.command();
  if (put) return [methods.put, put];
  // etcd panics on a put that keeps the value or lease of a key which its transaction has just deleted.
  if (txn && /request_delete_range/.test(comparable(txn)) && /ignore_/.test(comparable(txn))) return draw(random, commands);
  if (txn) return [methods.txn, txn];
  if (deleteRange) return [methods.deleteRange, deleteRange];
  if (compact) return [methods.compact, { ...compact, physical: true }];
  return grant ? [methods.leaseGrant, grant] : [methods.leaseRevoke, revoke ?? {}];
}

it('answers seeded requests as etcd does, over gRPC and JSON, and sends the same events', { timeout: 900_000 }, async () => {
  const random = new Random(1);
  const commands = new RandomCommands(random);
  const watched: WatchCreateRequest[] = [
    { key: '\0', range_end: '\0' },
    { key: 'a', range_end: 'b', filters: [0] },
    { key: 'b', filters: [1] },
  ];
  const watches = watched.map((request) => clients.map((client) => client.open(methods.watch).send({ create_request: request })));
  await expect.poll(() => watches.flat().every(({ responses }) => responses[0]?.created)).toBe(true);
  const errors = new Set<string>();
  for (let at = 0; at < REQUESTS; at++) {
    const [method, request] = draw(random, commands);
    const json = at % 5 === 0;
    const [ours, theirs] = await Promise.all(
      clients.map((client) => (json ? client.tryJson(method, request) : client.try(method, request))),
    );
    expect(comparable(ours), `request ${at}: ${method.grpcPath} ${comparable(request)}`).toBe(comparable(theirs));
    if (ours instanceof ErrorStatus) errors.add(ours.message);
    else commands.revision = (ours as { header: { revision: number } }).header.revision;
  }
  expect(errors.size).toBe(9);
  for (const pair of watches) {
    const events = (at: number) => pair[at]?.responses.flatMap((response) => response.events ?? []) ?? [];
    await expect.poll(() => events(0).length === events(1).length, { timeout: 30_000 }).toBe(true);
    expect(events(0).length).toBeGreaterThan(50);
    expect(comparable(events(0))).toBe(comparable(events(1)));
  }
});

it('answers odd watch requests as etcd does', async () => {
  const revisions: number[] = [];
  for (const value of ['1', '2', '3'])
    for (const client of clients) revisions.push((await client.call(methods.put, { key: 'watched', value })).header?.revision ?? 0);
  const [first = 0, , second = 0] = revisions;
  for (const client of clients) await client.call(methods.compact, { revision: second, physical: true });
  const requests: [WatchCreateRequest, number][] = [
    [{ key: 'watched', start_revision: first }, 2],
    [{ key: 'watched', start_revision: second, prev_kv: true, watch_id: 7n }, 2],
    [{ key: 'b', range_end: 'a' }, 1],
    [{ key: 'watched', start_revision: second + 1000 }, 1],
  ];
  for (const [request, count] of requests) {
    const pair = clients.map((client) => client.open(methods.watch).send({ create_request: request }));
    await expect.poll(() => pair.map(({ responses }) => responses.length), { timeout: 30_000 }).toEqual([count, count]);
    expect(comparable(pair[0]?.responses), comparable(request)).toBe(comparable(pair[1]?.responses));
  }
});
