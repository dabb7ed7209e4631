import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findBinary, systemNamed } from '../../src/clusters/adapters/index.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { AddWinsSet, MapCounter, ReplicatedRecord, Replication } from '../../src/libraries/crdt/index.ts';
import { SavedReplica } from '../../src/libraries/crdt-sync/index.ts';
import { fileStorage } from '../../src/libraries/crdt-sync/node.ts';
import { type Channel, folderChannel, httpChannel, natsChannel, webSocketChannel } from '../../src/libraries/crdt-sync/testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-channels-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const [required] = systemNamed('nats').requires;
const nats = required === undefined ? null : findBinary(required);

const list = (name: string) =>
  new ReplicatedRecord(name, { items: (at) => new AddWinsSet<string>(at), visits: (at) => new MapCounter(at) });
const replica = (name: string) => {
  const data = list(name);
  return { data, replication: new Replication(data, { name }) };
};

const channels: readonly { readonly name: string; readonly isMissing?: boolean; readonly characters?: number; open(): Promise<Channel> }[] =
  [
    { name: 'WebSockets', open: () => webSocketChannel(replica('hub').replication) },
    { name: 'HTTP', open: () => httpChannel(replica('hub').replication) },
    { name: 'a folder', open: async () => folderChannel(join(folder, 'shared')) },
    {
      name: `a subject of NATS${nats === null ? ' (not tested: no nats-server)' : ''}`,
      isMissing: nats === null,
      // More than the server takes at once.
      characters: 1_100_000,
      open: async () => natsChannel(nats ?? '', await loopbackPorts().take(), join(folder, 'nats')),
    },
  ];

const patience = { timeout: 120_000, interval: 20 };

describe.skipIf(nats === null)('a subject of NATS', () => {
  it('has a state instead of old changes after a while, and who comes late gets everything from it', async () => {
    const port = await loopbackPorts().take();
    const channel = await natsChannel(nats ?? '', port, join(folder, 'nats-late'));
    const [a, b, late] = [replica('a'), replica('b'), replica('late')];
    for (const { replication } of [a, b]) await channel.join(replication, 'early');
    // What is changed before they are connected is sent as one state.
    a.replication.publish(a.data.fields.items.add('a'));
    b.replication.publish(b.data.fields.items.add('b'));
    await expect.poll(() => [a, b].map(({ data }) => data.value.items.size), patience).toEqual([2, 2]);
    // Only now does the stream exist for certain.
    await channel.damage();
    for (let i = 0; i < 150; i++) for (const { data, replication } of [a, b]) replication.publish(data.fields.visits.add());
    const connection = await connect({ servers: `127.0.0.1:${port}` });
    const { streams } = await jetstreamManager(connection);
    const few = async (): Promise<boolean> => {
      const { messages, last_seq: last } = (await streams.info('LIGHTCONE_test_list')).state;
      return last > 300 && messages < 50;
    };
    await expect.poll(few, patience).toBe(true);
    await channel.join(late.replication, 'late');
    await expect.poll(() => late.data.value.visits, patience).toBe(300);
    await connection.close();
    await channel.close();
  });
});

for (const { name, isMissing = false, characters = 100_000, open } of channels)
  describe.skipIf(isMissing)(`replicas on ${name}`, () => {
    let channel: Channel;
    beforeAll(async () => {
      channel = await open();
    });
    afterAll(() => channel.close());

    it('come together, keep what they have when one is away or starts again, and refuse what is damaged', async () => {
      const [a, b] = [replica('a'), replica('b')];
      const path = join(folder, name.replace(/\W/g, '_'));
      let c = await SavedReplica.open(fileStorage(path), list);
      /** Until they show the same, which is this. */
      const until = async (items: readonly string[], visits: number): Promise<void> => {
        const wanted = { items: new Set(items), visits };
        for (;;) {
          await channel.turn();
          const shown = [a.data, b.data, c.data].map(({ value }) => value);
          try {
            return expect(shown).toEqual([wanted, wanted, wanted]);
          } catch (error) {
            if (performance.now() > deadline) throw error;
          }
          await sleep(10);
        }
      };
      const deadline = performance.now() + 240_000;
      const large = 'x'.repeat(characters);
      a.replication.publish(a.data.fields.items.add(large));
      await channel.join(a.replication, 'a');
      const leave = await channel.join(b.replication, 'b');
      let leaveC = await channel.join(c, 'c');
      b.replication.publish(b.data.fields.visits.add(2));
      await c.publish(c.data.fields.visits.add(3));
      await until([large], 5);

      await leave();
      await leaveC();
      await c.close();
      await channel.damage();
      a.replication.publish(a.data.fields.items.delete(large));
      for (let i = 0; i < 50; i++) a.replication.publish(a.data.fields.visits.add());
      b.replication.publish(b.data.fields.items.add('offline'));
      c = await SavedReplica.open(fileStorage(path), list);
      await c.publish(c.data.fields.visits.add(10));
      await channel.join(b.replication, 'b');
      leaveC = await channel.join(c, 'c');
      await until(['offline'], 65);
      await leaveC();
      await c.close();
    });
  });
