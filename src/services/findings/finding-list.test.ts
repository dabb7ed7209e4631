import { expect, it } from 'vitest';
import type { DescribedFinding } from '../race-search/index.ts';
import { FindingList } from './finding-list.ts';

type Finding = DescribedFinding & { readonly origin: 'seed' | 'comparison'; readonly deadlockTables?: readonly string[] };

const listOf = (accept = {}): FindingList<Finding> => new FindingList({ program: { name: 'shop', accept } });
const deadlock = (origin: Finding['origin'], name: string, ...deadlockTables: string[]): Finding =>
  ({ origin, name, kind: 'error', deadlockTables }) as unknown as Finding;
const OF_SEED = deadlock('seed', 'error:deadlock:orders', 'postgres orders', 'postgres stock');
const COMPARED = deadlock('comparison', 'error:buy+buy', 'postgres stock');

it.each([
  ['after the comparison', [COMPARED, OF_SEED], {}, ['error:buy+buy']],
  ['before the comparison', [OF_SEED, COMPARED], {}, ['error:buy+buy']],
  ['after an accepted finding', [{ ...COMPARED, deadlockTables: OF_SEED.deadlockTables ?? [] }, OF_SEED], { 'error:buy+buy': 'known' }, []],
])("the list drops a seed's deadlock on the same table %s", (_, findings, accept, names) => {
  const list = listOf(accept);
  for (const finding of findings) list.add(finding);
  expect(list.sorted.map(({ name }) => name)).toEqual(names);
});

it("an accepted deadlock does not hide a seed's deadlock that has a further table", () => {
  for (const findings of [
    [COMPARED, OF_SEED],
    [OF_SEED, COMPARED],
  ]) {
    const list = listOf({ 'error:buy+buy': 'known' });
    for (const finding of findings) list.add(finding);
    expect(list.sorted).toEqual([OF_SEED]);
  }
});

it("a seed's deadlock that was not retried replaces the item to review", () => {
  const list = listOf();
  list.addToReview({ ...COMPARED, excuse: 'deadlock-retried', reason: '' });
  list.add(OF_SEED);
  expect([list.sorted, list.review]).toEqual([[OF_SEED], []]);
});
