/** The probes that are written for etcd, on the client port and on the port without TLS. */
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { ownFolder } from '../../../../test/support/command-line.ts';
import { MemberError } from '../member/index.ts';
import { freePeerUrl } from '../member/testing.ts';
import { AlarmAction, AlarmType, methods, ServingStatus } from '../messages/index.ts';
import { listenForProbes } from './probe-listener.ts';
import { RawClient, StoreServer } from './testing.ts';

const folder = ownFolder('store-health');

/** The first of these members. The others never start. */
async function start(name: string, count = 1) {
  const [clientUrl, ...peerUrls] = (await Promise.all(Array.from({ length: count + 1 }, freePeerUrl))) as [string, string];
  const members = peerUrls.map((peerUrl, at) => ({ id: at + 1, name, peerUrl, clientUrls: [], learner: false }));
  const config = { name, dir: `${folder}/${name}`, clientUrl, peerUrl: peerUrls[0], origin: { found: { clusterId: '7', members } } };
  const server = await StoreServer.start(config, { log() {}, stopped() {} });
  const probes = await listenForProbes({ host: '127.0.0.1', port: 0 }, () => server.pages);
  const client = new RawClient(clientUrl);
  onTestFinished(async () => void [probes.close(), client.close(), await server.close()]);
  if (count === 1) await server.ready();
  const expectPages = async (expected: Record<string, number>): Promise<void> => {
    for (const url of [clientUrl, `http://127.0.0.1:${(probes.address() as AddressInfo).port}`])
      for (const [path, status] of Object.entries(expected))
        await expect.poll(async () => [path, (await fetch(url + path)).status], { timeout: 10_000 }).toEqual([path, status]);
  };
  const raise = (alarm: number) => client.call(methods.alarm, { action: AlarmAction.ACTIVATE, memberID: 1n, alarm });
  return { store: server.store, clientUrl, client, expectPages, raise };
}

it('a corrupt store is not ready, and an alarm that is excluded does not count', async () => {
  const { client, expectPages, raise } = await start('alarms');
  await raise(AlarmType.NOSPACE);
  await expectPages({ '/readyz': 200, '/health': 503, '/health?exclude=NOSPACE': 200, '/health?serializable=true': 503 });
  await raise(AlarmType.CORRUPT);
  await expectPages({
    '/readyz': 503,
    '/readyz/data_corruption': 503,
    '/readyz/non_learner': 200,
    '/readyz?exclude=data_corruption': 200,
    '/health?exclude=NOSPACE': 503,
    '/health?exclude=NOSPACE&exclude=CORRUPT': 200,
    '/livez': 200,
  });
  expect(await client.call(methods.healthCheck, {})).toMatchObject({ status: ServingStatus.NOT_SERVING });
});

it('a learner is not ready', async () => {
  const { store, expectPages } = await start('learner');
  // A real learner promotes itself at once.
  const members = store.member.members.map((member) => ({ ...member, learner: true }));
  Object.defineProperty(store.member, 'members', { value: members });
  await expectPages({ '/readyz': 503, '/readyz?exclude=non_learner': 200 });
});

it('a liveness probe for etcd passes without a quorum, and on a full disk', async () => {
  const { store, expectPages } = await start('alone', 3);
  await expectPages({ '/health': 503, '/health?serializable=false': 503, '/health?serializable=true': 200, '/readyz': 503 });
  store.isShortOfSpace = true;
  await expectPages({ '/health?serializable=true': 503, '/health?exclude=NOSPACE&serializable=true': 200 });
});

it('a member whose disk alone is full says so once, and is healthy apart from NOSPACE while it has a quorum', async () => {
  const { store, clientUrl, expectPages } = await start('full');
  // What such a member answers once the others have committed more than it can store.
  let refusal = new MemberError('disk-full');
  Object.defineProperties(store.member, {
    stats: { value: { ...store.member.stats, diskFull: true, pendingFsyncMs: 0 } },
    propose: { value: (_: unknown, done: (error: Error) => void) => done(refusal) },
    barrier: { value: (done: (error: Error) => void) => done(refusal) },
  });
  expect(await (await fetch(`${clientUrl}/health`)).json()).toEqual({ health: 'false', reason: 'the disk is full' });
  await expectPages({ '/health?exclude=NOSPACE': 200, '/readyz': 503 });
  refusal = new MemberError('timeout');
  await expectPages({ '/health?exclude=NOSPACE': 503 });
});
