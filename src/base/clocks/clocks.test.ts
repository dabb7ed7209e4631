import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  compactVector,
  compareTimestamps,
  compareVectors,
  HybridClock,
  LamportClock,
  mergeVectors,
  nextVector,
  Siblings,
  stableVector,
  type Timestamp,
  timestampBytes,
  timestampFrom,
  type VersionVector,
} from './index.ts';

const replicas = ['a', 'b', 'c'];
const vector = fc
  .array(fc.tuple(fc.constantFrom(...replicas), fc.integer({ min: 1, max: 4 })))
  .map((entries): VersionVector => new Map(entries));
const at = <T>(list: readonly T[], i: number): T => list[i] as T;
const plain = (v: VersionVector) => [...v].sort();

/** Random events of three processes: local ones, and messages from one to another. */
const steps = fc.array(fc.record({ process: fc.nat(2), from: fc.option(fc.nat(2)) }), { maxLength: 30 });

describe('version vectors', () => {
  it('tell exactly what happened before what, as sets of known events do', () => {
    fc.assert(
      fc.property(steps, (run) => {
        const known: { vector: VersionVector; events: Set<string> }[] = replicas.map(() => ({ vector: new Map(), events: new Set() }));
        const seen = run.map(({ process, from }, i) => {
          const own = at(known, process);
          const sender = from === null ? own : at(known, from);
          const events = new Set([...own.events, ...sender.events, `${i}`]);
          const next = nextVector(mergeVectors(own.vector, sender.vector), at(replicas, process));
          known[process] = { vector: next, events };
          return { events, vector: next, own: `${i}` };
        });
        for (const a of seen)
          for (const b of seen) {
            const before = b.events.has(a.own);
            const after = a.events.has(b.own);
            const order = a === b ? 'equal' : before ? 'before' : after ? 'after' : 'concurrent';
            expect(compareVectors(a.vector, b.vector)).toBe(order);
          }
      }),
      { seed: 1 },
    );
  });

  it('merge in any order, any number of times', () => {
    fc.assert(
      fc.property(vector, vector, vector, (a, b, c) => {
        expect(plain(mergeVectors(a, b))).toEqual(plain(mergeVectors(b, a)));
        expect(plain(mergeVectors(mergeVectors(a, b), c))).toEqual(plain(mergeVectors(a, mergeVectors(b, c))));
        expect(plain(mergeVectors(a, a))).toEqual(plain(a));
        expect(compareVectors(mergeVectors(a, b), a)).toMatch(/^(equal|after)$/);
      }),
      { seed: 1 },
    );
  });

  it('what all know is stable, and replicas that are gone can be left out then', () => {
    const all = [
      new Map([
        ['a', 3],
        ['b', 1],
      ]),
      new Map([
        ['a', 2],
        ['b', 1],
        ['c', 5],
      ]),
    ];
    expect(plain(stableVector(all))).toEqual([
      ['a', 2],
      ['b', 1],
    ]);
    expect(plain(compactVector(at(all, 0), new Set(['a', 'b']), stableVector(all)))).toEqual([['a', 3]]);
  });
});

describe('Lamport clock', () => {
  it('an effect has a larger number than its cause', () => {
    const [a, b] = [new LamportClock(), new LamportClock(7)];
    const sent = b.tick();
    expect([sent, a.receive(sent), a.tick(), a.now]).toEqual([8, 9, 10, 10]);
  });
});

describe('siblings (dotted version vectors)', () => {
  it('a write replaces what its client had read, and only that', () => {
    const empty = new Siblings<string>();
    const first = empty.write('s1', new Map(), 'milk');
    const both = first.write('s1', new Map(), 'beer');
    expect(both.values).toEqual(['beer', 'milk']);
    expect(both.write('s1', first.context, 'bread').values).toEqual(['bread', 'beer']);
    expect(both.write('s2', both.context, 'bread').values).toEqual(['bread']);
  });

  it('replace what their client read elsewhere, too', () => {
    const known = new Siblings<string>().write('s1', new Map(), 'milk');
    const more = known.write('s1', known.context, 'beer');
    expect(known.write('s2', more.context, 'bread').merge(more).values).toEqual(['bread']);
  });

  it('keep exactly the values that nobody has replaced, on any servers and in any order of merging', () => {
    const step = fc.record({ server: fc.nat(2), reads: fc.boolean(), merges: fc.option(fc.nat(2)) });
    fc.assert(
      fc.property(fc.array(step, { maxLength: 25 }), (run) => {
        // The model: all writes that a server knows, and all that were replaced.
        const servers = replicas.map(() => ({ real: new Siblings<number>(), known: new Set<number>(), replaced: new Set<number>() }));
        run.forEach(({ server, reads, merges }, value) => {
          const own = at(servers, server);
          if (merges !== null) {
            const other = at(servers, merges);
            own.real = own.real.merge(other.real);
            for (const one of other.known) own.known.add(one);
            for (const one of other.replaced) own.replaced.add(one);
          } else {
            if (reads) for (const one of own.known) own.replaced.add(one);
            own.real = own.real.write(at(replicas, server), reads ? own.real.context : new Map(), value);
            own.known.add(value);
          }
          expect([...own.real.values].sort()).toEqual([...own.known].filter((one) => !own.replaced.has(one)).sort());
        });
      }),
      { seed: 1 },
    );
  });

  it('has one entry for each server, not for each client', () => {
    let store = new Siblings<number>();
    for (let client = 0; client < 1000; client++) store = store.write(`s${client % 3}`, store.context, client);
    expect([store.context.size, store.values]).toEqual([3, [999]]);
  });
});

describe('hybrid clock', () => {
  it('effects come after causes and stay near the wall clock, even when that jumps back', () => {
    const times = fc.array(fc.record({ ms: fc.integer({ min: 1_000_000, max: 1_000_050 }), receive: fc.boolean() }), { maxLength: 60 });
    fc.assert(
      fc.property(times, (run) => {
        let [wall, far] = [0, 0];
        const own = new HybridClock({ now: () => wall });
        const other = new HybridClock({ now: () => far });
        let last: Timestamp = { ms: 0, count: 0 };
        for (const { ms, receive } of run) {
          [wall, far] = [ms, ms + 20];
          const cause = receive ? other.tick() : last;
          const next = receive ? own.receive(cause) : own.tick();
          expect(compareTimestamps(next, last)).toBeGreaterThan(0);
          expect(compareTimestamps(next, cause)).toBeGreaterThan(0);
          expect(next.ms).toBeLessThanOrEqual(1_000_070);
          last = next;
        }
      }),
      { seed: 1 },
    );
  });

  it('refuses a clock that is a year ahead, and more events than a millisecond has numbers', () => {
    const clock = new HybridClock({ now: () => 1000 });
    expect(() => clock.receive({ ms: 1000 + 365 * 86_400_000, count: 0 })).toThrow(
      'a timestamp is 31536000000 ms ahead of this clock, and 60000 ms are allowed',
    );
    expect(clock.tick()).toEqual({ ms: 1000, count: 0 });
    expect(clock.receive({ ms: 1000, count: 65_534 })).toEqual({ ms: 1000, count: 65_535 });
    expect(() => clock.tick()).toThrow('more than 65536 events have the time 1000');
  });

  it('bytes keep the order', () => {
    const timestamp = fc.record({ ms: fc.integer({ min: 0, max: 2 ** 48 - 1 }), count: fc.nat(65_535) });
    fc.assert(
      fc.property(timestamp, timestamp, (a, b) => {
        expect(timestampFrom(timestampBytes(a))).toEqual(a);
        expect(Math.sign(Buffer.compare(timestampBytes(a), timestampBytes(b)))).toBe(Math.sign(compareTimestamps(a, b)));
      }),
      { seed: 1 },
    );
    expect(() => timestampFrom(new Uint8Array(7))).toThrow('a timestamp has 8 bytes, not 7');
  });
});
