/** What clients of other projects see while a restored store waits before it grants locks. */
import { writeFile } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { ownFolder } from '../../../../test/support/command-line.ts';
import { freePeerUrl } from '../member/testing.ts';
import { CompareTarget, etcdErrors, methods } from '../messages/index.ts';
import { backUpFolder, startStore } from './index.ts';
import { RawClient, StoreServer } from './testing.ts';

const folder = ownFolder('store-restore');
const OLD_LEASE = 7n;

async function startRestored(name: string) {
  const [dir, file] = [`${folder}/${name}`, `${folder}/${name}.backup`];
  const old = await startStore({ dir: `${dir}-old` });
  const holder = new RawClient(old.endpoints[0] as string);
  await holder.tryJson(methods.leaseGrant, { ID: OLD_LEASE, TTL: 600 });
  await holder.tryJson(methods.lock, { name: 'held', lease: OLD_LEASE });
  await old.close();
  await writeFile(file, (await backUpFolder(`${dir}-old`, () => {})).bytes);
  const [clientUrl, peerUrl] = [await freePeerUrl(), await freePeerUrl()];
  const found = { clusterId: '7', members: [{ id: 1, name, peerUrl, clientUrls: [], learner: false }], restore: { file, revision: 1000 } };
  const server = await StoreServer.start({ name, dir, clientUrl, peerUrl, origin: { found } }, { log() {}, stopped() {} });
  const client = new RawClient(clientUrl);
  onTestFinished(async () => void [client.close(), await server.close()]);
  await server.ready();
  return { store: server.store, client };
}

it('a lease from the backup has no time to live, which a proxy would pass on as a renewal', async () => {
  const { client } = await startRestored('lease');
  expect(await client.call(methods.leaseTimeToLive, { ID: OLD_LEASE })).toMatchObject({ TTL: -1, grantedTTL: 600 });
});

it('Lock and Campaign block until the wait is over, or until their lease has ended', async () => {
  const { store, client } = await startRestored('locks');
  for (const ID of [1n, 2n]) await client.call(methods.leaseGrant, { ID, TTL: 600 });
  const before = store.member.appliedIndex;
  const waiting = Promise.all([client.try(methods.lock, { name: 'a', lease: 1n }), client.try(methods.campaign, { name: 'b' })]);
  const revoked = client.try(methods.lock, { name: 'c', lease: 2n });
  await expect.poll(() => store.member.appliedIndex, { timeout: 30_000 }).toBeGreaterThan(before + 1);
  await client.call(methods.leaseRevoke, { ID: 2n });
  expect(await revoked).toMatchObject({ message: 'mutex: session is expired' });
  expect(store.state.keys.revision).toBe(1000);
  store.write({ endLockWait: {} }, () => {});
  expect(await waiting).toMatchObject([{ key: 'a/1' }, { leader: { name: 'b' } }]);
});

it("the transaction of etcd's lock recipe is held until the wait is over, unless its caller has gone or wants an error", async () => {
  const { store, client } = await startRestored('recipe');
  const enqueue = (lease: bigint, key = `a/${lease}`) => ({
    compare: [{ key, target: CompareTarget.CREATE }],
    success: [{ request_put: { key, lease } }],
  });
  for (const ID of [1n, 2n, 3n]) await client.call(methods.leaseGrant, { ID, TTL: 600 });
  const cancelled = client.open(methods.txn).send(enqueue(3n));
  const [waiting, revoked] = [client.try(methods.txn, enqueue(1n)), client.try(methods.txn, enqueue(2n))];
  expect(await client.open(methods.txn, { hasleader: 'true' }).send(enqueue(1n)).ended).toEqual(etcdErrors.restoreWait);
  expect(await client.try(methods.txn, enqueue(1n, 'no lock'))).toEqual(etcdErrors.restoreWait);
  cancelled.stream.destroy();
  await client.call(methods.leaseRevoke, { ID: 2n });
  expect(await revoked).toEqual(etcdErrors.leaseNotFound);
  expect(store.state.keys.revision).toBe(1000);
  store.write({ endLockWait: {} }, () => {});
  expect(await waiting).toMatchObject({ succeeded: true });
  expect((await client.call(methods.range, { key: 'a/', range_end: 'a0' })).kvs).toMatchObject([{ key: 'a/1' }]);
});

it('the holder in a backup does not acquire its lock again, because it may have passed it on after the backup', async () => {
  const { store, client } = await startRestored('again');
  const recipe = (lease: bigint, key = `held/${lease}`) => ({
    compare: [{ key, target: CompareTarget.CREATE }],
    success: [{ request_put: { key, lease } }],
    failure: [{ request_range: { key } }],
  });
  const request = { name: 'held', lease: OLD_LEASE };
  const attempts = () =>
    Promise.all([client.try(methods.lock, request), client.try(methods.campaign, request), client.try(methods.txn, recipe(OLD_LEASE))]);
  const refusals = [{ message: 'mutex: session is expired' }, { message: 'election: not leader' }, etcdErrors.leaseNotFound];
  expect(await attempts()).toMatchObject(refusals);
  await new Promise((resolve) => store.write({ endLockWait: {} }, resolve));
  expect(await attempts()).toMatchObject(refusals);
  expect((await client.call(methods.range, { key: 'held/7' })).kvs).toHaveLength(1);

  await client.call(methods.leaseGrant, { ID: 1n, TTL: 600 });
  await client.call(methods.txn, recipe(1n));
  expect((await client.call(methods.txn, recipe(1n))).responses).toMatchObject([{ response_range: { kvs: [{ key: 'held/1' }] } }]);
});
