/** The largest explorations of PBFT. The campaigns cover two views without claims, and the mutants. */
import { describe, expect, test } from 'vitest';
import { pbftViews, pbftWorld } from '../../src/protocols/pbft/verify/index.ts';
import { explore, exploreProtocol } from '../../src/simulator/index.ts';

describe('PBFT, four replicas', () => {
  test.each([
    [1, 283_229],
    [2, 210_821],
    [3, 132_569],
  ])('two views, n%i lies, replicas tell what they have executed: all %i states', (liar, states) => {
    const found = explore(pbftViews({ liar, views: 2, claims: true }));
    expect([found.verdict, found.truncated, found.unwitnessed, found.unique]).toEqual(['pass', null, [], states]);
  });

  test('nobody lies, one request to the primary, no time-outs: all states of the nodes and their network', () => {
    const { parts, violation, verdict } = exploreProtocol({ ...pbftWorld(4), seed: 1, walks: 50 });
    const covered = parts.filter(({ role }) => role === 'cover').map(({ verdict: of, unique }) => [of, unique]);
    expect([verdict, violation]).toEqual(['pass', null]);
    expect(covered).toEqual([
      ['pass', 38_190],
      ['pass', 37_500],
      ['pass', 13_566],
      ['pass', 3_594_626],
    ]);
  });
});
