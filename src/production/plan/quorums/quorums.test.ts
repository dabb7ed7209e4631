import { describe, expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { byzantine, disjoint, dual, flexible, grid, isQuorum, majority, type Quorums, threshold, weighted } from '../index.ts';
import { nodeNames as names, randomQuorums, subsets } from './testing.ts';

const holds = (quorums: Quorums, ...nodes: string[]): boolean => isQuorum(quorums, (node) => nodes.includes(node));

describe('kinds of quorums', () => {
  it('a majority is more than half, of an even number too', () => {
    expect(majority(names(5))).toMatchObject({ of: 3 });
    expect(majority(names(4))).toMatchObject({ of: 3 });
  });

  it('7 nodes bear 2 liars, and 5 must agree', () => {
    expect(byzantine(names(7))).toMatchObject({ of: 5 });
    expect([4, 5, 6].map((n) => byzantine(names(n)))).toMatchObject([{ of: 3 }, { of: 4 }, { of: 4 }]);
  });

  it('Byzantine quorums share an honest node, and honest nodes suffice for one', () => {
    for (let n = 4; n < 100; n++) {
      const { of } = byzantine(names(n)) as { of: number };
      const liars = Math.floor((n - 1) / 3);
      expect(2 * of - n).toBeGreaterThan(liars);
      expect(n - liars).toBeGreaterThanOrEqual(of);
    }
  });

  it('weighted quorums have more than half of the weight', () => {
    const quorums = weighted({ a: 3, b: 1, c: 1, witness: 0 });
    expect(holds(quorums, 'a')).toBe(true);
    expect(holds(quorums, 'b', 'c', 'witness')).toBe(false);
  });

  it('a grid reads a row and writes one node of every row', () => {
    const { reads, writes } = grid([
      ['a', 'b', 'c'],
      ['d', 'e', 'f'],
    ]);
    expect(holds(reads, 'd', 'e', 'f')).toBe(true);
    expect(holds(reads, 'a', 'b', 'd', 'e')).toBe(false);
    expect(holds(writes, 'a', 'f')).toBe(true);
    expect(holds(writes, 'a', 'b', 'c')).toBe(false);
  });

  it.each([
    [() => threshold(4, ['a', 'b', 'c']), 'a quorum of 4 cannot be formed where there are 3: take a whole number from 1 to 3'],
    [() => weighted({ a: 0.5 }), 'the weight 0.5 is not a whole number: multiply all weights until they are'],
    [() => byzantine(['a', 'b', 'c']), '3 nodes tolerate no Byzantine node: 3 f + 1 are needed for f, so at least 4'],
    [() => majority([]), 'there are no nodes to form a quorum of'],
  ])('refuses what cannot be', (make, sentence) => expect(make).toThrow(sentence));
});

describe('disjoint', () => {
  it('R + W > n meet, and R + W = n do not', () => {
    const meeting = flexible(names(5), 2, 4);
    expect(disjoint(meeting.reads, meeting.writes)).toBeNull();
    const apart = flexible(names(5), 2, 3);
    expect(disjoint(apart.reads, apart.writes)).toEqual({ a: ['n1', 'n2'], b: ['n3', 'n4', 'n5'] });
  });

  it('two majorities of 201 nodes meet, and so do the rows and columns of a grid of 100', () => {
    expect(disjoint(majority(names(201)), majority(names(201)))).toBeNull();
    const rows = names(10).map((row) => names(10).map((column) => `${row}-${column}`));
    const columns = names(10).map((column) => names(10).map((row) => `${row}-${column}`));
    expect(disjoint(grid(rows).reads, grid(columns).reads)).toBeNull();
  });

  it.each(Array.from({ length: 500 }, (_, seed) => seed))(
    'agrees with a comparison of all sets, and a dual always meets: seed %i',
    (seed) => {
      const random = new Random(seed, 'disjoint');
      const [a, b] = [randomQuorums(random, names(5)), randomQuorums(random, names(5))];
      const apart = subsets(names(5)).some(
        (some) => isQuorum(a, (node) => some.includes(node)) && isQuorum(b, (node) => !some.includes(node)),
      );
      const found = disjoint(a, b);
      expect(found !== null).toBe(apart);
      if (found !== null) {
        expect(holds(a, ...found.a) && holds(b, ...found.b)).toBe(true);
        expect(found.a.filter((node) => found.b.includes(node))).toEqual([]);
      }
      expect(disjoint(a, dual(a))).toBeNull();
    },
  );
});
