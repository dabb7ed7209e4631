/** The drills that cut links: `lightcone watch` finds what is broken in real servers, and no trouble before. */
import { expect, it } from 'vitest';
import { doctor, systemNamed } from '../../src/clusters/adapters/index.ts';
import { troubleDrills } from '../../tools/drills/trouble-drills.ts';

it.for([
  ['etcd-one-way-cut', 'etcd'],
  ['zookeeper-stale-reads', 'zookeeper'],
] as const)('%s', async ([name, system], { skip }) => {
  if ((doctor([systemNamed(system)])[0]?.missing.length ?? 0) > 0) return skip(`needs ${system}: npx lightcone doctor`);
  const result = await troubleDrills[name]?.run(() => {}, new AbortController().signal);
  expect(result?.foundAfterMs).toBeGreaterThan(0);
  // Where others take the time, a server may answer late: that is no trouble.
  expect(result?.falseAlerts.filter((line) => line.includes('"kind"'))).toEqual([]);
});
