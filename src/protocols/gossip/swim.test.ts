import { expect, it } from 'vitest';
import { Random } from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import { defaultSwimConfig, type Member, Swim, type SwimIndication, type SwimMessage } from './index.ts';

const SECOND = 1_000_000;

/** A group whose members know each other. */
function groupOf(size: number, seed = 1) {
  const ids = Array.from({ length: size }, (_, i) => i + 1);
  const random = new Random(seed, 'swim');
  const deaths: [by: number, of: number][] = [];
  const links = { pass: (_from: number, _to: number, _message: SwimMessage): boolean => true };
  const group = new TestCluster<SwimMessage, never, SwimIndication, Swim>(ids, (id) => new Swim(id, { ...defaultSwimConfig, seeds: [1] }), {
    choose: (_id, n) => random.below(n),
    linkUs: (from, to, message) => (links.pass(from, to, message as SwimMessage) ? [1000] : []),
    indication: (id, { member }) => void (member.status === 'dead' && deaths.push([id, member.id])),
  });
  const node = (id: number) => group.node(id) as Swim;
  const whole = () => ids.every((id) => node(id).members.filter(({ status }) => status === 'alive').length === size);
  const tell = (id: number, ...members: Member[]) =>
    group.host(id).message(2, { type: 'news', news: members.map((member) => ({ member, by: 2 })) });
  for (const id of ids) group.start(id);
  group.run(70 * SECOND);
  expect(whole()).toBe(true);
  return { ids, group, node, whole, tell, deaths, links };
}

it.each([1, 2, 3])('after a partition no member takes one of its own side for dead (seed %d)', (seed) => {
  const { group, node, whole, deaths, links } = groupOf(8, seed);
  links.pass = (from, to) => from % 2 === to % 2;
  group.run(200 * SECOND);
  expect(node(1).members.map(({ id }) => id)).toEqual([1, 3, 5, 7]);
  links.pass = () => true;
  expect(group.run(defaultSwimConfig.exchangeUs + 5 * SECOND, whole)).toBe(true);
  expect(deaths.filter(([by, of]) => by % 2 === of % 2)).toEqual([]);
});

it('members that have come and gone slow no news down, and only a thousand are remembered', () => {
  const { ids, group, node, tell, links } = groupOf(3);
  const former = Array.from({ length: 1200 }, (_, i) =>
    (['alive', 'dead'] as const).map((status) => ({ id: 100 + i, incarnation: 1, status, tags: null })),
  );
  tell(1, ...former.flat());
  let longest = 0;
  links.pass = (_from, _to, message) => {
    if (message.type === 'state') longest = Math.max(longest, message.members.length);
    return true;
  };
  group.run(60.5 * SECOND);
  group.ask(1, { id: 1, session: 0, mode: 'admin', op: { f: 'tags', tags: 'new' } }, 0);
  expect(group.run(SECOND / 10, () => ids.every((id) => node(id).members[0]?.tags === 'new'))).toBe(true);
  expect(longest).toBe(1003);
});

it('a member that stood still reads the answer of a suspect before it takes it for dead', () => {
  const { group, node, tell, deaths, links } = groupOf(2);
  group.run(SECOND / 4);
  links.pass = () => false;
  const other = node(1).members[1] as Member;
  tell(1, { ...other, status: 'suspect' });
  group.crash(2);
  group.run(3.99 * SECOND);
  group.nowUs += 10 * SECOND;
  group.run(1000);
  expect(deaths).toEqual([]);
  expect(group.run(10 * SECOND, () => deaths.length > 0)).toBe(true);
});

it('each member is pinged once in each round, which the bound on stale answers relies on', () => {
  const { group, links } = groupOf(6);
  const pinged: number[] = [];
  links.pass = (from, to, { type }) => {
    if (from === 1 && type === 'ping') pinged.push(to);
    return true;
  };
  group.run(30 * SECOND);
  for (let i = 0; i < 25; i++) expect(pinged.slice(i, i + 5).sort()).toEqual([2, 3, 4, 5, 6]);
});

it('members that restart at once with clocks that were set back outbid their former selves', () => {
  const { ids, group, node, whole } = groupOf(6);
  for (const id of ids.slice(1)) group.start(id);
  group.run(SECOND);
  for (const id of ids.slice(1)) group.crash(id);
  expect(group.run(200 * SECOND, () => node(1).members.length === 1)).toBe(true);
  for (const id of ids.slice(1)) {
    group.setClock(id, -group.nowUs);
    group.start(id);
  }
  expect(group.run(2 * SECOND, whole)).toBe(true);
});
