/** Mistakes that are no misspelling: another word for a field, a field in the wrong place, or a hook in a class. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, vi } from 'vitest';
import { Membership } from '../../../src/api/cluster.ts';
import { AddWinsSet, Replication } from '../../../src/api/crdt.ts';
import { Branch, memoryEventStore } from '../../../src/api/events.ts';
import { Alerting, createMonitor } from '../../../src/api/monitor.ts';
import { answerHttp } from '../../../src/api/sync/node.ts';
import { exchangeOverHttp } from '../../../src/api/sync.ts';
import { serveVoter, verifyDecision } from '../../../src/api/vote-http.ts';

const claim = { type: 'NameTaken', data: null, tags: ['ann'] };
const decider = { initial: () => 0, evolve: (count: number) => count + 1, decide: () => [claim], reserve() {}, remove() {} };
const failIfEventsMatch = { tags: ['ann'] };

it.each<[string, () => unknown]>([
  ['"secret" would be ignored: name it "key"', () => Membership.join({ secret: 'hidden' } as never)],
  ['"path" would be ignored: name it "file"', () => serveVoter({ path: 'votes' } as never)],
  ['"needMajority" would be ignored: name it "needsMajority"', () => createMonitor({ needMajority: true } as never)],
  ['"verison" would be ignored: name it "version"', () => memoryEventStore().projection({ name: 'sums', verison: 2 } as never)],
  ['"subject" would be ignored: write { question: { subject } }', () => verifyDecision({}, [], { subject: 'deploy' } as never)],
  ['"silences[0].server" would be ignored: name it "node"', () => new Alerting({ silences: [{ server: 'db1' }] } as never)],
  ['"file" would be ignored: give it to each map', () => Membership.join({ file: 'settings' } as never)],
  ['"path" would be ignored: use openEventStore(path)', () => memoryEventStore({ path: 'shop.db' } as never)],
  ['"file" would be ignored: use SavedReplica', () => new Replication(new AddWinsSet('a'), { name: 'a', file: 'list' } as never)],
  [
    '"expectedVersion" would be ignored: check the state',
    () => memoryEventStore().handle(decider, 0, 'a', { expectedVersion: 0 } as never),
  ],
  [
    '"expectedVersion" would be ignored: check the state',
    () => new Branch(memoryEventStore(), 'a').append([claim], { expectedVersion: 0 } as never),
  ],
  [
    '"types" would be ignored: move it to the filter',
    () =>
      memoryEventStore()
        .follow({}, { types: ['Paid'], signal: AbortSignal.abort() } as never)
        .next(),
  ],
  ['"tags" would be ignored: write { reads: { tags } }', () => memoryEventStore().projection({ name: 'sums', tags: ['ann'] } as never)],
  ['"tags" would be ignored: write { reads: { tags } }', () => memoryEventStore().handle(decider, 0, 'a', { tags: ['ann'] } as never)],
  [
    '"filter[1].typs" would be ignored: name it "types"',
    () =>
      memoryEventStore()
        .read([{}, { typs: [] } as never])
        .next(),
  ],
])('refuses with: %s', async (sentence, call) => {
  await expect(async () => call()).rejects.toMatchObject({ code: 'LC_USAGE', message: expect.stringContaining(sentence) });
});

it.each([
  ['LC_USAGE', 'write { condition: { failIfEventsMatch } }', claim, { failIfEventsMatch }],
  ['LC_USAGE', '"condition.expectedVersion" would be ignored: move it', claim, { condition: { failIfEventsMatch, expectedVersion: 0 } }],
  ['LC_USAGE', '"version" would be ignored: name it "expectedVersion"', claim, { version: 0 }],
  ['LC_USAGE', '"tags" would be ignored: give it to each event', claim, { tags: ['ann'] }],
  ['LC_EVENT', '"tag" would be ignored: name it "tags"', { type: 'NameTaken', data: null, tag: ['ann'] }, {}],
  ['LC_EVENT', '"expectedVersion" would be ignored: move it', { ...claim, expectedVersion: 0 }, {}],
])('an append stores nothing, and throws %s: %s', async (code, sentence, event, options) => {
  const store = memoryEventStore();
  await expect(store.append('user', [event], options as never)).rejects.toMatchObject({ code, message: expect.stringContaining(sentence) });
  expect(await store.head()).toBe(0);
});

it('an event that was read, and a decider with methods of its own, give no warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const store = memoryEventStore();
  await store.append('copy', await store.handle(decider, null, 'user'));
  expect([(await store.state(decider)).state, warn.mock.calls]).toEqual([2, []]);
  warn.mockRestore();
});

/** Whether a device gets the data of a sync server with these options. */
async function servesData(options: unknown) {
  const [kept, fetched] = [new AddWinsSet<string>('server'), new AddWinsSet<string>('device')];
  const replica = new Replication(kept, { name: 'server' });
  replica.publish(kept.add('private'));
  const server = createServer((request, response) =>
    answerHttp(replica, request, response, options as never).catch(() => response.writeHead(500).end()),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await exchangeOverHttp(url, new Replication(fetched, { name: 'device' }), { headers: { connection: 'close' } }).catch(() => undefined);
  await once(server.close(), 'close');
  return fetched.has('private');
}

class Access {
  readonly #isOpen: boolean;

  constructor(isOpen: boolean) {
    this.#isOpen = isOpen;
  }

  authorize() {
    return this.#isOpen;
  }
}

it.each([
  ['a misspelt hook', { authorise: () => false }, false],
  ['a bare hook', () => false, false],
  ['a hook under the name that ws has for it', { verifyClient: () => false }, false],
  ['a method of a class that refuses', new Access(false), false],
  ['a method of a class that agrees', new Access(true), true],
])('a sync server with %s', async (_, options, isServed) => {
  expect(await servesData(options)).toBe(isServed);
});
