/** Where the Lock and Election services are stricter than etcd's. test/servers/store-differential.campaign.ts compares the rest. */
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { methods } from '../messages/index.ts';
import { type RunningStore, startStore } from './index.ts';
import { ReplicatedStore } from './replicated-store.ts';
import { RawClient } from './testing.ts';

const PATIENT = { timeout: 30_000, interval: 5 };
let store: RunningStore;
let client: RawClient;
beforeAll(async () => {
  store = await startStore();
  client = new RawClient(store.endpoints[0] as string);
});
afterAll(() => Promise.all([client.close(), store.close()]));

const grant = async (): Promise<bigint> => (await client.call(methods.leaseGrant, { TTL: 600 })).ID as bigint;
const versions = async (name: string) =>
  (await client.call(methods.range, { key: `${name}/`, range_end: `${name}0` })).kvs?.map(({ version }) => version).sort() ?? [];
const watchers = async () => /^lightcone_store_watchers (.*)/m.exec(await (await fetch(`${store.endpoints[0]}/metrics`)).text())?.[1];

it('thirty contenders hold a lock one at a time, with rising revisions, and leave no watcher', async () => {
  const revisions: number[] = [];
  let holders = 0;
  const contend = async (): Promise<void> => {
    const { key, header } = await client.call(methods.lock, { name: 'turns', lease: await grant() });
    expect(++holders).toBe(1);
    revisions.push(header?.revision as number);
    await client.call(methods.range, { key });
    holders--;
    await client.call(methods.unlock, { key });
  };
  await Promise.all(Array.from({ length: 30 }, contend));
  expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b));
  expect(await watchers()).toBe('0');
});

it.each([
  ['lock', 'mutex: session is expired'],
  ['campaign', 'election: not leader'],
] as const)('a %s call whose lease ends while it waits fails at once', async (name, message) => {
  await client.call(methods.lock, { name, lease: await grant() });
  const lease = await grant();
  const waiting = name === 'lock' ? client.try(methods.lock, { name, lease }) : client.try(methods.campaign, { name, lease });
  await expect.poll(() => versions(name), PATIENT).toEqual([1, 1]);
  await client.call(methods.leaseRevoke, { ID: lease });
  expect(await waiting).toMatchObject({ message });
});

it('the cancellation of an earlier call does not take the place of a repeated one', async () => {
  const holder = await client.call(methods.lock, { name: 'repeat', lease: await grant() });
  const request = { name: 'repeat', lease: await grant() };
  const first = client.open(methods.lock).send(request);
  await expect.poll(() => versions('repeat'), PATIENT).toEqual([1, 1]);
  const second = client.call(methods.lock, request);
  await expect.poll(watchers, PATIENT).toBe('4');
  first.stream.destroy();
  await expect.poll(watchers, PATIENT).toBe('2');
  await client.call(methods.unlock, { key: holder.key });
  expect((await second).key).toBe(`repeat/${request.lease.toString(16)}`);
});

it.each([
  ['does not release the lock that the earlier call has acquired meanwhile', true, [2]],
  ['leaves the queue while another holds the lock', false, [1]],
])('the cancellation of a repeated call %s', async (name, unlocks, left) => {
  const holder = await client.call(methods.lock, { name, lease: await grant() });
  const request = { name, lease: await grant() };
  const first = client.try(methods.lock, request);
  await expect.poll(watchers, PATIENT).toBe('2');
  const second = client.open(methods.lock).send(request);
  await expect.poll(watchers, PATIENT).toBe('4');
  const write = vi.spyOn(ReplicatedStore.prototype, 'write');
  onTestFinished(() => write.mockRestore());
  const withdraw = await new Promise<() => Promise<unknown>>((resolve) => {
    write.mockImplementationOnce(function (this: ReplicatedStore, command) {
      resolve(() => new Promise((done) => this.write(command, done)));
    });
    second.stream.destroy();
  });
  if (unlocks) {
    await client.call(methods.unlock, { key: holder.key });
    expect(await first).toHaveProperty('key');
  }
  await withdraw();
  await first;
  expect(await versions(name)).toEqual(left);
});

it('a proclamation without a revision does not create a leader', async () => {
  const answer = await client.try(methods.proclaim, { leader: { key: 'forged/1', lease: await grant() }, value: 'me' });
  expect(answer).toMatchObject({ message: 'election: not leader' });
});
