import { describe, expect, it } from 'vitest';
import { type Answer, replicationGraph, type View } from '../watch/index.ts';
import { changeAmongPrimaries, planOf } from './plan.ts';
import { evidenceIn, fingerprintOf, movedBy, proposalOf, sidesOf } from './situation.ts';

const server = (node: string, timeline: number, position: number, more: Partial<Answer> = {}): Answer => ({
  node,
  cluster: 'c',
  instance: node,
  role: 'primary',
  epoch: timeline,
  position,
  heldBack: null,
  receives: true,
  history: { kind: 'log', id: String(timeline), ancestors: timeline === 1 ? [] : [{ id: '1', endsAt: 100 }] },
  ...more,
});
const standby = (source: string | null) =>
  ({ role: 'standby', follows: { server: source, state: source === null ? 'down' : 'live' } }) as const;

function situation(...views: View[]) {
  const graph = replicationGraph(views);
  const sides = sidesOf(graph);
  return { sides, evidence: evidenceIn(graph, sides, 'timeline') };
}

describe('the sides of a split brain', () => {
  it('the replica that has received the most leads a side, whatever it has replayed', () => {
    const { sides } = situation(
      server('a', 2, 400),
      server('b', 1, 120, { ...standby(null), received: 130 }),
      server('c', 1, 90, { ...standby(null), received: 150 }),
    );
    expect(sides.map((side) => [side.node, side.followers, movedBy(side)])).toEqual([
      ['a', [], 300],
      ['c', ['b'], 50],
    ]);
  });

  it('each has the fork, its distance from it, and the replicas behind it, also in a cascade', () => {
    const { sides } = situation(
      server('a', 1, 150),
      server('b', 2, 400),
      server('c', 1, 140, standby('a')),
      server('d', 1, 90, standby('c')),
    );
    expect(sides.map((side) => [side.node, side.followers, movedBy(side)])).toEqual([
      ['a', ['c', 'd'], 50],
      ['b', [], 300],
    ]);
  });

  it('a server that refuses to show its position is not taken for one without writes', () => {
    expect(() => situation(server('a', 1, 0, { unknown: ['position'] }), server('b', 2, 400))).toThrow(
      'a does not show this user its position',
    );
  });

  it('two servers that were promoted to the same timeline forked where the first of them was', () => {
    const later = server('b', 2, 300, { history: { kind: 'log', id: '2', ancestors: [{ id: '1', endsAt: 120 }] } });
    expect(situation(server('a', 2, 150), later).sides[0]?.forks).toEqual({ b: { history: '1', position: 100 } });
  });

  it('two primaries on the first timeline have no known fork', () => {
    expect(situation(server('a', 1, 150), server('b', 1, 400)).sides.map(movedBy)).toEqual([null, null]);
  });

  it('a replica with writes that the primary lacks is a side, which cannot be kept', () => {
    const found = situation(server('a', 1, 900, standby(null)), server('b', 2, 200));
    expect(found.evidence[0]).toEqual({ node: 'b', reason: 'is the only primary' });
    expect(() => planOf('postgres', ['a', 'b'], found, 'a')).toThrow('the choices are b');
  });

  it.for([
    ['there is no split brain', [server('a', 1, 150), server('b', 1, 150, standby('a'))]],
    ['unrelated clusters', [server('a', 1, 150), server('b', 1, 150, { cluster: 'other' })]],
    ['its role is unknown', [server('a', 1, 150), server('b', 2, 150), { node: 'c', silence: 'did not answer in time' }]],
    ['none of these servers is a primary', [server('a', 1, 150, standby(null))]],
    ['2 shards', [server('a', 1, 150, { shard: '1' }), server('b', 1, 150, { shard: '2' })]],
  ] as const)('are refused with "%s"', ([message, views]) => {
    expect(() => situation(...views)).toThrow(message);
  });
});

describe('the proposal', () => {
  it('is not the highest timeline if the other side has the replicas or has written more', () => {
    expect(situation(server('a', 1, 150), server('b', 2, 400), server('c', 1, 150, standby('a'))).evidence.map(({ node }) => node)).toEqual(
      ['a', 'b', 'b'],
    );
    expect(situation(server('a', 1, 900), server('b', 2, 400)).evidence[0]?.node).toBe('a');
  });

  it.for([
    ['a', 500, 1000],
    [null, 499, 1000],
    [null, 0, 1],
    ['a', null, 1000],
  ] as const)('is %s if the side with the replicas holds %s keys, and the other side %s', ([proposal, ...amounts]) => {
    const { sides, evidence } = situation(server('a', 1, 150), server('b', 2, 400), server('c', 1, 150, standby('a')));
    const measured = sides.map((side, i) => ({ ...side, data: { amount: amounts[i] ?? null, unit: 'keys', latestWrite: null } as const }));
    expect(proposalOf({ sides: measured, evidence })).toBe(proposal);
  });

  it('quotes why the other primary takes no writes, and says nothing of one that is only deposed or not known to commit', () => {
    const reasons = (a: Partial<Answer>, b: Partial<Answer>) =>
      situation(server('a', 2, 150, a), server('b', 2, 150, b)).evidence.map(({ reason }) => reason);
    const readOnly = { heldBack: 'read-only', commit: { can: 'no', reason: 'is set to read-only' } } as const;
    expect(reasons({}, readOnly)).toEqual(['accepts writes, while b is set to read-only']);
    expect(reasons({}, { heldBack: 'deposed', commit: { can: 'no', reason: 'is not the primary that the Sentinels chose' } })).toEqual([]);
    expect(reasons({ commit: { can: 'unknown', reason: 'does not show it' } }, readOnly)).toEqual([]);
  });

  it('is absent if nothing tells the sides apart', () => {
    expect(situation(server('a', 2, 150), server('b', 2, 150)).evidence).toEqual([]);
  });
});

describe('a plan', () => {
  const before = situation(server('a', 1, 150), server('b', 2, 400), server('c', 1, 150, standby('a')));

  it('keeps its fingerprint under further writes and in any order of addresses, but not after a promotion', () => {
    expect(fingerprintOf(situation(server('c', 1, 900, standby('a')), server('b', 2, 500), server('a', 1, 900)))).toBe(
      fingerprintOf(before),
    );
    expect(fingerprintOf(situation(server('a', 1, 150), server('b', 2, 400), server('c', 2, 150)))).not.toBe(fingerprintOf(before));
  });

  it.for([
    [null, [{ node: 'a', silence: 'refuses connections' }, server('b', 2, 500)]],
    ['b, which is to be kept, does not answer', [{ node: 'b', silence: 'refuses connections' }]],
    ['b, which is to be kept, is no longer a primary', [server('b', 2, 500, standby(null))]],
    ['b, which is to be kept, is on another history', [server('b', 3, 500)]],
    ['b, which is to be kept, is on another history', [server('b', 2, 399)]],
    [null, [server('a', 1, 160, standby(null)), server('b', 2, 500)]],
    [
      'a was resynced or restarted before its writes were saved, so they may be lost',
      [server('a', 2, 500, standby('b')), server('b', 2, 500)],
    ],
    ['c has become a primary', [server('b', 2, 500), server('c', 2, 150)]],
  ] as const)('finds the change "%s"', ([change, views]) => {
    expect(changeAmongPrimaries(planOf('postgres', ['a', 'b', 'c'], before, 'b'), replicationGraph(views), [])).toBe(change);
  });
});
