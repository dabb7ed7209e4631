import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Transactions } from '../wal/transactions.ts';
import { ChangeGraph, Dependencies } from './change-graph.ts';
import { groupsOf } from './groups.ts';

const COUNT = 12;
const pairs = fc.array(fc.tuple(fc.nat(COUNT - 1), fc.nat(COUNT - 1)), { maxLength: 10 });
const identityOf = (row: number) => row.toString(16).padStart(13, '0');

it('a group is held back exactly if it can reach a conflict, and comes after the groups that it needs', () => {
  fc.assert(
    fc.property(pairs, pairs, fc.uniqueArray(fc.nat(COUNT - 1), { maxLength: 2 }), (shared, references, conflicts) => {
      const [transactions, graph] = [new Transactions(), new ChangeGraph()];
      const all = Array.from({ length: COUNT }, (_, i) => transactions.add('5', [100 + i], 1));
      for (const one of all) graph.add(identityOf(one), 'inserted', one);
      for (const [a, b] of shared) transactions.join(a, b);
      for (const [child, parent] of references) graph.refersTo(identityOf(child), identityOf(parent));
      for (const one of conflicts) transactions.hold(one, 'conflict');
      const edges = [...shared, ...shared.map(([a, b]) => [b, a]), ...references];
      const reached = (from: number) => {
        const found = new Set([from]);
        for (const one of found) for (const [a, b] of edges) if (a === one) found.add(b as number);
        return found;
      };
      const groups = [...groupsOf(transactions, all, graph.resolve(), new Dependencies())];
      const groupOf = (one: number) => groups.find((group) => group.transactions.includes(one)) as (typeof groups)[number];
      expect(groups.flatMap((group) => [...group.changes]).sort((a, b) => a - b)).toEqual(all);
      for (const a of all) {
        expect(groupOf(a).hold !== null).toBe(conflicts.some((one) => reached(a).has(one)));
        for (const b of reached(a)) {
          expect(groupOf(a) === groupOf(b)).toBe(reached(b).has(a));
          expect(groupOf(b).number).toBeLessThanOrEqual(groupOf(a).number);
          expect(groupOf(b).family).toBe(groupOf(a).family);
        }
      }
      expect(groups.map(({ family }) => family)).toEqual(groups.map(({ family }) => family).sort((a, b) => a - b));
    }),
    { seed: 1, numRuns: 300 },
  );
});

it('a chain of 200,000 needs does not overflow the stack', () => {
  const [transactions, graph] = [new Transactions(), new ChangeGraph()];
  const all = Array.from({ length: 200_000 }, (_, i) => transactions.add('5', [100 + i], 1));
  for (const one of all) {
    graph.add(identityOf(one), 'inserted', one);
    graph.follows(identityOf(one), identityOf(one + 1));
  }
  expect([...(groupsOf(transactions, all, graph.resolve(), new Dependencies()).next().value?.transactions ?? [])]).toEqual([
    all.length - 1,
  ]);
});
