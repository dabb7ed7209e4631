import { Timestamp } from 'mongodb';
import { expect, it } from 'vitest';
import { findTruth } from '../../graph/one-truth.ts';
import { type MongoReport, MongoViews } from './views.ts';
import { mongodbWords } from './words.ts';

const NOW = new Date(1_800_000_000_000);
/** Release 8 of the driver has no fields `high` and `low`. */
const at = (seconds: number) => ({ ts: { toJSON: () => new Timestamp({ t: seconds, i: 1 }).toJSON() } });

/** The report of member `self` of a, b and c. `states` is what it believes of them; DOWN: it does not reach that one. */
function member(
  self: string,
  states: string,
  { term = 1, w = 'majority' as string | number, applied = 9, committed = 9, hosts = 'abc' } = {},
): MongoReport {
  const members = states.split(' ').map((stateStr, i) => ({
    name: hosts[i] as string,
    stateStr,
    health: stateStr === 'DOWN' ? 0 : 1,
    self: hosts[i] === self,
    lastHeartbeatRecv: NOW,
    optime: at(i === 2 ? committed : applied),
  }));
  const isPrimary = members.some((one) => one.self && one.stateStr === 'PRIMARY');
  const status = {
    hello: { setName: 'rs', me: self },
    set: { date: NOW, term, members, optimes: { appliedOpTime: at(applied), lastCommittedOpTime: at(committed) } },
    config: {
      members: members.map(({ name, stateStr }) => ({
        host: name,
        votes: 1,
        arbiterOnly: stateStr === 'ARBITER',
        tags: { dc: name === 'c' ? 'far' : 'near' },
      })),
      settings: { getLastErrorModes: { both: { dc: 2 } } },
    },
    primary: isPrimary ? { blocked: null, w } : null,
  };
  return { node: self, status };
}

const down = (node: string) => ({ node, silence: 'did not answer in time' });
const arbiter = { node: 'c', arbiter: { setName: 'rs', me: 'c', arbiterOnly: true } };
const HEALTHY = 'PRIMARY SECONDARY SECONDARY';
const stateOf = (views: Parameters<typeof findTruth>[0]) => findTruth(views, mongodbWords, true).state;

it.each([
  ['a healthy set without sync sources', ['a', 'b', 'c'].map((self) => member(self, HEALTHY)), 'one-truth'],
  ['an arbiter that shows only its hello', [...['a', 'b'].map((self) => member(self, 'PRIMARY SECONDARY ARBITER')), arbiter], 'one-truth'],
  ['majority writes beside an arbiter alone', [member('a', 'PRIMARY DOWN ARBITER'), down('b'), arbiter], 'cannot-write'],
  ['the same with w: 1', [member('a', 'PRIMARY DOWN ARBITER', { w: 1 }), down('b'), arbiter], 'silence'],
  ['a default write concern that too few members can meet', [member('a', 'PRIMARY SECONDARY DOWN', { w: 3 })], 'cannot-write'],
  ['a primary that only the watcher does not reach', [down('a'), member('b', HEALTHY), member('c', HEALTHY)], 'silence'],
  ['a dead primary', [down('a'), ...['b', 'c'].map((self) => member(self, 'DOWN SECONDARY SECONDARY'))], 'cannot-write'],
  ['a deposed primary', [member('a', HEALTHY), member('b', 'DOWN PRIMARY SECONDARY', { term: 2 })], 'fail-over'],
  ['a member that was forced to be alone', [member('a', HEALTHY), member('c', 'PRIMARY', { term: 2, hosts: 'c' })], 'split-brain'],
  ['a write concern over two datacenters, with no voter to spare', [member('a', 'PRIMARY DOWN SECONDARY', { w: 'both' })], 'degraded'],
  ['the same without the second one', [member('a', 'PRIMARY SECONDARY DOWN', { w: 'both' })], 'cannot-write'],
  ['a server that is no replica set', [{ node: 'a', standalone: {}, writes: 0 }], 'watcher-problem'],
  ['a member that was restarted without its set', [member('a', HEALTHY), { node: 'c', standalone: {}, writes: 0 }], 'fail-over'],
  ['two voters', [member('a', 'PRIMARY SECONDARY')], 'degraded'],
  ['a single member', [member('a', 'PRIMARY')], 'one-truth'],
  ['voters of which none can be elected', [member('a', 'PRIMARY RECOVERING ARBITER', { w: 1 })], 'degraded'],
  ['a rollback', [member('a', HEALTHY), member('b', 'PRIMARY ROLLBACK SECONDARY')], 'diverged'],
])('%s', (_title, reports, state) => expect(stateOf(new MongoViews().of(reports, 0))).toBe(state));

it('writes hang once the commit point has stood still for 4 s, and not while it only lags', () => {
  const stateAfter = (committed: (second: number) => number) => {
    const views = new MongoViews();
    return [0, 3, 4].map((second) =>
      stateOf(views.of([member('a', HEALTHY, { applied: 100, committed: committed(second) })], 1000 * second)),
    );
  };
  expect(stateAfter(() => 9)).toEqual(['one-truth', 'one-truth', 'cannot-write']);
  expect(stateAfter((second) => second)).toEqual(['one-truth', 'one-truth', 'one-truth']);
});

it('a member that answers but stands still does not count towards a numeric write concern', () => {
  const views = new MongoViews();
  const reports = [member('a', HEALTHY, { w: 3, applied: 100 })];
  expect([0, 4000].map((nowMs) => stateOf(views.of(reports, nowMs)))).toEqual(['one-truth', 'cannot-write']);
});
