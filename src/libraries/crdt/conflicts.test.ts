import { expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import { AddWinsSet, keepAll, lastWriter, RegisterMap, ReplicatedMap, Replication, type Resolver, type Sibling } from './index.ts';

/** Three writers at the same time, and a fourth that had seen the first. */
function conflict<R>(resolve: Resolver<string, R>) {
  let now = 0;
  const clock = new HybridClock({ now: () => ++now });
  const [a, b, c, reader] = ['a', 'b', 'c', 'reader'].map((name) => new RegisterMap<string, R>(name, { resolve, clock }));
  if (a === undefined || b === undefined || c === undefined || reader === undefined) throw new Error('four were made');
  const changes = [a.set('title', 'one'), b.set('title', 'two'), c.set('title', 'three'), b.set('other', 'alone')];
  for (const change of [...changes].reverse()) reader.merge(change);
  // What is known already counts no second time, also as part of a whole state.
  c.merge(b.state());
  reader.merge(c.state());
  reader.merge(a.state());
  return reader;
}

it('the same conflict, and three choices: all values, the last one, or what a function makes of them', () => {
  const all = conflict<readonly string[]>(keepAll);
  expect([all.get('title'), all.conflicts]).toEqual([['one', 'two', 'three'], 2]);
  const last = conflict<string>(lastWriter);
  expect([last.get('title'), last.get('other'), last.conflicts]).toEqual(['three', 'alone', 2]);
  const seen: (readonly Sibling<string>[])[] = [];
  const joined = conflict<string>((siblings) => {
    seen.push(siblings);
    return siblings.map(({ replica, value }) => `${replica}: ${value}`).join(', ');
  });
  expect(joined.get('title')).toBe('a: one, b: two, c: three');
  expect(seen[0]?.map(({ at }) => at.ms)).toEqual([1, 2, 3]);
});

it('in a map, only registers are in conflict: a set has a place for both', () => {
  const fields = (name: string) =>
    new ReplicatedMap<string, RegisterMap<string>>(name, (at) => new RegisterMap(at, { resolve: lastWriter }));
  const [a, b] = [fields('a'), fields('b')];
  b.at('x').set('title', 'b');
  b.merge(a.at('x').set('title', 'a'));
  b.merge(a.at('y').set('title', 'a'));
  expect([b.conflicts, b.at('x').conflicts, b.at('y').conflicts]).toEqual([1, 1, 0]);
  const tags = (name: string) => new ReplicatedMap<string, AddWinsSet<string>>(name, (at) => new AddWinsSet(at));
  const [c, d] = [tags('c'), tags('d')];
  d.at('x').add('same');
  d.merge(c.at('x').add('same'));
  expect(d.conflicts).toBe(0);
});

it('how many changes and conflicts there were, and how long changes took until they were here', () => {
  let now = 1_000_000;
  const device = (name: string) => {
    const data = new RegisterMap<string>(name, { resolve: lastWriter });
    const delays: (number | null)[] = [];
    return { data, delays, replication: new Replication(data, { name, now: () => now, onChange: (delayMs) => delays.push(delayMs) }) };
  };
  const [a, b] = [device('a'), device('b')];
  const waiting: (() => void)[] = [];
  const deliver = (): void => {
    while (waiting.length > 0) waiting.shift()?.();
  };
  const toA = a.replication.connect((bytes) => waiting.push(() => toB.receive(bytes)));
  const toB = b.replication.connect((bytes) => waiting.push(() => toA.receive(bytes)));
  deliver();
  a.replication.publish(a.data.set('title', 'a'));
  now += 50;
  b.replication.publish(b.data.set('title', 'b'));
  deliver();
  now += 5000;
  a.replication.publish(a.data.set('title', 'both'));
  now += 7_000;
  deliver();
  expect(b.delays).toEqual([50, 7000]);
  const measures = b.replication.measures;
  expect([...measures].map(([series, value]) => `${series} ${value}`).join('\n')).toBe(`lightcone_replica_changes_total{from="here"} 1
lightcone_replica_changes_total{from="others"} 2
lightcone_replica_repeated_changes_total 1
lightcone_replica_conflicts_total 1
lightcone_replica_convergence_seconds_bucket{le="0.01"} 0
lightcone_replica_convergence_seconds_bucket{le="0.1"} 1
lightcone_replica_convergence_seconds_bucket{le="1"} 1
lightcone_replica_convergence_seconds_bucket{le="10"} 2
lightcone_replica_convergence_seconds_bucket{le="60"} 2
lightcone_replica_convergence_seconds_bucket{le="3600"} 2
lightcone_replica_convergence_seconds_bucket{le="86400"} 2
lightcone_replica_convergence_seconds_bucket{le="604800"} 2
lightcone_replica_convergence_seconds_bucket{le="+Inf"} 2
lightcone_replica_convergence_seconds_sum 7.05
lightcone_replica_convergence_seconds_count 2`);
});
