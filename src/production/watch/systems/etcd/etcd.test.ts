import { describe, expect, it } from 'vitest';
import { findTruth } from '../../graph/one-truth.ts';
import type { Silence } from '../../polling/view.ts';
import { comparisonsOf } from './digests.ts';
import type { Status } from './status.ts';
import { etcdViews } from './views.ts';
import { etcdWords } from './words.ts';

/** The member with the id 4 is a learner. */
const member = (id: number, leader: number, term: number, members: readonly number[]): Status => ({
  ...{ node: `m${id}:2379`, cluster: '7', id: `${id}`, leader: `${leader}`, term, applied: 9, revision: 5 },
  ...{ version: '3.5.16', isLearner: id === 4, alarms: [] },
  members: members.map((each) => ({ id: `${each}`, address: `m${each}:2379`, isLearner: each === 4 })),
});
const silent = (id: number): Silence => ({ node: `m${id}:2379`, silence: 'did not answer in time' });
const stateOf = (...told: readonly (Status | Silence)[]): string => findTruth(etcdViews(told), etcdWords, true).state;

describe('two leaders in different terms', () => {
  it.each([
    ['the same members', [1, 2, 3], 'fail-over'],
    ['one member more', [1, 2, 3, 5], 'fail-over'],
    ['a forced new cluster', [2], 'split-brain'],
  ])('%s', (_, members, state) => {
    expect(stateOf(member(1, 1, 2, [1, 2, 3]), member(2, 2, 3, members), member(3, 1, 2, [1, 2, 3]))).toBe(state);
  });
});

it('a silent learner and a removed member do not count against the majority', () => {
  const all = [1, 2, 3, 4];
  expect(stateOf(member(1, 1, 2, all), member(2, 1, 2, all), silent(3), silent(4))).toBe('silence');
  expect(stateOf(member(1, 1, 2, [1]), silent(2), silent(3))).toBe('silence');
  expect(stateOf(member(1, 1, 2, all), silent(2), silent(3), member(4, 1, 2, []))).toBe('no-quorum');
});

it('hashes are compared only at one revision and compaction, and the rest is shown as not compared', () => {
  const hash = (value: number, compactRevision = 3) => ({ hash: value, revision: 9, compactRevision });
  const results = (hashes: Parameters<typeof comparisonsOf>[0], versions = ['a', 'a', 'a']) =>
    comparisonsOf(hashes, versions).map(({ digest, notCompared }) => digest?.value ?? notCompared?.[0]?.reason);
  expect(results([hash(1), hash(2), hash(3, 4)])).toEqual(['1', '2', 'no other member had the same revision and compaction']);
  expect(results([hash(1), hash(1), 'LC_TIMEOUT'])).toEqual(['1', '1', 'HashKV failed (LC_TIMEOUT)']);
  expect(results([hash(1), hash(1), hash(2)], ['a', 'a', 'b'])[2]).toBe('the hashes differ, but so do the versions of etcd');
});

it('a voter that was added and never started is reported, and counts against the majority', () => {
  const added = (id: number): Status => {
    const status = member(id, 1, 2, [1, 2, 3]);
    return { ...status, members: [...status.members, { id: '5', address: 'm5:2380', isLearner: false, isUnstarted: true }] };
  };
  expect([stateOf(added(1), added(2), added(3)), stateOf(added(1), added(2), silent(3))]).toEqual(['degraded', 'no-quorum']);
});

it('a removed member that is still configured is called so', () => {
  expect(findTruth(etcdViews([member(1, 1, 2, [1]), silent(2)]), etcdWords, true).sentence).toContain('not in the member list');
});
