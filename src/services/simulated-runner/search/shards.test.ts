import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseShard, seedsOfShard } from './shards.ts';

it('the shards follow each other without a gap, cover all seeds, and differ by at most one seed', () => {
  const range = fc.record({
    firstSeed: fc.nat(2 ** 31),
    seeds: fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1, max: 1e9 })),
  });
  const coversAll = fc.property(range, fc.integer({ min: 1, max: 256 }), (all, count) => {
    const shards = Array.from({ length: count }, (_, i) => seedsOfShard(all, parseShard(`${i + 1}/${count}`, '--shard')));
    const starts = [...shards.map(({ firstSeed }) => firstSeed), all.firstSeed + all.seeds];
    expect([all.firstSeed, ...shards.map(({ firstSeed, seeds }) => firstSeed + seeds)]).toEqual(starts);
    expect(shards.filter(({ seeds }) => Math.abs(seeds - all.seeds / count) >= 1)).toEqual([]);
  });
  fc.assert(coversAll, { seed: 1 });
});

it.each(['0/4', '5/4', '1/0', '2', '/4', '1/4/2', '1.5/4', '-1/4', ' 1/4', ''])('%j is refused with its place', (text) => {
  expect(() => parseShard(text, '--shard')).toThrow(
    `--shard takes the number of this job, counted from 1, and the number of jobs, such as 2/4, not ${JSON.stringify(text)}`,
  );
});
