/** What happens to replicas when their stream loses messages. `channels.ci.ts` has the ordinary cases. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type JetStreamManager, jetstreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { HybridClock } from '../../src/base/clocks/index.ts';
import { findBinary, systemNamed } from '../../src/clusters/adapters/index.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { AddWinsSet, MessageLog, Replication } from '../../src/libraries/crdt/index.ts';
import { SavedReplica } from '../../src/libraries/crdt-sync/index.ts';
import { fileStorage, replicateOverNats } from '../../src/libraries/crdt-sync/node.ts';
import { Assembler, pieceFrom, split } from '../../src/libraries/crdt-sync/testing.ts';

const [required] = systemNamed('nats').requires;
const binary = required === undefined ? null : findBinary(required);
const folder = mkdtempSync(join(tmpdir(), 'lightcone-nats-'));
const servers: ChildProcess[] = [];
afterAll(() => {
  // Those of a test that failed.
  for (const server of servers) server.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});
const patience = { timeout: 120_000, interval: 10 };

function replica(name: string, ...items: readonly string[]) {
  const data = new AddWinsSet<string>(name);
  const link = new Replication(data, { name });
  const add = (item: string): void => link.publish(data.add(item));
  items.forEach(add);
  return { link, add, items: () => [...data.value].sort() };
}

async function startServer(name: string) {
  const port = await loopbackPorts().take();
  const server: ChildProcess = spawn(binary ?? '', ['-js', '-a', '127.0.0.1', '-p', String(port), '-sd', join(folder, name)], {
    stdio: 'ignore',
  });
  servers.push(server);
  const connection = await connect({
    servers: `127.0.0.1:${port}`,
    waitOnFirstConnect: true,
    reconnectTimeWait: 20,
    maxReconnectAttempts: -1,
  });
  const stop = async (): Promise<void> => {
    await connection.close();
    server.kill();
    await once(server, 'exit');
  };
  return { connection, streams: (await jetstreamManager(connection)).streams, stop };
}

it('any change is put together again from its pieces, also between those of another writer', () =>
  fc.assert(
    fc.property(fc.uint8Array(), fc.integer({ min: 1, max: 9 }), (change, size) => {
      const assembler = new Assembler();
      const pieces = split({ kind: 'change', base: 1, number: 2, atMs: 3, change }, size).map(pieceFrom);
      const results = pieces.flatMap((piece, i) => ['a', 'b'].map((writer) => assembler.add(writer, piece, i, 0)));
      expect(results.filter((result) => result !== null)).toEqual(new Array(2).fill({ change: Buffer.from(change), atMs: 3, before: 0 }));
    }),
    { seed: 1 },
  ));

describe.skipIf(binary === null).concurrent(`a stream of NATS${binary === null ? ' (not tested: no nats-server)' : ''}`, () => {
  let connection: NatsConnection;
  let streams: JetStreamManager['streams'];
  let stop: () => Promise<void>;
  beforeAll(async () => {
    ({ connection, streams, stop } = await startServer('shared'));
  });
  afterAll(() => stop());

  const losses: { readonly [subject: string]: (stream: string) => Promise<unknown> } = {
    recreated: (stream) => streams.delete(stream),
    purged: (stream) => streams.purge(stream),
    // As when the oldest messages expire: the writer's last one is still there.
    shortened: (stream) => streams.purge(stream, { keep: 1 }),
    holed: async (stream) => streams.deleteMessage(stream, (await streams.info(stream)).state.last_seq - 1),
  };
  const cases = Object.entries(losses).flatMap(([loss, lose]) => [true, false].map((isOnline) => ({ loss, lose, isOnline })));

  it.for(cases)('that was $loss is filled again (writer online: $isOnline)', async ({ loss, lose, isOnline }, { expect }) => {
    const subject = `${loss}${isOnline}`;
    const [writer, reader, late] = [replica('writer', 'a'), replica('reader'), replica('late')];
    const join = ({ link }: typeof writer) => replicateOverNats(connection, subject, link);
    let writing = join(writer);
    const reading = join(reader);
    await expect.poll(reader.items, patience).toEqual(['a']);
    for (const item of ['b', 'c']) writer.add(item);
    await expect.poll(reader.items, patience).toEqual(['a', 'b', 'c']);
    await reading.close();
    if (!isOnline) await writing.close();
    await lose(`LIGHTCONE_${subject}`);
    writer.add('d');
    if (!isOnline) writing = join(writer);
    const links = [writing, join(late)];
    await expect.poll(late.items, patience).toEqual(['a', 'b', 'c', 'd']);
    links.push(join(reader));
    await expect.poll(reader.items, patience).toEqual(['a', 'b', 'c', 'd']);
    for (const link of links) await link.close();
  });

  it('that was restored from a backup, and has grown past a saved cursor, loses nothing', async ({ expect }) => {
    const [reader, gone, writer] = [replica('reader'), replica('gone', 'a'), replica('writer', 'c')];
    const run = async (server: Awaited<ReturnType<typeof startServer>>, members: readonly (typeof reader)[], items: readonly string[]) => {
      const links = members.map(({ link }) => replicateOverNats(server.connection, 'list', link));
      await expect.poll(() => members.map((member) => member.items()), patience).toEqual(members.map(() => items));
      for (const link of links) await link.close();
    };
    let server = await startServer('original');
    await run(server, [reader, gone], ['a']);
    await server.stop();
    cpSync(join(folder, 'original'), join(folder, 'backup'), { recursive: true });
    server = await startServer('original');
    gone.add('b');
    await run(server, [reader, gone], ['a', 'b']);
    await server.stop();
    server = await startServer('backup');
    await run(server, [writer, replica('another')], ['a', 'c']);
    await run(server, [reader, writer], ['a', 'b', 'c']);
    await server.stop();
  });

  it('gets only the new changes of a replica that restarts', async ({ expect }) => {
    const reader = replica('reader');
    const reading = replicateOverNats(connection, 'restarts', reader.link);
    for (let i = 0; i < 4; i++) {
      const saved = await SavedReplica.open(fileStorage(join(folder, 'restarts')), (name) => new AddWinsSet<string>(name));
      await saved.publish(saved.data.add(i === 0 ? 'x'.repeat(20_000) : `item ${i}`));
      const link = replicateOverNats(connection, 'restarts', saved);
      await expect.poll(() => reader.items().length, patience).toBe(i + 1);
      await link.close();
      await saved.close();
    }
    await reading.close();
    expect((await streams.info('LIGHTCONE_restarts')).state.bytes).toBeLessThan(25_000);
  });

  it('is not compacted by a replica whose clock is ahead', async ({ expect }) => {
    const log = (name: string, aheadMs = 0) => new MessageLog(name, new HybridClock({ now: () => Date.now() + aheadMs }));
    const [healthy, ahead, late] = [log('healthy'), log('ahead', 86_400_000), log('late')];
    healthy.add('hello');
    const troubles: string[] = [];
    const writer = new Replication(ahead, { name: 'ahead' });
    const links = [
      replicateOverNats(connection, 'ahead', new Replication(healthy, { name: 'healthy' })),
      replicateOverNats(connection, 'ahead', writer, { everyMessages: 5, onTrouble: ({ message }) => troubles.push(message) }),
    ];
    await expect.poll(() => ahead.size, patience).toBe(1);
    for (let i = 0; i < 10; i++) writer.publish(ahead.add('from tomorrow'));
    await expect.poll(() => troubles, patience).toContainEqual(expect.stringMatching(/not compacted: .* ahead of the NATS server/));
    for (const link of links) await link.close();
    const reading = replicateOverNats(connection, 'ahead', new Replication(late, { name: 'late' }));
    await expect.poll(() => late.size, patience).toBe(1);
    await reading.close();
  });

  // The start of another test would clear the calls of the spy.
  it('delivers a change from the future once the clock allows it, although the callbacks throw', { concurrent: false }, async ({
    expect,
  }) => {
    const logged = vi.spyOn(console, 'error').mockImplementation(() => {});
    let nowMs = 1_000_000;
    const [ahead, behind] = [
      new MessageLog('ahead', new HybridClock({ now: () => 9_000_000 })),
      new MessageLog('behind', new HybridClock({ now: () => nowMs })),
    ];
    ahead.add('hello');
    const troubles: string[] = [];
    const fail = (): never => {
      throw new Error('a bug of the application');
    };
    const links = [
      replicateOverNats(connection, 'clocks', new Replication(ahead, { name: 'ahead' })),
      replicateOverNats(connection, 'clocks', new Replication(behind, { name: 'behind', onChange: fail }), {
        onTrouble: (error) => troubles.push((error as { code?: string }).code ?? error.message) && fail(),
      }),
    ];
    await expect.poll(() => troubles, patience).toEqual(['LC_CLOCK']);
    nowMs = 9_000_000;
    await expect.poll(() => behind.size, patience).toBe(1);
    expect(troubles).toEqual(['LC_CLOCK', 'a bug of the application']);
    for (const link of links) await link.close();
    expect(logged).toHaveBeenCalledTimes(2);
    logged.mockRestore();
  });

  it("a writer learns that its clock is ahead of the server's", async () => {
    const log = new MessageLog('phone', new HybridClock({ now: () => Date.now() + 3_600_000 }));
    log.add('hello');
    const errors: Error[] = [];
    const link = replicateOverNats(connection, 'own-clock', new Replication(log, { name: 'phone' }), {
      onTrouble: (error) => errors.push(error),
    });
    await expect.poll(() => errors, patience).toMatchObject([{ code: 'LC_CLOCK' }]);
    await link.close();
  });
});
