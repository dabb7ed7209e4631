/** What `merge` reports, and what it accepts from a replica's own storage. */
import { expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import {
  AddWinsSet,
  Cart,
  checkLaws,
  type Delta,
  lastWriter,
  latticeOf,
  MapCounter,
  MessageLog,
  Register,
  RegisterMap,
  ReplicatedMap,
  ReplicatedRecord,
} from './index.ts';

const HOUR = 3_600_000;
const NOW = 1_000_000_000;
const clockAt = (ms: number): HybridClock => new HybridClock({ now: () => ms });

it('merge reports a removal that arrives before its element, as a change and as a state, and only once', () => {
  const phone = new AddWinsSet<string>('phone');
  const added = phone.add('milk');
  for (const removal of [phone.delete('milk'), phone.state()]) {
    const server = new AddWinsSet<string>('server');
    expect([server.merge(removal), server.merge(removal), server.merge(added)]).toEqual([true, false, false]);
  }
});

it('merge reports an early removal in carts, registers and nested maps', () => {
  const cart = (name: string) => new Cart(name, { deletion: 'loses' });
  const registers = (name: string) => new RegisterMap<number>(name, { resolve: lastWriter });
  const counters = (name: string) => new ReplicatedMap(name, (place) => new MapCounter(place));
  const [a, b, c] = [cart('a'), registers('a'), counters('a')];
  a.add('x');
  b.set('x', 1);
  c.at('x').add();
  expect([cart('b').merge(a.remove('x')), registers('b').merge(b.delete('x')), counters('b').merge(c.delete('x'))]).toEqual([
    true,
    true,
    true,
  ]);
});

it('the state of a replica that has only read is nothing new', () => {
  const set = new AddWinsSet<string>('server');
  set.add('x');
  const reader = new AddWinsSet<string>('reader');
  reader.merge(set.state());
  expect(set.merge(reader.state())).toBe(false);
});

it('checkLaws finds a type whose merge reports only changes of its value', () => {
  class Silent extends AddWinsSet<number> {
    override merge(change: Delta<true>): boolean {
      const before = [...this.value].sort().join();
      return super.merge(change) && [...this.value].sort().join() !== before;
    }
  }
  const toggle = (set: Silent): Delta<true> => (set.has(1) ? set.delete(1) : set.add(1));
  expect(() => checkLaws((name) => new Silent(name), [toggle])).toThrow(expect.objectContaining({ invariant: 'forwarding' }));
});

it('latticeOf keeps a removal when it joins two states with equal values', () => {
  const lattice = latticeOf(
    (name) => new AddWinsSet<string>(name),
    (set, op: string) => void (op === 'add' ? set.add('milk') : set.delete('milk')),
  );
  const empty = lattice.change('delete', null, 2);
  const added = lattice.change('add', null, 1_000);
  const removed = lattice.change('delete', added, 1_000);
  expect(lattice.read(lattice.join(lattice.join(empty, removed), added))).toEqual([]);
});

it('a replica that saved a change but not the one before does not use a change number twice', () => {
  const [before, after, other] = [new AddWinsSet<string>('a'), new AddWinsSet<string>('a'), new AddWinsSet<string>('b')];
  before.add('never published');
  const published = before.add('x');
  other.merge(published);
  after.merge(published, { saved: true });
  for (const element of ['y', 'z']) expect(other.merge(after.add(element))).toBe(true);
  expect(other.value).toEqual(new Set(['x', 'y', 'z']));
  expect(after.merge(other.state())).toBe(false);
});

it('a message log loads its own data after the clock was set back, and new messages come last', () => {
  const before = new MessageLog<string>('a', clockAt(NOW + HOUR));
  before.add('old');
  const after = new MessageLog<string>('a', clockAt(NOW));
  expect(() => after.merge(before.state())).toThrow('ahead of this clock');
  expect(after.merge(before.state(), { saved: true })).toBe(true);
  after.add('new');
  expect(after.value.map(({ value }) => value)).toEqual(['old', 'new']);
  // Another replica sends the old message back with its state.
  expect(after.merge(before.state())).toBe(false);
});

it('a nested register loads its own data after the clock was set back, and a new write supersedes the saved one', () => {
  const notes = (name: string, clock: HybridClock) =>
    new ReplicatedMap(
      name,
      (place) =>
        new ReplicatedRecord(place, {
          title: (at) => new Register<string>(at, { resolve: lastWriter, clock }),
          untimed: (at) => new Register<string>(at, { resolve: lastWriter }),
        }),
    );
  const before = notes('a', clockAt(NOW + HOUR));
  before.at(1).fields.title.set('old');
  before.at(2).fields.title.set('older');
  const after = notes('a', clockAt(NOW));
  expect(() => after.merge(before.state())).toThrow('ahead of this clock');
  after.merge(before.state(), { saved: true });
  after.at(2).fields.title.set('new');
  expect([1, 2].map((key) => after.at(key).value.title)).toEqual(['old', 'new']);
  // It may be this clock that is wrong, so times up to the saved ones are still accepted.
  const other = notes('b', clockAt(NOW + HOUR - 1));
  expect(after.merge(other.at(3).fields.title.set('other'))).toBe(true);
});

it('a clock that is ahead of its wall clock gives more than 65,536 increasing timestamps', () => {
  const clock = clockAt(NOW);
  clock.observe({ ms: NOW + HOUR, count: 65_534 }, { saved: true });
  expect([clock.tick(), clock.tick()]).toEqual([
    { ms: NOW + HOUR, count: 65_535 },
    { ms: NOW + HOUR + 1, count: 0 },
  ]);
});

it('a refused change does not advance the clock', () => {
  const writer = new RegisterMap<number>('a', { resolve: lastWriter, clock: clockAt(NOW + 1_000) });
  writer.set('near', 1);
  const far = new RegisterMap<number>('b', { resolve: lastWriter, clock: clockAt(NOW + HOUR) });
  writer.merge(far.set('far', 1), { saved: true });
  const clock = clockAt(NOW);
  expect(() => new RegisterMap<number>('c', { resolve: lastWriter, clock }).merge(writer.state())).toThrow('ahead of this clock');
  expect(clock.tick()).toEqual({ ms: NOW, count: 0 });
});
