import { describe, expect, it } from 'vitest';
import { type Demand, flexible, grid, leastLatency, leastLoad, majority, type QuorumSystem, type Quorums } from '../index.ts';
import { loadLinearSolver } from '../node/index.ts';
import { farFromListed, nodeNames } from './testing.ts';

const solve = await loadLinearSolver();
const both = (quorums: Quorums): QuorumSystem => ({ reads: quorums, writes: quorums });
const twoByThree = grid([
  ['a', 'b', 'c'],
  ['d', 'e', 'f'],
]);
const capacities = { a: 1000, b: 500, c: 1000, d: 500, e: 1000, f: 500 };
const fasterReads = Object.fromEntries(Object.entries(capacities).map(([node, writes]) => [node, { reads: 10 * writes, writes }]));

/** Seconds of CPU time, so that other work on the machine does not count. */
function secondsOf(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6;
}

describe('the best strategy', () => {
  it.each([
    ['load 3/8 at 25 % reads', { readShare: 0.25 }, 8 / 3],
    ['1333 a second at 75 % reads', { readShare: 0.75, capacities }, 4000 / 3],
    ['10,000 reads a second', { readShare: 1, capacities: fasterReads }, 10_000],
    ['2000 writes a second', { readShare: 0, capacities: fasterReads }, 2000],
  ] satisfies [string, Demand, number][])('of a grid is what the README of Quoracle says: %s', (_, demand, capacity) => {
    const found = leastLoad(twoByThree, demand, solve);
    expect(found.capacity / capacity).toBeCloseTo(1, 9);
    expect(found.load * capacity).toBeCloseTo(1, 9);
  });

  it('of a majority of 51 takes less than a second, and of a grid of 100 less than three', () => {
    const rows = nodeNames(10).map((row) => nodeNames(10).map((column) => `${row}-${column}`));
    let load = 0;
    const majoritySeconds = secondsOf(() => {
      load = leastLoad(both(majority(nodeNames(51))), { readShare: 0.5 }, solve).load;
    });
    expect(load).toBeCloseTo(26 / 51, 9);
    const gridSeconds = secondsOf(() => {
      load = leastLoad(grid(rows), { readShare: 0.5 }, solve).load;
    });
    expect(load).toBeCloseTo(0.1, 9);
    expect(majoritySeconds).toBeLessThan(1);
    expect(gridSeconds).toBeLessThan(3);
  });

  it('asks the nearest nodes as long as they can bear it', () => {
    const demand = { readShare: 0.5, capacities: { near: 100, middle: 100, far: 100 }, latenciesMs: { near: 1, middle: 10, far: 80 } };
    const system = both(majority(['near', 'middle', 'far']));
    expect(leastLatency(system, demand, solve).latencyMs).toBeCloseTo(10, 6);
    // Beyond 100 a second the far node must take part: in 2/3 of the operations at 150.
    expect(leastLatency(system, demand, solve, 150).latencyMs).toBeCloseTo(10 / 3 + (80 * 2) / 3, 6);
    expect(() => leastLatency(system, demand, solve, 151)).toThrow('these quorums serve at most 150 operations a second, not 151');
  });

  it.each(Array.from({ length: 200 }, (_, seed) => seed))('is that of a program which lists every quorum: seed %i', (seed) => {
    expect(farFromListed(seed, solve)).toBeLessThan(1e-6);
  });

  it.each([
    [{ readShare: 75 }, 'a share of 75 reads: give a number from 0 to 1'],
    [{ readShare: 0.5, capacities: { a: 1 } }, 'b has no capacity: give one for every node, or none at all'],
    [{ readShare: 0.5, capacities: { a: 1, b: 0 } }, 'b has a capacity of 0: give the operations a second that it can serve'],
    [{ readShare: 0.5, latenciesMs: { a: 1 } }, 'b has no latency: give the round trip to every node in milliseconds'],
    [{ readShare: 0.5, latenciesMs: { a: 1, b: -1 } }, 'b has a latency of -1: give the round trip to every node in milliseconds'],
  ])('refuses %j', (demand: Demand, sentence) => expect(() => leastLoad(flexible(['a', 'b'], 1, 2), demand, solve)).toThrow(sentence));

  it('refuses more nodes than it can work out in time', () => {
    expect(() => leastLoad(both(majority(nodeNames(251))), { readShare: 0.5 }, solve)).toThrow('251 nodes are too many');
  });
});
