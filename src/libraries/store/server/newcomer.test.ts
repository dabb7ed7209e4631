/** Names that lead to the wrong machine, as while DNS is stale. A forwarded port stands for such a name. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { bareProfile } from '../member/index.ts';
import { freePeerUrl, TestCluster, until } from '../member/testing.ts';
import { addressOf } from './addresses.ts';
import { Newcomer } from './newcomer.ts';
import { StoppedFolder } from './stopped-folder.ts';

const freeUrls = async (count: number): Promise<string[]> => (await Promise.all(Array.from({ length: count }, freePeerUrl))).sort();

async function forward(from: string, to: string): Promise<void> {
  const server = createServer((socket) => {
    const onward = connect(addressOf(to)).on('error', () => socket.destroy());
    socket.on('error', () => onward.destroy());
    socket.pipe(onward).pipe(socket);
  });
  await once(server.listen(addressOf(from)), 'listening');
  onTestFinished(() => void server.close());
}

/** Resolves with the reason for which the newcomer waits, once it has `text`, or with the outcome of `work`. */
async function waitsFor(text: string, peerUrl: string, work: (newcomer: Newcomer) => Promise<unknown>, electionTimeoutMs = 100) {
  const stop = new AbortController();
  const config = { name: 'n', dir: '', clientUrl: peerUrl, peerUrl, electionTimeoutMs, origin: { peers: [] } };
  let log = (_line: string): void => {};
  const logged = new Promise((resolve) => {
    log = (line) => void (line.includes(text) && resolve(line));
  });
  const newcomer = await Newcomer.listen({ config, tls: undefined, signal: stop.signal, log });
  onTestFinished(() => void [stop.abort(), newcomer.close()]);
  return await Promise.race([logged, work(newcomer)]);
}

async function otherStore(count: number): Promise<TestCluster> {
  const cluster = await TestCluster.plan(count, () => ({ clientUrls: [] }));
  onTestFinished(() => cluster.close());
  return cluster;
}

it.each([0, 1])('two empty machines found no store if the name of the third leads to machine %i', async (at) => {
  const urls = await freeUrls(3);
  await forward(urls[2] as string, urls[at] as string);
  const text = `${urls[2]} leads to the machine ${urls[at]}`;
  const outcomes = urls.slice(0, 2).map((url) => waitsFor(text, url, (newcomer) => newcomer.foundOrJoin(urls, url, undefined)));
  expect(await outcomes[0]).toEqual(expect.stringContaining(text));
  await outcomes[1];
});

it('a machine neither joins nor gives up its folder for another store to which the name of a peer leads', async () => {
  const [own, spare, stale] = (await freeUrls(3)) as [string, string, string];
  await forward(stale, (await (await otherStore(1)).startAll()).at(1).member.peerUrl);
  const text = `${stale} leads to the machine`;
  const folder = new StoppedFolder({ ...bareProfile('1', [spare]), isBlank: true }, { peerUrl: spare });
  const outcomes = await Promise.all([
    waitsFor(text, own, (newcomer) => newcomer.foundOrJoin([own, stale], 'ticket', undefined)),
    waitsFor(text, spare, (newcomer) =>
      newcomer.askUntil(
        [spare, stale],
        () => folder.answer('waits'),
        (answers) => folder.decideOnReplacement(answers, undefined),
      ),
    ),
  ]);
  expect(outcomes).toEqual([expect.stringContaining(text), expect.stringContaining(text)]);
});

it('a first member does not join a store that calls it by the name of another machine', async () => {
  const cluster = await otherStore(3);
  const own = await freePeerUrl();
  await forward(cluster.founders[2]?.peerUrl as string, own);
  const started = await Promise.all([cluster.start(1), cluster.start(2)]);
  await until(() => started.every(({ member }) => member.leader !== 0));
  const outcome = await waitsFor('begins no new store', own, (newcomer) => newcomer.listenForOldPeers(), 5000);
  expect(outcome).toEqual(expect.stringContaining('give --join'));
});
