import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Branch } from './branch.ts';
import type { Decider } from './decider.ts';
import type { Event } from './event.ts';
import type { MergeRules } from './merged.ts';
import { memoryEventStore } from './open.ts';

type Stock = Event<'Sold' | 'Refunded', { readonly item: string; readonly by: string }>;

const sold = (item: string, by: string): Stock => ({ type: 'Sold', data: { item, by }, tags: [item] });

/** Who has what. Of two who bought the same thing apart, the second gets the money back. */
const shop: Decider<{ readonly item: string; readonly by: string }, { [item: string]: string }, Stock> &
  MergeRules<{ [item: string]: string }, Stock> = {
  initial: () => ({}),
  evolve(owners, { type, data }) {
    owners[type === 'Sold' ? data.item : `refund of ${data.by}`] = data.by;
    return owners;
  },
  decide({ item, by }, owners) {
    if (owners[item] !== undefined) throw new Error(`${item} is sold`);
    return [sold(item, by)];
  },
  resolve: (event, _missed, owners) => (owners[event.data.item] === undefined ? [event] : [{ ...event, type: 'Refunded' }]),
};

const NAMES = ['north', 'south', 'west'];

function branches(): { readonly all: readonly Branch<Stock>[]; wall: number } {
  const world = { wall: 1000, all: [] as readonly Branch<Stock>[] };
  // The clock of each branch is wrong in its own way.
  world.all = NAMES.map((name, i) => {
    const now = (): number => world.wall + i * 500;
    return new Branch(memoryEventStore<Stock>({ now }), name, { now });
  });
  return world;
}

const index = fc.nat(NAMES.length - 1);
const step = fc.oneof(
  fc.record({ sell: fc.constantFrom('boat', 'car', 'bike'), at: index, later: fc.nat(3) }),
  fc.record({ merge: index, at: index }),
);
const merges = fc.shuffledSubarray(
  [0, 1, 2].flatMap((to) => [0, 1, 2].filter((from) => from !== to).map((from) => [to, from] as const)),
  { minLength: 6 },
);

it('any order of merging gives the same log and state, and keeps every event', () =>
  fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 25 }), merges, async (steps, order) => {
      const world = branches();
      const written = new Set<string>();
      let customer = 0;
      for (const taken of steps) {
        const branch = world.all[taken.at] as Branch<Stock>;
        if ('merge' in taken) {
          await branch.merge(world.all[taken.merge] as Branch<Stock>);
          continue;
        }
        world.wall += taken.later;
        const by = `c${customer++}`;
        await branch.handle(shop, { item: taken.sell, by }).then(
          () => written.add(by),
          () => undefined,
        );
      }
      // After two rounds everybody has heard of everything.
      for (const [to, from] of [...order, ...order]) await (world.all[to] as Branch<Stock>).merge(world.all[from] as Branch<Stock>);
      const [first, ...others] = await Promise.all(
        world.all.map(async (branch) => ({ log: await branch.log(), merged: await branch.state(shop) })),
      );
      for (const other of others) expect(other).toEqual(first);
      expect(new Set(first?.log.map(({ data }) => data.by))).toEqual(written);
      expect(first?.log.length).toBe(written.size);
      // Everybody has what they bought, or their money.
      expect(new Set(Object.values(first?.merged.state ?? {}))).toEqual(written);
    }),
    { seed: 1, numRuns: 60 },
  ));

it('an event conflicts with those that its author did not know, and with no others', async () => {
  const { all } = branches();
  const [north, south] = all as [Branch<Stock>, Branch<Stock>];
  await north.append([sold('boat', 'ann')]);
  await south.merge(north);
  await south.append([sold('boat', 'ben')]);
  await north.append([sold('boat', 'cem'), sold('car', 'dora')]);
  await north.merge(south);
  const missed: string[] = [];
  await north.state({
    ...shop,
    resolve(event, earlier) {
      missed.push(`${event.data.by}: ${earlier.map(({ data }) => data.by)}`);
      return [event];
    },
  });
  expect(missed).toEqual(['ben: cem']);
});

it('what cannot be merged is refused in one sentence', async () => {
  const { all } = branches();
  const [north, south] = all as [Branch<Stock>, Branch<Stock>];
  await north.append([sold('boat', 'ann')]);
  const copy = new Branch(memoryEventStore<Stock>(), 'north');
  await copy.append([sold('boat', 'ben')]);
  const early = new Branch(memoryEventStore<Stock>(), 'south', { now: () => 0 });
  await expect(copy.merge(north)).rejects.toMatchObject({
    code: 'LC_CONFLICT',
    message: 'two stores write as north: their events number 1 differ, so give each store a name of its own',
  });
  await expect(early.merge(copy)).rejects.toMatchObject({ code: 'LC_CLOCK' });
  const plain = memoryEventStore<Stock>();
  await plain.append('s', [sold('boat', 'ann')]);
  await expect(south.merge(new Branch(plain, 's'))).rejects.toMatchObject({
    code: 'LC_EVENT',
    message: 'the event at position 1 was appended without a branch: keep branches in a store of their own',
  });
});

it('branches merge whatever their names, also after the clock was set back', async () => {
  let now = 10_000_000;
  const [odd, other] = ['constructor', '__proto__'].map((name) => new Branch(memoryEventStore(), name, { now: () => now })) as [
    Branch,
    Branch,
  ];
  await odd.append([{ type: 'A', data: 1 }], { id: 'one' });
  await expect(odd.append([{ type: 'A', data: 2 }], { id: 'one' })).rejects.toMatchObject({ code: 'LC_ID_REUSED' });
  await other.append([{ type: 'A', data: 3 }]);
  expect([await other.merge(odd), await odd.merge(other)]).toEqual([1, 1]);
  now = 0;
  expect(await odd.merge(other)).toBe(0);
});

it('branches with different versions of a type merge without changing an event', async () => {
  const toCents = ({ euros }: { euros: number }) => ({ cents: 100 * euros });
  const older = new Branch<Event>(memoryEventStore({ types: { Paid: [] } }), 'older');
  const newer = new Branch<Event>(memoryEventStore({ types: { Paid: [toCents] } }), 'newer');
  await older.append([{ type: 'Paid', data: { euros: 5 } }]);
  expect([await newer.merge(older), await newer.merge(older)]).toEqual([1, 0]);
  expect((await newer.log()).map(({ data }) => data)).toEqual([{ cents: 500 }]);
  await newer.append([{ type: 'Paid', data: { cents: 1 } }]);
  await expect(older.merge(newer)).rejects.toThrow('Paid comes with version 2, and this program knows 1: update the program');
  expect(await older.log()).toHaveLength(1);
});

it('a restored branch knows the ids of the events that it gets back, and a log with a gap is refused', async () => {
  const [lost, other, restored] = ['till', 'other', 'till'].map((name) => new Branch(memoryEventStore(), name)) as [Branch, Branch, Branch];
  for (const data of [1, 2]) await lost.append([{ type: 'A', data }], { id: `sale ${data}` });
  await other.merge(lost);
  await expect(restored.merge({ log: async () => (await other.log()).slice(1) })).rejects.toThrow('the log lacks event 1 of till');
  await restored.merge(other);
  expect(await restored.append([{ type: 'A', data: 2 }], { id: 'sale 2' })).toMatchObject([{ version: 2 }]);
  await expect(restored.append([{ type: 'A', data: 3 }], { id: 'sale 2' })).rejects.toMatchObject({ code: 'LC_ID_REUSED' });
  expect(await restored.log()).toHaveLength(2);
});
