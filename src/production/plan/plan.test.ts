import { describe, expect, it } from 'vitest';
import { answer, latencyOf, leaderPlaces, missShare, outagesOf, type Plan, type PlanInput, parsePlan, placementAdvice } from './index.ts';

const noFile = (): never => {
  throw new Error('no file is named');
};
const planOf = (input: Omit<PlanInput, 'plan' | 'name'>): Plan => parsePlan({ plan: 1, name: 'test', ...input }, 'test', noFile);

/** Three regions 10, 100 and 100 ms apart. */
const roundTrips = [
  { between: ['a', 'b'], ms: 10 },
  { between: ['a', 'c'], ms: 100 },
  { between: ['b', 'c'], ms: 100 },
] as const;
const three = { nodes: { a: 1, b: 1, c: 1 }, roundTrips, tail: 1 };

describe('how long clients wait', () => {
  it.each([
    ['raft', 'a', [11, 20, 110]],
    ['raft', 'c', [200, 200, 101]],
    // Each replica asks the nearest other one.
    ['quorum', 'a', [11, 11, 101]],
    ['2pc', 'a', [101, 110, 200]],
    ['eventual', 'a', [1, 1, 1]],
  ] as const)('%s, led from %s', (protocol, leader, writes) => {
    const { clients } = latencyOf(planOf({ ...three, protocol, leader }));
    expect(clients.map(({ median }) => median.write)).toEqual(writes);
    // Without a tail, p99 is the median.
    for (const { median, p99 } of clients) expect(p99.write).toBeCloseTo(median.write, 6);
  });

  it('PBFT waits for three of four in two rounds, and for three equal answers', () => {
    const nodes = { a: 2, b: 1, c: 1 };
    const { clients } = latencyOf(planOf({ ...three, nodes, protocol: 'pbft', leader: 'a' }));
    // Request 0.5, proposal to b 5, prepare of a to b 0.5 more. Commits of a follow the prepare of b, and reach b at 15.5; its answer 5.
    expect(clients[0]?.median.write).toBeCloseTo(20.5, 6);
  });

  it('the leader stands where writes take the shortest time on average', () => {
    const [best, ...others] = leaderPlaces(planOf({ ...three, clients: { c: 1 } }));
    expect(best.leader.region).toBe('c');
    for (const other of others) expect(other.meanWriteMs).toBeGreaterThanOrEqual(best.meanWriteMs);
  });

  it('p99 of one round trip is what was measured', () => {
    const measured = [{ between: ['a', 'b'], ms: 100, p99Ms: 150 }] as const;
    const { clients } = latencyOf(planOf({ nodes: { a: 1 }, clients: { b: 1 }, roundTrips: measured, protocol: 'eventual' }));
    expect(clients[0]?.median.write).toBe(100);
    expect(clients[0]?.p99.write).toBeGreaterThan(145);
    expect(clients[0]?.p99.write).toBeLessThan(155);
  });
});

describe('what stops it', () => {
  it('two of three nodes in regions of their own', () => {
    const { writes } = outagesOf(planOf({ ...three, up: { node: 90, zone: 100, region: 100 } }));
    expect(writes.unavailable).toBeCloseTo(0.1 ** 3 + 3 * 0.1 ** 2 * 0.9, 12);
    expect(writes.unavailableIfIndependent).toBeCloseTo(writes.unavailable, 12);
    expect(writes.losses.map(({ lost }) => lost)).toEqual([
      ['a node in a', 'a node in b'],
      ['a node in a', 'a node in c'],
      ['a node in b', 'a node in c'],
    ]);
  });

  it('a majority in one region is lost with it, which the naive figure hides', () => {
    const { writes } = outagesOf(planOf({ ...three, nodes: { a: 2, b: 1 }, up: { node: 100, zone: 100, region: 99 } }));
    expect(writes.unavailable).toBeCloseTo(0.01, 12);
    expect(writes.unavailableIfIndependent).toBeLessThan(0.001);
    expect(writes.losses[0]).toEqual({ lost: ['a'], chance: expect.closeTo(0.01, 12) });
  });
});

describe('advice', () => {
  it('a third region makes it survive the loss of any one', () => {
    const plan = planOf({ nodes: { frankfurt: 2, virginia: 1 }, clients: { frankfurt: 2, virginia: 1 }, needs: { survives: 'region' } });
    const [best] = placementAdvice(plan).better;
    expect(best?.needs).toMatchObject([{ need: 'survives', met: true }]);
    expect(new Set(best?.plan.nodes.map((node) => node.region)).size).toBe(3);
  });

  it('needs that exclude each other are named, with the nearest that is possible', () => {
    const plan = planOf({ ...three, clients: { a: 1 }, needs: { writeMs: 5, survives: 'region' } });
    const { clashes } = placementAdvice(plan);
    expect(clashes).toMatchObject([{ need: { need: 'writeMs' }, other: { need: 'survives' } }]);
    expect(clashes[0]?.nearest.clients[0]?.median.write).toBe(11);
  });

  it('a need that no placement meets is named', () => {
    const { clashes } = placementAdvice(planOf({ ...three, needs: { writeMs: 0.1 } }));
    expect(clashes).toMatchObject([{ need: { need: 'writeMs' }, other: null }]);
  });

  it('reads that miss the newest write: C(N-W, R) / C(N, R)', () => {
    expect(missShare(3, 1, 1)).toBeCloseTo(2 / 3, 12);
    expect(missShare(5, 2, 2)).toBeCloseTo(3 / 10, 12);
    expect(missShare(3, 2, 2)).toBe(0);
  });

  it('overselling: rate x window x popularity / stock', () => {
    const stock = { name: 's', kind: 'stock', requestsPerSecond: 1000, popularity: 0.01, items: 10_000, windowMs: 200 } as const;
    const [item] = answer(planOf({ ...three, data: [stock] })).data;
    expect(item?.oversold?.share).toBeCloseTo(0.0002, 12);
    expect(item?.oversold?.perSellOut).toBeCloseTo(2, 12);
    expect(item?.oversold?.perDay).toBeCloseTo(17_280, 6);
  });

  const sale = { name: 's', kind: 'stock', requestsPerSecond: 1000, popularity: 0.01, items: 10_000, windowMs: 200 } as const;
  const costOf = (more: object) => answer(planOf({ ...three, data: [{ ...sale, ...more }] })).data[0]?.oversold?.cost;
  const near = (value: number): unknown => expect.closeTo(value, 4);

  it('the cost of one oversold item gives the cost of lag for a day and for each millisecond', () => {
    expect(costOf({})).toBeUndefined();
    expect(costOf({ oversoldItemCost: 25 })).toEqual({
      perItem: 25,
      perSellOut: near(50),
      perDay: near(432_000),
      perDayPerMs: near(2160),
      cappedFromMs: 10_000,
    });
  });

  it.each([0.5, 200, 9999, 10_000, 60_000])('at a lag of %d ms, the cost for each millisecond is what one more adds', (windowMs) => {
    const [now, later] = [windowMs, windowMs + 1].map((ms) => costOf({ oversoldItemCost: 25, windowMs: ms }));
    expect(now?.perDayPerMs).toBeCloseTo(Number(later?.perDay) - Number(now?.perDay), 4);
  });

  it('the limit of one sell-out does not limit the cost of a day', () => {
    const cost = costOf({ oversoldItemCost: 2, items: 10, popularity: 0.5, windowMs: 1000 });
    // Two further regions sell the stock once more, and the daily demand for the item is 43.2 million.
    expect(cost).toMatchObject({ perSellOut: 2 * 20, perDay: 2 * 43_200_000, perDayPerMs: 0, cappedFromMs: 10 });
  });

  it.each([
    [{ oversoldItemCost: 0 }, '`data[0].oversoldItemCost` must be more than 0, not 0'],
    [{ oversoldItemCost: '$25' }, '`data[0].oversoldItemCost` must be a number, not "$25"'],
    [{ oversoldItemCost: Number.NaN }, '`data[0].oversoldItemCost` must be a number'],
    [{ oversoldItemCost: 25, items: undefined }, '`data[0].items` is required with `oversoldItemCost: 25`'],
  ])('a plan with the stock %o is refused', (more, sentence) => expect(() => costOf(more)).toThrow(sentence));

  it('data gets another protocol if that of the plan is too weak, or stronger and slower than needed', () => {
    const data = [
      { name: 'cart', kind: 'cart' },
      { name: 'feed', kind: 'feed' },
      { name: 'money', kind: 'money' },
    ] as const;
    const stores = (protocol: Plan['protocol']): (string | null)[] =>
      answer(planOf({ ...three, protocol, data })).data.map(({ store }) => store && `${store.because} ${store.protocol}`);
    expect(stores('raft')).toEqual(['sooner causal', 'sooner eventual', null]);
    expect(stores('causal')).toEqual([null, null, 'stronger raft']);
    expect(stores('eventual')).toEqual(['stronger causal', null, 'stronger raft']);
    expect(stores('quorum')).toEqual(['sooner causal', 'sooner eventual', 'stronger raft']);
    expect(stores('pbft')).toEqual([null, null, null]);
    const [cart] = answer(planOf({ ...three, data })).data;
    expect(cart?.store).toMatchObject({ meanWriteMs: 1 });
  });
});

describe('bad input gets one sentence', () => {
  const withTable =
    (table: string): (() => Plan) =>
    () =>
      parsePlan({ plan: 1, name: 't', nodes: { a: 1, b: 1 }, roundTrips: 'rtt.csv' }, 'p', () => table);
  it.each([
    [{ nodes: { franfurt: 3, paris: 1 } }, 'test: "franfurt" is not a known city or cloud region: did you mean frankfurt?'],
    [{ nodes: { frankfurt: 0 } }, 'test: `nodes.frankfurt` must be at least 1, not 0'],
    [{ nodes: {} }, 'test: `nodes` must be 1 to 200 nodes, not 0'],
    [{ nodes: { paris: 3 }, leader: 'london' }, 'test: `leader` must be a node that can lead, or its region (paris), not "london"'],
    [{ nodes: { paris: 3 }, quorum: { reads: 2, writes: 4 } }, 'test: `quorum.writes` must be at most 3, the votes of all nodes, not 4'],
    [
      { nodes: { paris: 3 }, quorum: { reads: 3, writes: 1 } },
      'test: `quorum.writes` must be at least 2, or two writes miss each other, not 1',
    ],
    [
      { nodes: { paris: 3 }, quorum: { reads: 1, writes: 2 } },
      'test: `quorum.reads` must be at least 2, or a read misses the newest write, not 1',
    ],
    [{ nodes: { paris: 1 }, roundTrips: [{ between: ['paris', 'b'], ms: -4 }] }, 'test: `roundTrips[0].ms` must be more than 0, not -4'],
  ])('%j', (input, sentence) => expect(() => planOf(input as never)).toThrow(sentence));

  it.each([
    ['x;a;b\na;0;10,5\nb;10,5;0', 10.5],
    ['\uFEFF,a,b\r\na,,12\r\nb,13,\r\n', 12.5],
    ['a\tb\t81.5 ms\t90\n', 81.5],
    ['from,to,median\n"a","b",9\n', 9],
  ])('round trips as people save them: %j', (table, ms) =>
    expect(withTable(table)().roundTrips.find(({ between: [from, to] }) => from !== to)?.ms).toBe(ms),
  );

  it.each([
    [',a,b\na,0,ten\nb,10,0', 'rtt.csv:2: a round trip must be a number of milliseconds above 0, not "ten"'],
    [',a,b\na,0,0\nb,0,0', 'rtt.csv:2: a round trip must be a number of milliseconds above 0, not "0"'],
    [',a,b\na,0,10,5\nb,10,5,0', 'rtt.csv:2: there are more numbers than regions in the first line: where numbers have decimal commas'],
    ['a,b,10,5', 'rtt.csv:1: the p99, 5 ms, is less than the median, 10 ms: where numbers have decimal commas'],
    [',a,b\na,0,10\nbb,10,0', 'rtt.csv:3: "bb" has a row, but no column: there are a, b'],
    [',a,a\na,0,10\nb,10,0', 'rtt.csv: "a" has two columns'],
    ['a,paris,10', 'p: `roundTrips` has none between the regions of the plan (a, b), only between a, paris: use the same names'],
    [',a,b\na,0,10\nb,50,0', 'rtt.csv:2: a to b takes 10 ms, but b to a 50 ms: a round trip is the same from both ends'],
    [',a,b,c\na,0,10,\nb,10,0,', 'rtt.csv: there is no round trip between a and c'],
    ['a b 10', 'rtt.csv: there are no columns'],
  ])('%j', (table, sentence) => expect(withTable(table)).toThrow(sentence));
});
