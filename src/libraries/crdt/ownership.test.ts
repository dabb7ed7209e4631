import { describe, expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import { Random } from '../../base/core/index.ts';
import {
  AddWinsSet,
  Cart,
  type Change,
  Counter,
  changeBytes,
  changeFrom,
  Flag,
  Highest,
  lastWriter,
  MapCounter,
  MessageLog,
  Register,
  RegisterMap,
  RemoveWinsSet,
  type Replicated,
  ReplicatedMap,
  ReplicatedRecord,
  Replication,
} from './index.ts';

const REFUSAL = {
  code: 'LC_USAGE',
  message: expect.stringMatching(/^publish got a change that this replica's data .* neither made nor merged/),
};
const decoded = (change: Change): Change => changeFrom(changeBytes(change));

function replicaOf<T extends Replicated<unknown, Change>>(data: T) {
  const records: Uint8Array[] = [];
  const replication = new Replication<Change>(data, { name: 'session', onRecord: (record) => records.push(record) });
  return {
    data,
    /** Whether the change was accepted and recorded. A refusal must leave no trace. */
    publish(change: Change): boolean {
      const [snapshot, count] = [replication.snapshot(), records.length];
      try {
        replication.publish(change);
      } catch (error) {
        expect(error).toMatchObject(REFUSAL);
        expect([replication.snapshot(), records.length]).toEqual([snapshot, count]);
        return false;
      }
      expect(records.length).toBe(count + 1);
      return true;
    },
  };
}

/** `write` makes a different change for each number. */
function typeOf<T extends Replicated<unknown, Change>>(
  create: (name: string) => T,
  write: (data: T, number: number) => Change,
  remove?: (data: T, number: number) => Change,
) {
  return (name: string) => {
    const replica = replicaOf(create(name));
    return {
      data: replica.data as Replicated<unknown, Change>,
      publish: replica.publish,
      write: (number: number) => write(replica.data, number),
      remove: (number: number) => (remove ?? write)(replica.data, number),
    };
  };
}

const registers = { resolve: lastWriter<number> };
const types = {
  Counter: typeOf(
    (name) => new Counter(name),
    (data, n) => data.add(n),
    (data, n) => data.add(-n),
  ),
  AddWinsSet: typeOf(
    (name) => new AddWinsSet<number>(name),
    (data, n) => data.add(n),
    (data, n) => data.delete(n),
  ),
  RemoveWinsSet: typeOf(
    (name) => new RemoveWinsSet<number>(name),
    (data, n) => data.add(n),
    (data, n) => data.delete(n),
  ),
  Flag: typeOf(
    (name) => new Flag(name, { wins: 'on' }),
    (data, n) => data.set(n % 2 === 0),
  ),
  Highest: typeOf(
    (name) => new Highest<string>(name),
    (data, n) => data.raise('score', n),
  ),
  Cart: typeOf(
    (name) => new Cart(name, { deletion: 'loses' }),
    (data, n) => data.add(`item ${n}`),
    (data, n) => data.remove(`item ${n}`),
  ),
  Register: typeOf(
    (name) => new Register(name, registers),
    (data, n) => data.set(n),
  ),
  RegisterMap: typeOf(
    (name) => new RegisterMap(name, registers),
    (data, n) => data.set(n, n),
    (data, n) => data.delete(n),
  ),
  MessageLog: typeOf(
    (name) => new MessageLog<number>(name, new HybridClock({ now: () => 1000 })),
    (data, n) => data.add(n),
  ),
  ReplicatedMap: typeOf(
    (name) => new ReplicatedMap(name, (place) => new MapCounter(place)),
    (data, n) => data.at(n).add(),
    (data, n) => data.delete(n),
  ),
  ReplicatedRecord: typeOf(
    (name) => new ReplicatedRecord(name, { tags: (place) => new AddWinsSet<number>(place) }),
    (data, n) => data.fields.tags.add(n),
    (data, n) => data.fields.tags.delete(n),
  ),
  'a value of a map': typeOf(
    (name) => new ReplicatedMap(name, (place) => new AddWinsSet<number>(place)).at('tags'),
    (data, n) => data.add(n),
    (data, n) => data.delete(n),
  ),
};

describe.each(Object.entries(types))('%s', (_, open) => {
  it('publish refuses a change or the state of another object until it is merged', () => {
    const [own, other] = [open('a'), open('b')];
    own.write(1);
    const change = other.write(2);
    const foreign = [change, decoded(change), other.data.state()];
    expect(foreign.map(own.publish)).toEqual([false, false, false]);
    own.data.merge(decoded(change));
    expect(foreign.map(own.publish)).toEqual([true, true, true]);
  });

  it('publish refuses a removal that another object made of data that both have', () => {
    const [own, other] = [open('a'), open('b')];
    other.data.merge(own.write(1));
    const removal = other.remove(1);
    const foreign = [removal, decoded(removal), other.data.state()];
    expect(foreign.map(own.publish)).toEqual([false, false, false]);
    own.data.merge(removal);
    expect(foreign.map(own.publish)).toEqual([true, true, true]);
  });

  it('publish refuses the changes of an object with the same replica name, even if their numbers are known', () => {
    const [own, twin] = [open('a'), open('a')];
    for (const number of [10, 12, 14]) own.write(number);
    own.remove(10);
    expect([twin.write(1), twin.remove(1), twin.data.state()].map(own.publish)).toEqual([false, false, false]);
  });

  it('an object that was restored under the same name publishes what it merged, but no later change of the original', () => {
    const [original, restored] = [open('a'), open('a')];
    const earlier = [original.write(1), original.remove(1), original.write(2)];
    restored.data.merge(original.data.state());
    for (const number of [10, 12]) restored.write(number);
    expect([...earlier, original.write(3)].map(restored.publish)).toEqual([true, true, true, false]);
  });

  it('publish accepts changes that are late, repeated, superseded, decoded or joined', () => {
    const [own, joined] = [open('a'), open('a')];
    const changes = [own.write(1), own.write(2), own.remove(1), own.data.state()];
    for (const change of changes.slice(0, 3)) joined.data.merge(change);
    own.remove(2);
    const all = [...changes.toReversed(), ...changes, ...changes.map(decoded), joined.data.state()];
    expect(all.map(own.publish)).toEqual(all.map(() => true));
  });

  it('publish accepts exactly the changes that merge would find nothing new in (seeds 1 to 5)', () => {
    const outcomes = new Set<boolean>();
    for (let seed = 1; seed <= 5; seed++) {
      const random = new Random(seed, 'ownership');
      const replicas = ['a', 'b', 'c'].map(open);
      const changes: Change[] = [];
      for (let step = 0; step < 30; step++) {
        const [writer, reader] = [random.pick(replicas), random.pick(replicas)];
        changes.push(random.pick([writer.write, writer.remove, () => writer.data.state()])(1 + random.below(3)));
        const change = random.pick(changes);
        const isAccepted = reader.publish(random.pick([change, decoded(change)]));
        expect(isAccepted, `seed ${seed}, step ${step}`).toBe(!reader.data.merge(change));
        outcomes.add(isAccepted);
      }
    }
    expect(outcomes.size).toBe(2);
  });
});

it('publish refuses a decoded change that has another value under the number of an own change', () => {
  const [own, twin] = [types.Register('a'), types.Register('a')];
  own.write(1);
  expect(own.publish(decoded(twin.write(2)))).toBe(false);
});

it("publish neither checks nor merges the changes of a user's own type", () => {
  const unexpected = (): never => expect.unreachable();
  const own = replicaOf({ value: 0, merge: unexpected, state: () => new Counter('a').state() });
  expect(own.publish(new Counter('b').add())).toBe(true);
});

it('a change stays a plain object that equals its copy', () => {
  for (const open of Object.values(types)) {
    const change = open('a').write(1);
    expect(change).toStrictEqual(structuredClone(change));
    expect(Reflect.ownKeys(change)).toEqual(Object.keys(change));
  }
});
