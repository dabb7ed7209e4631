/** Every writer of every type: an argument is read back equal by all replicas, or is refused and changes nothing. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import { LightconeError, type Value } from '../../base/core/index.ts';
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
  type Key,
  lastWriter,
  MapCounter,
  MessageLog,
  type Place,
  Register,
  RegisterMap,
  RemoveWinsSet,
  ReplicatedMap,
  ReplicatedRecord,
} from './index.ts';

interface Data {
  readonly value: unknown;
  merge(change: never): boolean;
  state(): Change;
}

/** One argument of one method. The arguments have the type `never` because a program in JavaScript can pass anything. */
interface Writer {
  readonly name: string;
  create(replica: string): Data;
  write(data: Data, argument: never): Change;
  /** The argument, as the data shows it. */
  read(data: Data): unknown;
}

const writer = <T extends Data>(
  name: string,
  create: (replica: string) => T,
  write: (data: T, argument: never) => Change,
  read: (data: T) => unknown,
): Writer => ({ name, create, write, read });

const clock = () => new HybridClock({ now: () => 1000 });
const registers = (at: string | Place) => new RegisterMap<Value>(at, { resolve: lastWriter, clock: clock() });
const register = (at: string | Place) => new Register<Value>(at, { resolve: lastWriter });
const cart = (at: string | Place) => new Cart(at, { deletion: 'wins' });
const set = (at: string | Place) => new AddWinsSet<Key>(at);
const log = (name: string) => new MessageLog<Value>(name, clock());
const mapOf =
  <T extends Data>(field: (at: Place) => T) =>
  (at: string | Place) =>
    new ReplicatedMap<Key, T>(at, field);
const firstKey = ({ value }: { readonly value: { keys(): Iterable<unknown> } }): unknown => [...value.keys()][0];
const sets = mapOf(set);
const counters = mapOf((at) => new MapCounter(at));

/** The writers of the types that also work in a map: each alone, and in a record in a map. */
function nestable<T extends Data>(
  name: string,
  create: (at: string | Place) => T,
  write: (data: T, argument: never) => Change,
  read: (data: T) => unknown,
): Writer[] {
  const nested = mapOf((at) => new ReplicatedRecord(at, { field: create }));
  return [
    writer(name, create, write, read),
    writer(
      `nested ${name}`,
      nested,
      (map, x) => write(map.at(1).fields.field, x),
      (map) => read(map.at(1).fields.field),
    ),
  ];
}

/** A removal shows in the keys of its change only. */
const removal = <T extends Data>(name: string, create: (replica: string) => T, remove: (data: T, key: never) => Change): Writer =>
  writer(name, create, remove, (data) => [...(data.state() as Delta<Value>).entries.keys()][0]);

const valueWriters: readonly Writer[] = [
  ...nestable(
    'RegisterMap.set: value',
    registers,
    (map, x) => map.set('k', x),
    (map) => map.get('k'),
  ),
  ...nestable(
    'Register.set',
    register,
    (one, x) => one.set(x),
    (one) => one.value,
  ),
  writer(
    'MessageLog.add',
    log,
    (messages, x) => messages.add(x),
    (messages) => messages.value[0]?.value,
  ),
];

const writers: readonly Writer[] = [
  ...valueWriters,
  ...nestable('RegisterMap.set: key', registers, (map, x) => map.set(x, 1), firstKey),
  ...nestable('AddWinsSet.add', set, (data, x) => data.add(x), firstKey),
  ...nestable(
    'RemoveWinsSet.add',
    (at: string | Place) => new RemoveWinsSet<Key>(at),
    (data, x) => data.add(x),
    firstKey,
  ),
  ...nestable(
    'Flag.set',
    (at) => new Flag(at, { wins: 'off' }),
    (flag, x) => flag.set(x),
    (flag) => flag.value,
  ),
  ...nestable(
    'Highest.raise: key',
    (at: string | Place) => new Highest<Key>(at),
    (data, x) => data.raise(x, 1),
    firstKey,
  ),
  ...nestable(
    'Highest.raise: number',
    (at: string | Place) => new Highest<Key>(at),
    (data, x) => data.raise('k', x),
    (data) => data.get('k'),
  ),
  ...nestable('Cart.add: item', cart, (data, x) => data.add(x), firstKey),
  ...nestable(
    'Cart.add: quantity',
    cart,
    (data, x) => data.add('k', x ?? null),
    (data) => data.quantity('k'),
  ),
  ...nestable('ReplicatedMap.at', sets, (map, x) => map.at(x).add(1), firstKey),
  writer(
    'Counter.add',
    (name) => new Counter(name),
    (counter, x) => counter.add(x ?? null),
    (counter) => counter.value,
  ),
  writer(
    'MapCounter.add',
    counters,
    (map, x) => map.at('k').add(x ?? null),
    (map) => map.at('k').value,
  ),
  removal(
    'RemoveWinsSet.delete',
    (name) => new RemoveWinsSet<Key>(name),
    (data, x) => data.delete(x),
  ),
  removal('Cart.remove', cart, (data, x) => data.remove(x)),
];

const nest = (depth: number): Value => (depth === 0 ? 1 : [nest(depth - 1)]);
const cycle: unknown[] = [];
cycle.push(cycle);
const text = fc.string({ unit: fc.constantFrom('a', 'é', '"', '\ufeff', '\0', '😀', '\ud83d', '\ude00'), maxLength: 3 });
const anything = fc.oneof(
  fc.anything({
    key: fc.oneof(text, fc.constant('__proto__')),
    values: [text, fc.double(), fc.maxSafeInteger(), fc.boolean(), fc.constantFrom(null, undefined), fc.uint8Array()],
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withTypedArray: true,
    withSparseArray: true,
    withBoxedValues: true,
    withNullPrototype: true,
    maxDepth: 2,
  }),
  fc.oneof(text, fc.double(), fc.integer(), fc.boolean()),
  fc.constantFrom<unknown>(Number.NaN, -0, 2 ** 53, 1.5, Number.POSITIVE_INFINITY, Symbol('s'), () => 1, cycle, nest(64), nest(65), null),
);

/** What counts as equal: -0 is 0, objects have the ordinary prototype, and their undefined fields are left out. */
function normalised(value: unknown): unknown {
  if (value === 0) return 0;
  if (Array.isArray(value)) return Array.from(value, normalised);
  if (typeof value !== 'object' || value === null || ![null, Object.prototype].includes(Object.getPrototypeOf(value))) return value;
  return Object.fromEntries(Object.entries(value).flatMap(([key, field]) => (field === undefined ? [] : [[key, normalised(field)]])));
}

/** Overwrites every list, object and map that can be reached. */
function scramble(value: unknown): void {
  if (value instanceof Uint8Array) value.fill(77);
  else if (value instanceof Map) {
    for (const inner of value.values()) scramble(inner);
    value.clear();
  } else if (typeof value === 'object' && value !== null) {
    for (const inner of Object.values(value)) scramble(inner);
    for (const key of [...Object.keys(value), 'extra']) Reflect.set(value, key, 77);
  }
}

const sent = (change: Change): never => changeFrom(changeBytes(change)) as never;

it.each(writers)('$name: any value is read back equal, or is refused with nothing changed', ({ create, write, read }) => {
  const outcomes = { accepted: 0, refused: 0 };
  const property = fc.property(anything, (argument) => {
    const data = create('a');
    const before = changeBytes(data.state());
    let change: Change;
    try {
      change = write(data, argument as never);
    } catch (error) {
      outcomes.refused++;
      expect(error).toBeInstanceOf(LightconeError);
      const { code, message } = error as LightconeError;
      expect(`${code}: ${message}`).toMatch(/^LC_VALUE: (value|key)\b|^LC_USAGE: .*(whole numbers|be compared|be a key)/);
      return void expect(changeBytes(data.state())).toEqual(before);
    }
    outcomes.accepted++;
    const [peer, restarted] = [create('b'), create('a')];
    peer.merge(sent(change));
    restarted.merge(sent(data.state()));
    for (const replica of [data, peer, restarted]) expect(read(replica)).toEqual(normalised(argument));
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
  expect(Math.min(outcomes.accepted, outcomes.refused)).toBeGreaterThan(5);
});

it('any replica name is read back equal, or is refused', () => {
  const property = fc.property(fc.oneof(text, fc.constantFrom(1, null, undefined)), (name) => {
    const [counter, elements] = [() => new Counter(name as string), () => set(name as string)];
    if (typeof name !== 'string' || /\p{Surrogate}/u.test(name)) {
      for (const create of [counter, elements, () => log(name as string), () => counters(name as string)])
        expect(create).toThrow(LightconeError);
      return;
    }
    expect(sent(counter().add())).toMatchObject({ steps: [{ replica: name }] });
    expect(sent(elements().add(1))).toMatchObject({ seen: { names: [name] } });
  });
  fc.assert(property, { seed: 1 });
});

it('a removal of a key that no replica can have is refused, or removes nothing', () => {
  const map = sets('a');
  map.at(null).add(null);
  for (const key of [undefined, Number.NaN, {}, 1n] as never[]) {
    for (const remove of [() => set('a').delete(key), () => registers('a').delete(key), () => map.at(null).delete(key)])
      expect(remove).toThrow(LightconeError);
    expect([map.has(key), map.at(key).has(null), map.at(null).has(key)]).toEqual([false, false, false]);
    map.delete(key);
  }
  expect(map.value).toEqual(new Map([[null, new Set([null])]]));
});

it.each(valueWriters)('$name: the error names the path of the field', ({ create, write }) => {
  expect(() => write(create('a'), { rows: [{ price: Number.NaN }] } as never)).toThrow('value.rows[0].price is NaN');
});

it.each(valueWriters)('$name: mutating the argument, a change, a state or a value changes no replica', ({ create, write, read }) => {
  const form = () => ({ rows: [{ n: 1 }], bytes: Uint8Array.of(1) });
  const [a, b, c, argument] = [create('a'), create('b'), create('c'), form()];
  const change = write(a, argument as never);
  scramble(argument);
  b.merge(change as never);
  const state = b.state();
  c.merge(state as never);
  for (const held of [change, state, a.value, b.value, read(c)]) scramble(held);
  for (const replica of [a, b, c]) expect(read(replica)).toEqual(form());
});

it('mutating the state of a counter does not change the counter', () => {
  const counter = new Counter('a');
  counter.merge(new Counter('b').add(2));
  scramble(counter.state());
  expect(counter.state().steps).toEqual([{ replica: 'b', up: 2, down: 0 }]);
});

it('a change that was built by hand with an invalid part is refused as a whole', () => {
  const [source, target, counter] = [registers('a'), registers('b'), new Counter('b')];
  source.set('good', 1);
  source.set('bad', 1);
  const state = source.state();
  const entries = new Map(state.entries).set('bad', [{ dot: 2, payload: [0, 0, new Date(0) as never] }]);
  expect(() => target.merge({ ...state, entries })).toThrow(LightconeError);
  expect(() => target.merge({ ...state, seen: { ...state.seen, upTo: [1] } })).toThrow("missing from its change's context");
  expect(target.state()).toEqual(registers('b').state());
  const steps = [1, Number.NaN].map((up) => ({ replica: `r${up}`, up, down: 0 }));
  expect(() => counter.merge({ type: 'counter', steps })).toThrow('cannot have counted NaN up');
  expect(counter.value).toBe(0);
});

describe.each<{ name: string; create(name: string): Data; add(data: never, by: number): Change; read(data: never): number }>([
  { name: 'Counter', create: (name) => new Counter(name), add: (data: Counter, by) => data.add(by), read: (data: Counter) => data.value },
  { name: 'Cart', create: cart, add: (data: Cart, by) => data.add('k', by), read: (data: Cart) => data.quantity('k') },
  {
    name: 'MapCounter',
    create: counters,
    add: (data: ReturnType<typeof counters>, by) => data.at('k').add(by),
    read: (data: ReturnType<typeof counters>) => data.at('k').value,
  },
])('$name near 2^53', ({ create, add, read }) => {
  const changes = [Number.MAX_SAFE_INTEGER, 1, 1, 1].map((by, i) => add(create(`r${i}`) as never, by));

  it('refuses a step that would make the total inexact', () => {
    const data = create('a');
    data.merge(changes[0] as never);
    expect(() => add(data as never, 2)).toThrow('2^53');
    expect(read(data as never)).toBe(Number.MAX_SAFE_INTEGER);
  });

  it('has the same total for concurrent steps in any order of arrival', () => {
    for (const order of [changes, changes.toReversed()]) {
      const data = create('a');
      for (const change of order) data.merge(change as never);
      expect(read(data as never)).toBe(2 ** 53 + 2);
    }
  });
});

it('a register without a clock shows the newer of two values of one replica, in any order of arrival', () => {
  const source = register('a');
  const [first, , third] = [source.set(1), source.set(2), source.set(3)];
  for (const order of [
    [first, third],
    [third, first],
  ]) {
    const target = register('b');
    for (const change of order) target.merge(change);
    expect(target.value).toBe(3);
  }
});
