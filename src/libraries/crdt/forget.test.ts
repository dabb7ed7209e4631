import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Random } from '../../base/core/index.ts';
import { AddWinsSet, Cart, changeBytes, RemoveWinsSet, ReplicatedMap } from './index.ts';

const names = ['a', 'b', 'c'];
const items = ['x', 'y', 'z'];

it.each([
  { type: 'a set that removals win in', create: (name: string) => new RemoveWinsSet<string>(name) },
  {
    type: 'a set in a map',
    create: (name: string) => new ReplicatedMap<string, RemoveWinsSet<string>>(name, (at) => new RemoveWinsSet(at)).at('set'),
  },
])('$type comes to the same, whether it forgets removals or not', ({ create }) => {
  let dropped = 0;
  for (let seed = 1; seed <= byLevel({ test: 60, all: 200 }); seed++) {
    const random = new Random(seed);
    // The same history twice: only the first one forgets.
    const [tidy, full] = [names.map(create), names.map(create)];
    const sent: { readonly to: number; readonly changes: readonly unknown[] }[] = [];
    const tell = (from: number, ...changes: readonly unknown[]): void => {
      for (const to of [0, 1, 2]) if (to !== from) sent.push({ to, changes });
    };
    const deliver = (some: readonly (typeof sent)[number][]): void => {
      for (const { to, changes } of some)
        [tidy, full].forEach((sets, i) => {
          if (changes[i] !== undefined) sets[to]?.merge(changes[i] as never);
        });
    };
    for (let step = 0; step < 80; step++) {
      const [who, item, action] = [random.below(3), random.pick(items), random.below(5)];
      if (action < 2) tell(who, ...[tidy, full].map((sets) => (action === 0 ? sets[who]?.add(item) : sets[who]?.delete(item))));
      else if (action === 2) {
        const change = tidy[who]?.forget(tidy.map(({ vector }) => vector));
        dropped += change?.entries.size ?? 0;
        tell(who, change);
      } else if (sent.length > 0) deliver(sent.splice(random.below(sent.length), random.between(1, 6)));
    }
    deliver(random.shuffle(sent));
    const shown = [...tidy, ...full].map(({ value }) => [...value].sort());
    expect([seed, ...shown]).toEqual([seed, ...shown.map(() => shown.at(-1))]);
  }
  expect(dropped).toBeGreaterThan(100);
});

it('a removal that all know is kept while an addition may be under way that it has to win over', () => {
  const [a, b] = [new RemoveWinsSet<string>('a'), new RemoveWinsSet<string>('b')];
  const removed = a.delete('x');
  const added = b.add('x');
  b.merge(removed);
  expect(a.forget([a.vector, b.vector]).entries.size).toBe(0);
  a.merge(added);
  expect([a.has('x'), b.has('x')]).toEqual([false, false]);
  b.merge(a.forget([a.vector, b.vector]));
  expect([a.state().entries.size, b.state().entries.size]).toEqual([0, 0]);
});

it('after thousands of removals the state is as small as at first, and a change is always as small', () => {
  const [phone, laptop] = [new Cart('phone', { deletion: 'wins' }), new Cart('laptop', { deletion: 'wins' })];
  const size = (): number => changeBytes(phone.state()).length;
  const lengths = new Set<number>();
  for (let i = 0; i < 3000; i++) {
    const item = `item ${1000 + i}`;
    for (const change of [phone.add(item), phone.remove(item)]) laptop.merge(change);
    lengths.add(changeBytes(phone.remove(item)).length);
  }
  const full = size();
  laptop.merge(phone.state());
  expect(phone.forget([laptop.vector]).entries.size).toBe(3000);
  expect([full > 30_000, size() < 60]).toEqual([true, true]);
  // Only the number of the change gets longer, by a byte or two.
  expect(Math.max(...lengths) - Math.min(...lengths)).toBeLessThanOrEqual(4);
  // A set in which additions win remembers nothing of what was removed.
  const set = new AddWinsSet<number>('a');
  for (let i = 0; i < 3000; i++) {
    set.add(i);
    set.delete(i);
  }
  expect(changeBytes(set.state()).length).toBeLessThan(40);
});
