import { expect, it } from 'vitest';
import type { Listed } from './member.ts';
import { obstaclesIfKept, type SideStatus } from './obstacles.ts';

const entry = (name: string, more: Partial<Listed> = {}): Listed => ({ ID: name, name, peerURLs: [`http://${name}:2380`], ...more });

function sideOf(names: string[], list: Listed[], { version = '3.5.1', alarm = '', quotaBytes = 200 } = {}): SideStatus {
  const [node = '', ...followers] = names;
  return {
    side: { node, leads: true, epoch: 1, position: 1, followers, history: node, forks: {} },
    members: names.map((name) => ({ node: name, id: name, version, databaseBytes: 100, quotaBytes, forceSetting: 'no-flag' })),
    list,
    alarms: alarm === '' ? [] : [{ memberID: node, alarm }],
  };
}

const three = ['a', 'b', 'c'].map((name) => entry(name));
const [kept, loser] = [sideOf(['a', 'b'], three), sideOf(['c'], [entry('c')])];
const learner = entry('d', { isLearner: true });

it('nothing stands in the way of replacing a voter, or a voter and then a learner', () => {
  expect(obstaclesIfKept(kept, [loser])).toEqual([]);
  expect(obstaclesIfKept(loser, [sideOf(['a', 'b', 'd'], [...three, learner])])).toEqual([]);
});

it.for([
  ['a learner of the kept side', sideOf(['a', 'b', 'd'], [...three, learner]), loser, 'no second one beside d'],
  ['a voter that is down', sideOf(['a', 'b'], [...three, entry('e')]), loser, 'the voter e is not connected'],
  ['a peer address that is taken', sideOf(['a'], [entry('a'), entry('c', { ID: 'new' })]), loser, 'the peer address http://c:2380'],
  ['a full database', sideOf(['a', 'b'], three, { alarm: 'NOSPACE' }), loser, 'the alarm NOSPACE'],
  ['a loser of an older release', kept, sideOf(['c'], [entry('c')], { version: '3.4.23' }), 'runs etcd 3.4.23'],
  ['a loser two releases ahead', kept, sideOf(['c'], [entry('c')], { version: '3.7.0' }), 'more than one release ahead'],
  ['an unknown version', kept, sideOf(['c'], [entry('c')], { version: 'dev' }), 'knows only etcd 3'],
  ['a quota below the kept data', kept, sideOf(['c'], [entry('c')], { quotaBytes: 50 }), 'quota of 50 bytes'],
  ['no room to raise the revision', loser, { ...kept, side: { ...kept.side, position: 900 } }, 'no room for the 899 writes'],
  ['a repeated name', kept, sideOf(['c'], [entry('c', { name: 'a' })]), 'several members have the name a'],
  ['a local peer address', sideOf(['a'], [entry('a', { peerURLs: ['http://localhost:2380'] })]), loser, 'other hosts cannot reach'],
  ['a loser in no member list', sideOf(['a'], [entry('a')]), sideOf(['c'], []), 'in no member list'],
] as const)('%s is an obstacle', ([, winner, other, text]) => {
  expect(obstaclesIfKept(winner, [other])).toEqual([expect.stringContaining(text)]);
});
