import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { HybridClock } from '../../base/clocks/index.ts';
import { LightconeError, Random, type Value } from '../../base/core/index.ts';
import {
  AddWinsSet,
  Cart,
  type Change,
  Counter,
  changeBytes,
  changeFrom,
  type Delta,
  Flag,
  Highest,
  keepAll,
  lastWriter,
  MapCounter,
  MessageLog,
  Register,
  RegisterMap,
  RemoveWinsSet,
  ReplicatedMap,
  ReplicatedRecord,
} from './index.ts';

interface Data {
  readonly value: unknown;
  merge(change: unknown): boolean;
  state(): Change;
}

const clock = (now = 1_000_000) => new HybridClock({ now: () => now });
/** Every type, with some changes. */
const types: readonly {
  readonly name: string;
  create(replica: string, now?: number): Data;
  change(data: never, random: Random): Change;
}[] = [
  { name: 'counter', create: (name) => new Counter(name) as Data, change: (data: Counter, random) => data.add(random.between(-3, 3)) },
  { name: 'up-counter', create: (name) => new Counter(name, { only: 'up' }) as Data, change: (data: Counter) => data.add(2) },
  {
    name: 'add-wins-set',
    create: (name) => new AddWinsSet(name) as Data,
    change: (data: AddWinsSet<number>, random) => (random.below(2) === 0 ? data.add(1) : data.delete(1)),
  },
  {
    name: 'remove-wins-set',
    create: (name) => new RemoveWinsSet(name) as Data,
    change: (data: RemoveWinsSet<number>, random) => (random.below(2) === 0 ? data.add(1) : data.delete(1)),
  },
  {
    name: 'flag',
    create: (name) => new Flag(name, { wins: 'on' }) as Data,
    change: (data: Flag, random) => data.set(random.below(2) === 0),
  },
  {
    name: 'highest',
    create: (name) => new Highest(name) as Data,
    change: (data: Highest<string>, random) => data.raise('x', random.below(9)),
  },
  {
    name: 'cart',
    create: (name) => new Cart(name, { deletion: 'wins' }) as Data,
    change: (data: Cart, random) => (random.below(2) === 0 ? data.add('x') : data.remove('x')),
  },
  {
    name: 'registers',
    create: (name, now) => new RegisterMap(name, { resolve: lastWriter, clock: clock(now) }) as Data,
    change: (data: RegisterMap<number>, random) => data.set('x', random.below(9)),
  },
  {
    name: 'messages',
    create: (name, now) => new MessageLog(name, clock(now)) as Data,
    change: (data: MessageLog<number>, random) => data.add(random.below(9)),
  },
  {
    name: 'map',
    create: (name, now) => new ReplicatedMap(name, (at) => new RegisterMap(at, { resolve: keepAll, clock: clock(now) })) as Data,
    change: (data: ReplicatedMap<string, RegisterMap<number, unknown>>, random) =>
      random.below(3) > 0 ? data.at('x').set(1, random.below(9)) : data.delete('x'),
  },
  {
    name: 'record',
    create: (name, now) =>
      new ReplicatedRecord(name, {
        likes: (at) => new MapCounter(at),
        title: (at) => new Register(at, { resolve: lastWriter, clock: clock(now) }),
      }) as Data,
    change: (data: { readonly fields: { readonly likes: MapCounter } }) => data.fields.likes.add(2),
  },
];

/** It refuses the change with a code and stays as it was, or goes on with it. Returns whether it refused. */
function survives(data: Data, make: () => unknown, seed: string): boolean {
  const before = changeBytes(data.state());
  try {
    data.merge(make());
  } catch (error) {
    expect(error instanceof LightconeError ? 'refused' : error, seed).toBe('refused');
    expect(changeBytes(data.state()), seed).toEqual(before);
    return true;
  }
  expect(() => [data.value, data.merge(data.state())], seed).not.toThrow();
  return false;
}

/** What a program could write that is no replica: other numbers, names, payloads and keys in the right form. */
function forged(change: Change, random: Random): Change {
  const number = (): number => random.pick([0, 1, 2, 5, 2 ** 31, 2 ** 40 - 1, 2 ** 40, 2 ** 52]);
  if ('update' in change) return change;
  if ('steps' in change) return { ...change, steps: change.steps.map((steps) => ({ ...steps, [random.pick(['up', 'down'])]: number() })) };
  const { seen, entries } = change as Delta<Value>;
  const payload = (old: Value): Value =>
    random.pick<Value>([old, null, true, -1, 1.5, 'x', [1, 2], [2 ** 50, 0, 1], [0, 0, 'x', ['?']], { a: 1 }]);
  const key = (old: string | number | boolean | null): string | number | boolean | null =>
    random.pick([old, old, 'x', '["x","map"]', '[1]', 7, null]);
  const list = [...entries].map(
    ([old, some]) => [key(old), random.below(4) === 0 ? [] : some.map((entry) => ({ ...entry, payload: payload(entry.payload) }))] as const,
  );
  const upTo = random.below(2) === 0 ? seen.upTo : seen.names.map(number);
  const names = random.below(3) === 0 ? seen.names.map((name) => `${name}'`) : seen.names;
  return {
    ...change,
    seen: { names, upTo, cloud: random.below(3) === 0 ? [] : seen.cloud },
    entries: new Map(list),
    whole: random.below(4) === 0,
  } as Change;
}

it.each(types)('$name: cut, altered, made up and foreign changes are refused with a code, or do no harm', ({ create, change }) => {
  let refused = 0;
  for (let seed = 1; seed <= byLevel({ test: 100, all: 300 }); seed++) {
    const random = new Random(seed);
    const [writer, data] = [create('a'), create('b')];
    const changes = Array.from({ length: 4 }, () => change(writer as never, random));
    data.merge(changes[0]);
    change(data as never, random);
    const target = random.pick([...changes, writer.state()]);
    const bytes = changeBytes(target);
    const bad = bytes.slice(0, random.below(3) === 0 ? random.below(bytes.length) : bytes.length);
    for (let flips = random.below(3); flips >= 0 && bad.length > 0; flips--) bad[random.below(bad.length)] = random.below(256);
    const made = changeBytes(forged(target, random));
    const other = random.pick(types);
    const foreign = other.change(other.create('c') as never, random);
    for (const [i, make] of [() => changeFrom(bad), () => changeFrom(made), () => changeFrom(changeBytes(foreign))].entries())
      if (survives(data, make, `seed ${seed}, ${i}`)) refused++;
  }
  expect(refused).toBeGreaterThan(byLevel({ test: 100, all: 300 }));
});

it.each(types.filter(({ name }) => ['registers', 'messages', 'map'].includes(name)))(
  '$name from a clock that is a year ahead: refused, and later changes are not',
  ({ create, change }) => {
    const random = new Random(1);
    const [ahead, right, data] = [create('ahead', 1_000_000 + 365 * 86_400_000), create('right'), create('here')];
    const first = change(right as never, random);
    expect(() => data.merge(change(ahead as never, random))).toThrow('a timestamp is 31536000000 ms ahead of this clock');
    expect(data.state()).toEqual(create('here').state());
    expect(data.merge(first)).toBe(true);
  },
);

it('100 MB are refused before they are read', () => {
  const bytes = new Uint8Array(100_000_000);
  bytes.set(changeBytes(new Counter('a').add()));
  expect(() => changeFrom(bytes)).toThrow('a change of 100000000 bytes is longer than 67108864, the limit');
});
