/** What a store tells the application about ids, owners, versions and filters. `test/servers/events-failover.ci.ts` has PostgreSQL. */
import { expect, it, vi } from 'vitest';
import { Branch, cursorOf, EventStore, eventId, type Filter, memoryEventStore, type Recorded } from './index.ts';
import { MemoryConnection } from './memory.ts';
import { SerialEngine } from './serial-engine.ts';
import { all } from './testing.ts';

const count = { initial: () => 0, evolve: (sum: number) => sum + 1, decide: () => [{ type: 'Paid', data: 1 }] };
const toCents = (data: { euros: number }) => Object.assign(data, { cents: data.euros * 100 });

it.each<unknown>([
  { stream: undefined },
  { stream: null, types: ['Paid'] },
  { stream: 'ann', tags: undefined },
  { type: 'Paid' },
  { streams: ['ann'] },
  { tags: 'ann' },
  { tags: [undefined] },
  [{ stream: 'ann' }, undefined],
  'ann',
  null,
  Promise.resolve({}),
])('every call refuses the filter %o', async (value) => {
  const [store, filter] = [memoryEventStore(), value as Filter];
  const calls = [
    () => all(store.read(filter)),
    () => all(store.follow(filter)),
    () => all(store.lines(filter)),
    () => store.state(count, filter),
    () => store.subscribe('mail', () => {}, { filter }),
    () => store.handle(count, null, 'ann', { reads: filter }),
    () => store.append('ann', count.decide(), { condition: { failIfEventsMatch: filter, after: 0 } }),
    () => store.projection({ name: 'view', reads: filter, ids: () => [], evolve: () => 0 }),
  ];
  for (const call of calls) await expect((async () => call())()).rejects.toMatchObject({ code: 'LC_USAGE' });
  expect(await store.head()).toBe(0);
});

it('a filter in the wrong place, and a misspelt limit, are refused', async () => {
  const store = memoryEventStore();
  await expect(store.subscribe('mail', () => {}, { types: ['Paid'] } as object)).rejects.toThrow(
    '"types" would be ignored: the fields are filter',
  );
  await expect(store.state(count, {}, { upto: 1 } as object)).rejects.toThrow('"upto" would be ignored: name it "upTo"');
  await expect(store.handle(count, null, 'ann', { read: {} } as object)).rejects.toThrow('name it "reads"');
  const view = { name: 'view', ids: () => [], evolve: () => 0 };
  expect(() => store.projection({ ...view, ...{ filter: {} } })).toThrow('name it "reads"');
});

it('a subscription and a projection refuse a filter that is undefined', async () => {
  const store = memoryEventStore();
  const missing = undefined as unknown as Filter;
  await expect(store.subscribe('mail', () => {}, { filter: missing })).rejects.toThrow('filter is undefined');
  expect(() => store.projection({ name: 'view', reads: missing, ids: () => [], evolve: () => 0 })).toThrow('reads is undefined');
});

it('a program without types refuses or reports events of a newer version, unless it asks for any version', async () => {
  const engine = new SerialEngine(new MemoryConnection(Date.now));
  await new EventStore(engine, { types: { Paid: [toCents] } }).append('ann', [{ type: 'Paid', data: { cents: 5 } }]);
  const old = new EventStore(engine);
  const view = old.projection({ name: 'view', ids: () => ['all'], evolve: (_, { data }) => data });
  for (const call of [
    () => old.follow().next(),
    () => old.state(count),
    () => old.handle(count, null, 'ann'),
    () => old.subscribe('mail', () => {}),
    () => view.catchUp(),
  ])
    await expect(call()).rejects.toThrow('Paid at position 1 has version 2, and this program knows 1');
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const tool = new EventStore(engine, { anyVersion: true });
  for (const store of [old, old, tool]) expect(await all(store.read())).toMatchObject([{ schema: 2, data: { cents: 5 } }]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('Paid at position 1 has version 2'), { code: 'LC_EVENT' }]]);
  warn.mockRestore();
  expect((await tool.state(count)).state).toBe(1);
});

it('an event keeps its id when it is upcast, and another event at its place and time has another id', async () => {
  const engine = new SerialEngine(new MemoryConnection(() => 0));
  const [appended] = (await new EventStore(engine).append('ann', [{ type: 'Paid', data: { euros: 1 } }])) as [Recorded];
  const id = eventId(appended);
  expect((await all(new EventStore(engine, { types: { Paid: [toCents] } }).read())).map(eventId)).toEqual([id]);
  // Receivers store ids, so every release must compute the same ones.
  expect(id).toBe('60f0145603e1e84a4fc8975b06bf6f08');
  const restored = memoryEventStore({ now: () => 0 });
  const [other] = (await restored.append(
    'ann',
    [1, 2].map(() => ({ type: 'Paid', data: { euros: 2 } })),
  )) as [Recorded];
  expect(eventId(other)).not.toBe(id);
  const firstCursor = async (store: EventStore) => cursorOf((await store.follow().next()).value as Recorded);
  const [old, cursor] = [await firstCursor(new EventStore(engine)), await firstCursor(restored)];
  await expect(restored.follow({}, { cursor: old }).next()).rejects.toThrow('lost or reordered events around position 1');
  expect((await restored.follow({}, { cursor }).next()).value).toMatchObject({ position: 2 });
  await expect(restored.follow({}, { cursor: id }).next()).rejects.toThrow('use a result of cursorOf');
  await expect(restored.follow({}, { cursor, after: 1 }).next()).rejects.toThrow('both after and cursor');
  expect(() => cursorOf(appended)).toThrow('the event has no cursor');
  await restored.close();
});

it('each owner of a subscription has a higher token, also after it becomes shared', async () => {
  const store = memoryEventStore();
  const tokens: number[] = [];
  for (const shared of [false, false, true, true]) {
    await store.append('ann', count.decide());
    const stop = new AbortController();
    await store.subscribe('mail', (_, { token }) => stop.abort(tokens.push(token)), { shared, signal: stop.signal });
  }
  expect([...new Set(tokens)].sort((a, b) => a - b)).toEqual(tokens);
  expect(tokens).toHaveLength(4);
});

it('a misspelt option is refused, and a field of the application is not', async () => {
  const store = memoryEventStore();
  const refusal = (field: string, meant: string): string => `the field "${field}" would be ignored: name it "${meant}"`;
  const events = count.decide();
  await expect(store.append('ann', events, { expectedversion: 0 } as never)).rejects.toThrow(refusal('expectedversion', 'expectedVersion'));
  await expect(store.append('ann', events, { expectedRevision: 0 } as never)).rejects.toThrow(
    refusal('expectedRevision', 'expectedVersion'),
  );
  await expect(store.handle(count, 0, 'ann', { idempotencyKey: 'a' } as never)).rejects.toThrow(refusal('idempotencyKey', 'id'));
  await expect(store.follow({}, { curser: '' } as never).next()).rejects.toThrow(refusal('curser', 'cursor'));
  await expect(store.subscribe('a', () => {}, { filter: {}, share: true } as never)).rejects.toThrow(refusal('share', 'shared'));
  expect(() => memoryEventStore({ mustExists: true } as never)).toThrow(refusal('mustExists', 'mustExist'));
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  expect(await store.append('ann', events, { user: 'ann', ip: '::1' } as never)).toMatchObject([{ version: 1 }]);
  expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringContaining('append ignores "user", "ip"')]);
  warn.mockRestore();
});

it('a version, id, cursor or time in place of the options is refused', async () => {
  const store = memoryEventStore();
  await store.append('ann', count.decide());
  await expect(store.append('ann', count.decide(), 0 as never)).rejects.toThrow(
    'got 0 in place of an object: pass an object with expectedVersion',
  );
  await expect(store.handle(count, 0, 'ann', 'key' as never)).rejects.toThrow(
    'got a string in place of an object: pass an object with reads, id',
  );
  await expect(store.follow({}, 1 as never).next()).rejects.toThrow('got 1 in place of an object: pass an object with after');
  await expect(store.read({}, new Date(0) as never).next()).rejects.toThrow('the span got an instance of Date in place of an object');
});

it('a signal, client or id that would be ignored in place of the options is refused', async () => {
  const store = memoryEventStore();
  const client = { query: () => {}, password: 'secret' };
  await expect(store.append('ann', count.decide(), client as never)).rejects.toThrow(
    /^append got the transaction itself in place of an object: pass it as \{ transaction \}$/,
  );
  await expect(store.subscribe('a', () => {}, AbortSignal.abort() as never)).rejects.toThrow('pass it as { signal }');
  await expect(store.subscribe('a', () => {}, { signal: new AbortController() as never })).rejects.toThrow('signal is not an AbortSignal');
  await expect(new Branch(store, 'north').handle(count, 0, 'key' as never)).rejects.toThrow(
    'got a string in place of an object: pass an object with id',
  );
  expect(await store.head()).toBe(0);
});

it('a command is not decided on the promise of an asynchronous evolve', async () => {
  const store = memoryEventStore();
  const branch = new Branch(store, 'north');
  await branch.append(count.decide());
  const decider = { ...count, evolve: (async () => 1) as never };
  await expect(store.handle(decider, 0, 'north')).rejects.toThrow('the state is a promise');
  await expect(branch.handle(decider, 0)).rejects.toThrow('the state is a promise');
});

it('a projection does not take the letters of one id for its ids', async () => {
  const store = memoryEventStore();
  await store.append('ann', count.decide());
  const projection = store.projection({ name: 'sums', ids: ({ stream }) => stream as never, evolve: () => 1 });
  await expect(projection.catchUp()).rejects.toThrow('ids of the projection sums returned "ann": return a list');
});
