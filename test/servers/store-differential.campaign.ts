/** The same seeded requests go to our server and to real etcd. Every answer, error text and watch event must be the same. */
import { constants } from 'node:http2';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Random } from '../../src/base/core/index.ts';
import { ErrorStatus, type Method, methods, type WatchCreateRequest } from '../../src/libraries/store/messages/index.ts';
import { type RunningStore, startStore } from '../../src/libraries/store/server/index.ts';
import { RawClient } from '../../src/libraries/store/server/testing.ts';
import { RandomCommands } from '../../src/libraries/store/state/testing.ts';
import { ownFolder } from '../support/command-line.ts';
import { type OwnEtcd, ownEtcd } from '../support/own-etcd.ts';

const REQUESTS = 60_000;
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

it.each(['try', 'tryJson'] as const)('serves locks and elections as etcd does (%s)', async (via) => {
  const PATIENT = { timeout: 30_000, interval: 10 };
  const [a, b, c] = via === 'try' ? [0xa1n, 0xa2n, 0xa3n] : [0xb1n, 0xb2n, 0xb3n];
  const transcript = async (client: RawClient): Promise<string[]> => {
    const name = `concurrency-${via}`;
    const seen: unknown[] = [];
    const ask = async <Request extends object, Response extends object>(method: Method<Request, Response>, request: Request) => {
      const answer = await client[via](method, request);
      seen.push(answer);
      return answer as Response;
    };
    const queued = (count: number) =>
      expect
        .poll(async () => (await client.call(methods.range, { key: `${name}/`, range_end: `${name}0` })).count ?? 0, PATIENT)
        .toBe(count);
    for (const ID of [a, b, c]) await ask(methods.leaseGrant, { ID, TTL: 3600 });
    await ask(methods.lock, { name, lease: 0xdeadn });
    const { key } = await ask(methods.lock, { name, lease: a });
    const cancelled = client.open(methods.lock).send({ name, lease: c });
    cancelled.stream.end();
    await queued(2);
    const waiting = client[via](methods.lock, { name, lease: b });
    await queued(3);
    cancelled.stream.close(constants.NGHTTP2_CANCEL);
    await queued(2);
    await ask(methods.unlock, { key });
    seen.push(await waiting);
    await ask(methods.unlock, {});
    await ask(methods.unlock, { key: `${name}/${b.toString(16)}` });

    await ask(methods.leader, { name });
    const { leader } = await ask(methods.campaign, { name, lease: a, value: 'first' });
    const observer = client.open(methods.observe).send({ name });
    observer.stream.end();
    const observed = (count: number) => expect.poll(() => observer.responses.length, PATIENT).toBe(count);
    await observed(1);
    const next = client[via](methods.campaign, { name, lease: b, value: 'second' });
    await queued(2);
    await ask(methods.proclaim, { leader, value: 'renamed' });
    await observed(2);
    await ask(methods.leader, { name });
    await ask(methods.resign, { leader });
    seen.push(await next);
    await observed(3);
    for (const request of [{ leader }, {}]) {
      await ask(methods.proclaim, request);
      await ask(methods.resign, request);
    }
    for (const service of ['', 'other']) seen.push(await client.try(methods.healthCheck, { service }));
    for (const service of ['', 'other']) {
      const health = client.open(methods.healthWatch).send({ service });
      health.stream.end();
      await expect.poll(() => health.responses.length, PATIENT).toBe(1);
      seen.push(health.responses);
    }
    return [...seen, ...observer.responses].map(comparable);
  };
  const [ours, theirs] = await Promise.all(clients.map(transcript));
  expect(ours).toEqual(theirs);
});
