/** A replica that wrote while its clock was ahead gets its changes through once the clock is corrected. */
import { describe, expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import type { Value } from '../../base/core/index.ts';
import { type Delta, keepAll, lastWriter, MessageLog, RegisterMap, type Replicated, ReplicatedMap, Replication } from './index.ts';

const NOW = 1_700_000_000_000;
const YEAR = 365 * 86_400_000;

/** A replica with its records and a wall clock that can be set. */
class Device<T extends Replicated<unknown, Delta<Value>>> {
  readonly #create: (name: string, clock: HybridClock) => T;
  readonly #name: string;
  #records: Uint8Array[] = [];
  #starts = 0;
  now: number;
  data!: T;
  replication!: Replication<Delta<Value>>;

  constructor(name: string, now: number, create: (name: string, clock: HybridClock) => T) {
    this.#name = name;
    this.now = now;
    this.#create = create;
    this.restart('records');
  }

  restart(from: 'records' | 'a snapshot'): void {
    if (from === 'a snapshot') this.#records = [this.replication.snapshot()];
    const name = `${this.#name}${++this.#starts}`;
    this.data = this.#create(name, new HybridClock({ now: () => this.now }));
    this.replication = new Replication(this.data, { name, onRecord: (record) => this.#records.push(record) });
    for (const record of this.#records) this.replication.load(record);
  }

  write(change: (data: T) => Delta<Value>): void {
    this.replication.publish(change(this.data));
  }

  exchange(other: Device<T>): void {
    const queue: (() => void)[] = [];
    const here = this.replication.connect((bytes) => queue.push(() => there.receive(bytes)));
    const there = other.replication.connect((bytes) => queue.push(() => here.receive(bytes)));
    try {
      for (const deliver of queue) deliver();
    } finally {
      here.close();
      there.close();
    }
  }
}

describe.each(['memory', 'records', 'a snapshot'] as const)('with data from %s', (from) => {
  /** The device has met the server before, so it would send its log. */
  function afterWrongClock<T extends Replicated<unknown, Delta<Value>>>(
    create: (name: string, clock: HybridClock) => T,
    ...writes: readonly ((data: T) => Delta<Value>)[]
  ) {
    const [device, server] = [new Device('device', NOW, create), new Device('server', NOW, create)];
    device.exchange(server);
    device.now += YEAR;
    for (const write of writes) device.write(write);
    expect(() => device.exchange(server)).toThrow('ahead of this clock');
    device.now = NOW;
    const resume = (): void => (from === 'memory' ? undefined : device.restart(from));
    resume();
    return { device, server, resume };
  }

  it('new values have the corrected time, and replace those that are ahead', () => {
    const create = (name: string, clock: HybridClock) => new RegisterMap<string>(name, { resolve: lastWriter, clock });
    const { device, server } = afterWrongClock(create, (data) => data.set('theme', 'dark'));
    device.write((data) => data.set('theme', 'light'));
    device.exchange(server);
    expect(server.data.siblings('theme')).toMatchObject([{ value: 'light', at: { ms: NOW } }]);
  });

  it('correctTimes keeps the values of nested registers', () => {
    const create = (name: string, clock: HybridClock) =>
      new ReplicatedMap(name, (place) => new RegisterMap<string, readonly string[]>(place, { resolve: keepAll, clock }));
    const { device, server, resume } = afterWrongClock(create, (data) => data.at('ann').set('theme', 'dark'));
    server.write((data) => data.at('ann').set('theme', 'blue'));
    expect([device.data.isAhead(), device.data.at('ann').isAhead(), server.data.isAhead()]).toEqual([true, true, false]);
    device.write((data) => data.correctTimes());
    resume();
    expect(device.data.isAhead()).toBe(false);
    device.exchange(server);
    for (const { data } of [device, server]) expect(data.at('ann').get('theme')?.toSorted()).toEqual(['blue', 'dark']);
    expect(device.data.value).toEqual(server.data.value);
  });

  it('correctTimes keeps the ids, authors and order of messages', () => {
    const create = (name: string, clock: HybridClock) => new MessageLog<string>(name, clock);
    const { device, server, resume } = afterWrongClock(create, ...['a', 'b'].map((text) => (log: MessageLog<string>) => log.add(text)));
    device.write((log) => log.add('c'));
    const before = device.data.value.map(({ at: _, ...message }) => message);
    device.write((log) => log.correctTimes());
    resume();
    device.write((log) => log.add('d'));
    device.exchange(server);
    expect(server.data.value).toMatchObject([...before, { value: 'd' }]);
    expect(server.data.value.map(({ value, at }) => [value, at.ms])).toEqual(['a', 'b', 'c', 'd'].map((text) => [text, NOW]));
    expect(device.data.value).toEqual(server.data.value);
  });
});

it('two replicas that correct the same messages agree on them', () => {
  const logAt = (name: string, now: number) => new MessageLog<string>(name, new HybridClock({ now: () => now }));
  const [author, a, b] = [logAt('author', NOW + YEAR), logAt('a', NOW + 5), logAt('b', NOW)];
  for (const text of ['first', 'second']) author.add(text);
  for (const log of [a, b]) log.merge(author.state(), { saved: true });
  const [fromA, fromB] = [a.correctTimes(), b.correctTimes()];
  a.merge(fromB);
  b.merge(fromA);
  expect(a.value).toEqual(b.value);
  expect(a.value.map(({ replica, value }) => `${replica}: ${value}`)).toEqual(['author: first', 'author: second']);
});
