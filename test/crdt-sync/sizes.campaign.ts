/** Data beyond the 64 MiB that replicas accept in one message. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { findBinary, systemNamed } from '../../src/clusters/adapters/index.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { AddWinsSet, Replication } from '../../src/libraries/crdt/index.ts';
import { answerExchange, exchange } from '../../src/libraries/crdt-sync/index.ts';
import { exchangeInFolder, replicateOverNats } from '../../src/libraries/crdt-sync/node.ts';
import { natsChannel } from '../../src/libraries/crdt-sync/testing.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-sizes-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const patience = { timeout: 300_000, interval: 10 };

function replica(name: string, megabytes = 0) {
  const data = new AddWinsSet<string>(name);
  for (let i = 0; i < megabytes; i++) data.add(`${i}`.padEnd(1_000_000 + i));
  const link = new Replication(data, { name });
  return { data, link, add: (item: string): void => link.publish(data.add(item)) };
}

it('a state beyond the limit of replicas arrives in pieces, and is not sent again', async () => {
  const [device, server, reader] = [replica('device', 70), replica('server'), replica('reader')];
  const ask = vi.fn((question: Uint8Array) => answerExchange(server.link, question));
  await exchange(device.link, ask);
  await exchange(reader.link, ask);
  expect(reader.data.size).toBe(70);
  ask.mockClear();
  await exchange(device.link, ask);
  expect(Math.max(...ask.mock.calls.map(([{ length }]) => length))).toBeLessThan(1000);
});

it('a key that no replica accepts is reported, and later changes arrive once it is deleted', async () => {
  const [device, server] = [replica('device'), replica('server')];
  const ask = (question: Uint8Array) => answerExchange(server.link, question);
  await exchange(device.link, ask);
  const large = 'x'.repeat(68e6);
  device.add(large);
  device.add('later');
  await expect(exchange(device.link, ask)).rejects.toThrow('cannot be sent');
  device.link.publish(device.data.delete(large));
  await exchange(device.link, ask);
  expect([...server.data.value]).toEqual(['later']);
});

it('a state that is too large for a folder leaves the last readable file', async () => {
  const folder = mkdtempSync(join(root, 'shared-'));
  const phone = replica('phone', 1);
  await exchangeInFolder(folder, phone.link, 'phone');
  const before = readFileSync(join(folder, 'phone.replica'));
  for (const letter of 'abc') phone.add(letter.repeat(23e6));
  await expect(exchangeInFolder(folder, phone.link, 'phone')).rejects.toThrow('was not written');
  expect(readdirSync(folder)).toEqual(['phone.replica']);
  expect(readFileSync(join(folder, 'phone.replica'))).toEqual(before);
});

const [required] = systemNamed('nats').requires;
const binary = required === undefined ? null : findBinary(required);

it.skipIf(binary === null)('NATS is compacted with a state in pieces, and never for one that readers refuse', async () => {
  const port = await loopbackPorts().take();
  const server = await natsChannel(binary ?? '', port, join(root, 'nats'));
  // It complains that no damage was reported.
  onTestFinished(() => Promise.resolve(server.close()).catch(() => {}));
  const connection = await connect({ servers: `127.0.0.1:${port}`, waitOnFirstConnect: true, reconnectTimeWait: 20 });
  const readerConnection = await connect({ servers: `127.0.0.1:${port}`, reconnectTimeWait: 20 });
  const { streams } = await jetstreamManager(connection);
  const stream = async () => (await streams.info('LIGHTCONE_list')).state;
  const [writer, reader] = [replica('writer', 70), replica('reader')];
  const troubles: string[] = [];
  const links = [replicateOverNats(connection, 'list', writer.link, { everyMessages: 50, onTrouble: (e) => troubles.push(e.message) })];
  await vi.waitFor(async () => expect((await stream()).first_seq).toBeGreaterThan(1), patience);
  links.push(replicateOverNats(readerConnection, 'list', reader.link));
  await vi.waitFor(() => expect(reader.data.size).toBe(70), patience);
  const { last_seq } = await stream();
  // Not published, so that only the compaction meets it.
  writer.data.add('x'.repeat(68e6));
  let added = 0;
  await vi.waitFor(() => {
    writer.add(`small ${added++}`);
    // On a busy machine, requests that timed out are reported too.
    expect(troubles).toContainEqual(expect.stringContaining('is not compacted'));
  }, patience);
  await vi.waitFor(() => expect(reader.data.size).toBe(70 + added), patience);
  await vi.waitFor(async () => expect((await stream()).first_seq).toBeLessThanOrEqual(last_seq + 1), patience);
  for (const link of links) await link.close();
  await connection.close();
  await readerConnection.close();
});
