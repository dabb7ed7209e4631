/**
 * Divides the transactions of a database into groups, each of which is put back whole or not at all. Transactions are in one group if
 * they wrote the same row, or if they need each other. A group comes after those that it needs, and is held back if one of them is.
 */

import { bucketed, strongComponents } from '../../graphs.ts';
import type { Transactions } from '../wal/transactions.ts';
import type { Needs, ResolvedChanges } from './change-graph.ts';

export interface Group {
  /** From 1, in the order of a reapply. */
  readonly number: number;
  /** The first of the groups that are connected to it by needs. They follow each other. */
  readonly family: number;
  /** Their numbers, in the order of their commits. */
  readonly transactions: Int32Array;
  /** In the order in which they can be applied. */
  readonly changes: Int32Array;
  readonly needs: readonly number[];
  readonly hold: string | null;
}

/** Sorting copies the items twice, and most lists are in order already. */
const sortedBy = (items: Int32Array, rankOf: (item: number) => number): Int32Array =>
  items.every((item, i) => i === 0 || rankOf(items[i - 1] as number) < rankOf(item)) ? items : items.sort((a, b) => rankOf(a) - rankOf(b));

/** `members`: the database's transactions that count, in ascending order. The writers of all changes are among them. */
export function* groupsOf(
  transactions: Transactions,
  members: readonly number[],
  { writers, kinds, ranks, needs }: ResolvedChanges,
  dependencies: Needs,
): Generator<Group> {
  const rankOf = (change: number): number => (kinds[change] as number) * writers.length + (ranks?.[change] ?? change);
  const setOfRoot = new Int32Array(transactions.count).fill(-1);
  let sets = 0;
  for (const member of members) if (setOfRoot[transactions.rootOf(member)] === -1) setOfRoot[transactions.rootOf(member)] = sets++;
  const setOf = (transaction: number): number => setOfRoot[transactions.rootOf(transaction)] as number;
  const [from, to] = [needs.from, needs.to].map((changes) => changes.map((change) => setOf(writers[change] as number))) as [
    number[],
    number[],
  ];
  for (const [i, transaction] of dependencies.from.entries()) {
    const [dependent, needed] = [setOf(transaction), setOf(dependencies.to[i] as number)];
    if (dependent === -1 || needed === -1) continue;
    from.push(dependent);
    to.push(needed);
  }
  const { of: componentOfSet, count } = strongComponents(sets, from, to);
  const familyOfSet = strongComponents(sets, from.concat(to), to.concat(from)).of;
  const families = new Int32Array(count);
  for (const [set, component] of componentOfSet.entries()) families[component] = familyOfSet[set] as number;
  const order = Int32Array.from(families.keys()).sort((a, b) => (families[a] as number) - (families[b] as number) || a - b);
  const groupOfComponent = new Int32Array(count);
  for (const [group, component] of order.entries()) groupOfComponent[component] = group;
  const groupOfSet = (set: number): number => groupOfComponent[componentOfSet[set] as number] as number;
  const membersOf = bucketed(count, Int32Array.from(members), (member) => groupOfSet(setOf(member)));
  const changesOf = bucketed(
    count,
    writers.map((_, i) => i),
    (change) => groupOfSet(setOf(writers[change] as number)),
  );
  const neededBy = bucketed(count, Int32Array.from(to).map(groupOfSet), (_, edge) => groupOfSet(from[edge] as number));
  const isHeld = new Uint8Array(count);
  for (let group = 0, family = 0; group < count; group++) {
    if (families[order[group] as number] !== families[order[family] as number]) family = group;
    const needed = [...new Set(neededBy(group))].filter((other) => other !== group).sort((a, b) => a - b);
    let hold: string | null = null;
    for (const member of membersOf(group)) hold ??= transactions.holdOf(member);
    for (const other of needed) if (isHeld[other] === 1) hold ??= `it needs group ${other + 1}, which is held back`;
    isHeld[group] = Number(hold !== null);
    yield {
      number: group + 1,
      family: family + 1,
      transactions: membersOf(group),
      changes: sortedBy(changesOf(group), rankOf),
      needs: needed.map((other) => other + 1),
      hold,
    };
  }
}
