/** A session that moves between three regions, of which one may be cut off. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Reply, Value } from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import { type CausalMessage, CausalStore, type Changes, type Learnt, type SessionToken, type Write } from './index.ts';

const REGIONS = [1, 2, 3];
const CLIENT = 9;
const [EXCHANGE_US, WAIT_US] = [200_000, 300_000];

let cut: number | null;
let replies: Reply[];
let cluster: TestCluster<CausalMessage<Write>, Changes<Write>, Learnt<Write>>;

beforeEach(() => {
  cut = null;
  replies = [];
  cluster = new TestCluster(REGIONS, (id) => new CausalStore(id, REGIONS, { exchangeUs: EXCHANGE_US, waitUs: WAIT_US }), {
    linkUs: (from, to) => (from === cut || to === cut ? [] : [10_000]),
    reply: (_from, _to, reply) => replies.push(reply),
  });
  for (const region of REGIONS) cluster.start(region);
});

/** Asks and waits for at most a second. */
function ask(region: number, op: { readonly [name: string]: Value }, mode: 'write' | 'stale'): Reply | undefined {
  replies = [];
  cluster.ask(region, { id: 1, session: 1, op, mode }, CLIENT);
  cluster.run(1_000_000, () => replies.length > 0);
  return replies[0];
}

const answerOf = (reply: Reply | undefined): { readonly value: Value; readonly token: SessionToken } =>
  reply?.value as unknown as { readonly value: Value; readonly token: SessionToken };
const tokenOf = (reply: Reply | undefined): Value => answerOf(reply).token as unknown as Value;

describe('a session that moves', () => {
  it('waits in the new region for its own write, and no longer', () => {
    const token = tokenOf(ask(1, { key: 'cart', value: 'milk' }, 'write'));
    const askedUs = cluster.nowUs;
    expect(answerOf(ask(2, { key: 'cart', token }, 'stale')).value).toBe('milk');
    expect(cluster.nowUs - askedUs).toBe(10_000);
  });

  it('is refused in one sentence after the bounded time if the region is cut off', () => {
    cut = 2;
    const token = tokenOf(ask(1, { key: 'cart', value: 'milk' }, 'write'));
    const askedUs = cluster.nowUs;
    expect(ask(2, { key: 'cart', token }, 'stale')).toMatchObject({
      outcome: 'fail',
      code: 'LC_BEHIND',
      value: 'region 2 has 0 of the 1 writes of region 1 that this session needs: ask later, or in region 1',
    });
    expect(cluster.nowUs - askedUs).toBe(WAIT_US);
  });

  it('gets an old value at once if it does not ask for its own writes', () => {
    cut = 2;
    const token = tokenOf(ask(1, { key: 'cart', value: 'milk' }, 'write'));
    expect(answerOf(ask(2, { key: 'cart', token, guarantees: ['monotonic-reads'] }, 'stale')).value).toBeNull();
  });
});

describe('a region that is cut off', () => {
  it('serves reads and writes, and gets what it missed once the links are back; the later write wins everywhere', () => {
    cut = 3;
    ask(3, { key: 'price', value: 10 }, 'write');
    cluster.run(1000);
    ask(1, { key: 'price', value: 12 }, 'write');
    ask(1, { key: '__proto__', value: 'a key like any other' }, 'write');
    expect(answerOf(ask(3, { key: 'price' }, 'stale')).value).toBe(10);
    cut = null;
    cluster.run(EXCHANGE_US * 2);
    for (const region of REGIONS) {
      expect(answerOf(ask(region, { key: 'price' }, 'stale')).value).toBe(12);
      expect(answerOf(ask(region, { key: '__proto__' }, 'stale')).value).toBe('a key like any other');
    }
  });

  it('has everything after a restart, also after a checkpoint', () => {
    cut = 3;
    for (let i = 1; i <= 1500; i++) ask(3, { key: `k${i % 7}`, value: i }, 'write');
    expect(cluster.journal(3).records().length).toBeLessThan(1000);
    cluster.start(3);
    expect(answerOf(ask(3, { key: 'k2' }, 'stale')).value).toBe(1500);
  });
});

describe('bad requests are refused in one sentence', () => {
  it.each([
    [{}, 'a key is a text, not null'],
    [{ key: 7 }, 'a key is a text, not 7'],
    [{ key: 'a', token: { seen: [1], wrote: [0] } }, /^the token {"seen":\[1\],"wrote":\[0\]} is not from these 3 regions: /],
    [{ key: 'a', token: { seen: [0, 0, -1], wrote: [0, 0, 0] } }, /^the token .* is not from these 3 regions: /],
    [{ key: 'a', token: null }, /^the token null is not from these 3 regions: /],
    [{ key: 'a', guarantees: ['read-my-writes'] }, /^there is no guarantee "read-my-writes": choose from read-your-writes, /],
    [{ key: 'a', guarantees: 'all' }, /^there is no guarantee "all": choose from /],
  ])('%j', (op, sentence) => {
    const reply = ask(1, op as { readonly [name: string]: Value }, 'stale');
    expect(reply).toMatchObject({ outcome: 'fail', code: 'LC_USAGE', value: expect.stringMatching(sentence) });
  });
});
