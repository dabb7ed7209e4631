import { describe, expect, it } from 'vitest';
import type { Answer, Link, LogHistory, SetHistory, View } from '../polling/view.ts';
import { usualWords } from '../systems/words.ts';
import { server } from '../testing.ts';
import { type ReplicationGraph, replicationGraph } from './graph.ts';
import { lineageOf } from './lineage.ts';
import { findingOf, findTruth } from './one-truth.ts';
import { Staleness } from './staleness.ts';

const primary = (node: string, more: Partial<Answer> = {}): Answer => server(node, 'primary', 1, more);
const replica = (node: string, more: Partial<Answer> = {}): Answer => server(node, 'standby', 1, more);
const silent = (node: string, more = {}): View => ({ node, silence: 'did not answer in time', ...more });
const link = (source: string | null, state: Link['state'] = 'live', idleMs = 0): Partial<Answer> => ({
  follows: { server: source, state, idleMs },
});
const log = (id: string, ...ancestors: readonly (readonly [string, number])[]): LogHistory => ({
  kind: 'log',
  id,
  ancestors: ancestors.map(([name, endsAt]) => ({ id: name, endsAt })),
});

/** The state after each observation, one a second. */
function statesOf(...observations: readonly (readonly View[])[]): readonly string[] {
  let graph: ReplicationGraph | undefined;
  return observations.map((views, second) => {
    graph = replicationGraph(views, 1000 * second, graph);
    return findingOf(graph, usualWords, false).state;
  });
}
const problems = (views: readonly View[], needsMajority = false): readonly string[] | undefined =>
  findTruth(views, usualWords, needsMajority).problems?.map(({ state, nodes }) => `${state} ${nodes.join()}`);

describe('histories', () => {
  const promoted = primary('p', { position: 200, history: log('2', ['1', 100]) });
  const fork = (history: string | null, position: number): object => ({ relation: 'diverged', fork: { history, position } });

  it.each<[string, Partial<Answer>, object]>([
    ['a replica before the fork is behind', { position: 100, history: log('1') }, { relation: 'same', behind: 100 }],
    ['a replica beyond the fork has diverged', { position: 101, history: log('1') }, fork('1', 100)],
    ['equal ids with different fork points differ', { position: 150, history: log('2', ['1', 90]) }, fork('1', 90)],
    ['a replica on a later branch has diverged', { position: 160, history: log('3', ['1', 100], ['2', 150]) }, fork('2', 150)],
    [
      'two primaries with one id and one fork point differ',
      { role: 'primary', position: 150, history: log('2', ['1', 100]) },
      fork('1', 100),
    ],
    ['a connected replica may be ahead', { position: 201, history: log('2'), ...link('p') }, { relation: 'same', behind: 0 }],
    ['a detached replica that is ahead has diverged', { position: 201, history: log('2'), ...link('p', 'down') }, fork(null, 200)],
    ['an unrelated history is not compared', { position: 50, history: log('x') }, { relation: 'unknown' }],
  ])('%s', (_title, fields, expected) => {
    expect(lineageOf(replica('r', fields), promoted)).toMatchObject(expected);
  });

  it('a replica may be on an ancestor of a primary that does not show its ancestors', () => {
    const newer = primary('p', { epoch: 3, position: 200, history: log('3') });
    expect(lineageOf(replica('r', { epoch: 2, position: 150, history: log('2', ['1', 100]) }), newer).relation).toBe('unknown');
  });

  it('sets show errant transactions and count the missing ones', () => {
    const set = (source: string, executed: SetHistory['executed']): Partial<Answer> => ({ history: { kind: 'set', source, executed } });
    const source = primary(
      'p',
      set('P', {
        P: [[1, 10]],
        old: [
          [1, 3],
          [6, 7],
        ],
      }),
    );
    expect(lineageOf(replica('r', set('R', { P: [[1, 11]], old: [[1, 2]] })), source)).toEqual({ relation: 'same', behind: 3 });
    expect(lineageOf(replica('r', set('R', { R: [[1, 1]], old: [[1, 8]] })), source)).toEqual({
      relation: 'diverged',
      fork: null,
      errant: {
        R: [[1, 1]],
        old: [
          [4, 5],
          [8, 8],
        ],
      },
    });
  });

  it('a diverged replica gets older although its position is higher', () => {
    const staleness = new Staleness();
    const views = [promoted, replica('r', { position: 900, history: log('1') })];
    expect([0, 5000].map((nowMs) => staleness.after(views, nowMs).get('r'))).toEqual([0, 5000]);
  });
});

describe('a second primary that is held back', () => {
  const both = (position: number, more: Partial<Answer> = {}): readonly View[] => [
    primary('a', { heldBack: 'read-only', position, ...more }),
    primary('b', { epoch: 2 }),
  ];

  it('is a split brain while it advances', () => {
    const seen = statesOf(both(1), both(2), ...Array.from({ length: 30 }, () => both(2)));
    expect([seen[0], seen[1], seen[30], seen[31]]).toEqual(['fail-over', 'split-brain', 'split-brain', 'fail-over']);
  });

  it('may have advanced before it had a rival, and without commits', () => {
    expect(statesOf([primary('a', { position: 1 }), replica('b')], both(2))).toEqual(['one-truth', 'fail-over']);
    expect(statesOf(both(1, { committed: 7 }), both(2, { committed: 7 }))).toEqual(['fail-over', 'fail-over']);
  });
});

it('a primary that turns new clients away cannot write, although its replica still hears it', () => {
  const stateWith = (more: object) => statesOf([primary('a'), replica('b', link('a'))], [silent('a', more), replica('b', link('a'))])[1];
  expect([stateWith({}), stateWith({ cause: 'full' })]).toEqual(['silence', 'cannot-write']);
});

it('a primary whose port is closed cannot write, although its replica still hears it', () => {
  expect(statesOf([silent('a', { cause: 'refused' }), replica('b', link('a'))])).toEqual(['cannot-write']);
});

it('a server that turns clients away is not taken for the primary while another may be', () => {
  const [full, lockedOut] = [silent('c', { cause: 'full' }), silent('a', { cause: 'watcher' })];
  expect([...statesOf([lockedOut, full]), ...statesOf([silent('a'), replica('b', link('a')), full])]).toEqual(['silence', 'silence']);
});

it('a position that a primary does not show is no loss of data', () => {
  const before = primary('a', { position: 90, history: log('1') });
  const hiding = primary('a', { instance: 'new', position: 0, history: log('1'), unknown: ['position'] });
  expect(statesOf([before], [hiding], [{ ...hiding, position: 50, unknown: [] }])).toEqual(['one-truth', 'one-truth', 'data-loss']);
});

describe('a primary that comes back', () => {
  it('with an older snapshot has lost data only if it had unsaved writes', () => {
    const restarted = primary('a', { instance: 'new', position: 50, history: log('y', ['x', 50]) });
    const before = (hasUnsavedWrites: boolean): Answer => primary('a', { position: 90, history: log('x'), hasUnsavedWrites });
    expect([true, false].map((unsaved) => statesOf([before(unsaved)], [restarted])[1])).toEqual(['data-loss', 'one-truth']);
  });

  it('recovered to an earlier point has lost data if it has fewer transactions', () => {
    const before = primary('a', { position: 90, committed: 8, history: log('1') });
    const recovered = (committed: number): Answer =>
      primary('a', { instance: 'new', epoch: 2, position: 60, committed, history: log('2', ['1', 50]) });
    expect([7, 8].map((committed) => statesOf([before], [recovered(committed)])[1])).toEqual(['data-loss', 'one-truth']);
  });

  const at = (position: number, instance: string, more: Partial<Answer>): readonly View[] => [
    primary('a', { position, instance, history: log('x'), ...more }),
  ];

  it.each<[string, Partial<Answer>, string]>([
    ['from an older copy has lost data', { position: 50 }, 'data-loss'],
    ['with all it had is healthy', { position: 100 }, 'one-truth'],
    ['with a new history and an earlier position has lost data', { history: log('y') }, 'data-loss'],
    ['with a new history and its data is healthy', { history: log('y'), isEmpty: false }, 'one-truth'],
    ['empty has lost data, whatever its position', { history: log('y'), isEmpty: true, position: 500 }, 'data-loss'],
    ['as a promoted replica at the same address is healthy', { history: log('y', ['x', 0]) }, 'one-truth'],
    ['upgraded, with a new cluster id, is healthy', { cluster: '8', position: 200 }, 'one-truth'],
  ])('%s', (_title, more, state) => {
    expect(statesOf(at(100, 'first', { isEmpty: false }), [silent('a')], at(0, 'second', more))).toEqual([
      'one-truth',
      'cannot-write',
      state,
    ]);
  });
});

describe('a silent primary', () => {
  it.each<[string, View, Partial<Answer>, string]>([
    ['whose replica has lost its link cannot write', silent('a'), link('a', 'down'), 'cannot-write'],
    ['whose replica has just heard it is only out of reach', silent('a'), link('a'), 'silence'],
    ['whose replica has not heard it for long cannot write', silent('a'), link('a', 'live', 4000), 'cannot-write'],
    ['behind a pooler that is down still feeds its idle replica', silent('a', { cause: 'refused' }), link('x', 'live', 20_000), 'silence'],
    ["that refuses the login is the watcher's problem", silent('a', { cause: 'watcher' }), link('a', 'down'), 'watcher-problem'],
  ])('%s', (_title, view, fields, state) => {
    expect(statesOf([view, replica('b', fields)])).toEqual([state]);
  });

  it('is not excused by a replica that refuses the login', () => {
    expect(statesOf([primary('a'), replica('b')], [silent('a'), silent('b', { cause: 'watcher' })])).toEqual(['one-truth', 'cannot-write']);
  });
});

it('each shard has its own primary, and a silent server keeps its shard', () => {
  const one = [primary('a', { shard: '1' }), replica('b', { shard: '1' })];
  const graph = replicationGraph([...one, primary('c', { shard: '2' })]);
  expect(findingOf(graph, usualWords, false).sentence).toBe('One truth: each of 2 shards has one leader; 1 follower agrees.');
  expect(findingOf(replicationGraph([...one, silent('c')], 1000, graph), usualWords, false).sentence).toBe(
    'Cannot write in shard 2: no leader answers; c did not answer in time.',
  );
});

it('only voters count towards a majority, including those that are not configured', () => {
  const [learner, arbiter] = [replica('l', { membership: 'learner' }), replica('x', { membership: 'arbiter', receives: false })];
  expect(problems([primary('a'), silent('b'), learner], true)).toContain('no-quorum a,b,l');
  expect(problems([primary('a'), silent('b'), arbiter], true)).toEqual(['silence b']);
  const members = (live: boolean): Partial<Answer> => ({
    members: [
      { name: 'y', live },
      { name: 'z', live: false },
    ],
  });
  expect([problems([primary('a', members(true))], true), problems([primary('a', members(false))], true)]).toEqual([
    ['degraded a'],
    ['no-quorum a'],
  ]);
});

it('a broken link in a cascade is one problem, and a circle follows nobody', () => {
  expect(problems([primary('a'), replica('b', link('a', 'down')), replica('c', link('b'))])).toEqual(['replica-detached b']);
  expect(problems([primary('a'), replica('b', link('c')), replica('c', link('b'))])).toEqual(['replica-detached b', 'replica-detached c']);
  expect(problems([primary('a'), replica('b', link('elsewhere'))])).toEqual(['unverified b']);
});

it('a healthy verdict names what it does not cover', () => {
  const members = [{ name: 'id-b' }, { name: 'id-c', address: 'c:2379' }];
  const views = [
    primary('a', { members }),
    replica('b', { aliases: ['id-b'], notCompared: [{ what: 'data', reason: 'the revision was compacted' }] }),
  ];
  expect(findTruth(views, usualWords).sentence).toBe(
    'One truth: a (epoch 1) is the leader; 1 follower agrees. Not watched: c:2379. Some servers were not compared by their data: the revision was compacted.',
  );
});

describe('a consensus log under another leader', () => {
  const led = (leader: string, epoch: number, position: number, more: Partial<Answer> = {}): readonly Answer[] =>
    ['a', 'b', 'c'].map((node) =>
      server(node, node === leader ? 'primary' : 'standby', epoch, {
        position,
        history: { kind: 'consensus', isCommitted: true },
        ...more,
      }),
    );
  const before = led('a', 3, 100);
  const losesData = (...later: readonly (readonly View[])[]): boolean => statesOf(before, ...later).includes('data-loss');
  const lasting = (views: readonly View[]): readonly (readonly View[])[] => Array.from({ length: 8 }, () => views);

  it.each([2, 3, 4])('has lost data if it stays behind in epoch %i', (epoch) => {
    expect(losesData(...lasting(led('b', epoch, 8)))).toBe(true);
  });

  it('has lost data if it is behind with a new cluster id, or if its epoch has gone back', () => {
    expect([losesData(...lasting(led('b', 4, 8, { cluster: '8' }))), losesData(...lasting(led('b', 2, 500)))]).toEqual([true, true]);
  });

  it('in the same epoch, has lost data at once only if the earlier leader has gone back too', () => {
    const behind = led('b', 3, 99);
    for (const earlier of [led('b', 3, 100)[0] as Answer, silent('a')])
      expect(losesData([earlier, ...behind.slice(1)], led('b', 4, 101))).toBe(false);
    expect(losesData(behind)).toBe(true);
  });

  it('may be applied late, be rolled back in a newer epoch, or be shown by a deposed leader', () => {
    expect(losesData(led('b', 4, 98), ...lasting(led('b', 4, 101)))).toBe(false);
    expect(losesData(...lasting(led('b', 4, 98, { history: { kind: 'consensus' } })))).toBe(false);
    expect(losesData(...lasting([silent('a'), led('b', 2, 50)[1] as Answer, silent('c')]))).toBe(false);
  });
});

it.each<[string, Partial<Answer>, Partial<Answer>, string]>([
  ['a snapshot from before a write', { stored: { keys: 5, wroteAfter: 60 } }, { history: log('y', ['x', 60]) }, 'data-loss'],
  ['a snapshot that lacks only pings', { stored: { keys: 5, wroteAfter: 60 } }, { history: log('y', ['x', 80]) }, 'one-truth'],
  ['a shorter log and fewer keys', { stored: { keys: 52, logBytes: 900 } }, { stored: { keys: 2, logBytes: 90 } }, 'data-loss'],
  ['a rewritten log', { stored: { keys: 52, logBytes: 900 } }, { stored: { keys: 52, logBytes: 90 } }, 'one-truth'],
  ['a drained queue', { stored: { keys: 2, logBytes: 90 } }, { isEmpty: true, stored: { keys: 0, logBytes: 120 } }, 'one-truth'],
  ['far fewer keys', { stored: { keys: 52, lastingKeys: 42 } }, { stored: { keys: 2, loadedKeys: 2 } }, 'data-loss'],
  [
    'a shorter log whose keys have expired',
    { stored: { keys: 501, permanentKeys: 1, logBytes: 900 } },
    { stored: { keys: 1, logBytes: 500 } },
    'one-truth',
  ],
  [
    'no log, where all keys had an expiry',
    { stored: { keys: 500, permanentKeys: 0, logBytes: 900 } },
    { stored: { keys: 0, logBytes: 0 } },
    'data-loss',
  ],
  [
    'a snapshot whose keys have all expired',
    { isEmpty: false, stored: { keys: 500, permanentKeys: 0, lastingKeys: 0 } },
    { isEmpty: true, stored: { keys: 0, loadedKeys: 0, expiredKeys: 500 } },
    'one-truth',
  ],
  ['a few keys less', { stored: { keys: 52, lastingKeys: 42 } }, { stored: { keys: 50, loadedKeys: 50 } }, 'one-truth'],
])('a primary that is stopped cleanly and starts with %s', (_title, before, after, state) => {
  const run = (id: string, more: Partial<Answer>) => [primary('a', { instance: id, history: log(id), isEmpty: false, ...more })];
  expect(statesOf(run('x', before), run('y', after))[1]).toBe(state);
});
