import { expect, it } from 'vitest';
import { isConfirmed } from './acknowledgements.ts';

it.for([
  ['in a quorum', 0, true, true],
  ['first in the list', 1, false, true],
  ['second in the list', 2, false, false],
  ['matched by a wildcard', 1, true, false],
] as const)('a standby that is %s confirms a commit only if no other standby can have outranked it', ([, rank, hasWildcard, atOnce]) => {
  const standbys = [{ position: 9, connectedMs: 0, rank }];
  const state = { needed: 1, standbys, hasWildcard, timeoutMs: 60_000, asynchronousSinceMs: null, wasCleared: false };
  const evidence = { firstMs: 1000, lastBeforeCrashMs: 0, wasSynchronous: false };
  expect([30_000, 200_000].map((timeMs) => isConfirmed(state, evidence, 5, timeMs))).toEqual([atOnce, true]);
});
