import { expect, it } from 'vitest';
import { outlineOfTestEntry } from '../../recording/index.ts';
import { matchesRoute, messageOf, patternOf } from './routes.ts';
import { type SeenRequest, Selection } from './selection.ts';
import { type WritingStep, writesOf } from './writes.ts';

const requestOf = (method: string, path: string) => messageOf({ method, path, headers: {}, body: Buffer.alloc(0) });

function seen(
  line: string,
  tables: readonly string[],
  { file = 'a', body = '', statement = '', user = '' } = {},
): Omit<SeenRequest, 'key'> {
  const [method = '', pattern = ''] = line.split(' ');
  const effects = tables.map((place) => ({ kind: 'insert' as const, place }));
  const response = { status: 200, headers: [], body, isBinary: false };
  return {
    test: { file, title: '' },
    pattern,
    statements: [...tables, statement],
    rowWrites: [],
    readTables: ['seats'],
    isRolledBack: false,
    entry: { startedMs: 0, request: { ...requestOf(method, pattern), body: user }, response, effects, mail: [] },
  };
}

function select(...requests: readonly Omit<SeenRequest, 'key'>[]): Selection {
  const selection = new Selection([]);
  for (const [i, request] of requests.entries()) selection.add({ ...request, key: String(i) });
  return selection;
}

it('a route gets a further operation for each new table, up to three, and the rest is listed', () => {
  const { operations, writingCount, notTested } = select(
    ...['orders', 'orders', 'coupons', 'gifts', 'notes'].map((table) => seen('POST /orders', [table])),
  );
  expect(operations.map(({ name }) => name)).toEqual(['createOrder', 'createOrderWithCoupon', 'createOrderWithGift']);
  expect([writingCount, notTested]).toEqual([5, [expect.stringContaining('POST /orders, where they send other statements')]]);
});

it('a request that takes another branch to the same table is a further operation', () => {
  const branches = ['deposit', 'withdraw', 'deposit'].map((statement) => seen('POST /payments', ['wallets'], { statement }));
  expect(select(...branches).operations.map(({ name }) => name)).toEqual(['createPayment', 'createPaymentVariant']);
});

it('the first success and the first refusal of another user race with the request before them', () => {
  const book = (user: string) => seen('POST /book', ['seats'], { user });
  const requests = [...['alice', 'alice', 'bob', 'carol'].map(book), seen('POST /book', [], { user: 'dave', body: '{"error":"full"}' })];
  expect(select(...requests).operations.map(({ name, key, winner }) => [name, key, winner?.key])).toEqual([
    ['book', '0', undefined],
    ['bookRival', '2', '1'],
    ['bookRival2', '4', '3'],
  ]);
});

it('the partners of an operation are those that its own test has used, although another test has made them operations', () => {
  const [order, pay] = [seen('POST /orders', ['orders'], { file: 'b' }), seen('POST /payments', ['payments'], { file: 'b' })];
  expect(select(seen('POST /orders', ['orders']), seen('POST /users', ['users']), order, pay).operations.at(-1)?.partners).toEqual([
    'createOrder',
  ]);
});

it('refused requests, requests without writes and reads that extend a session are listed, and are no operations', () => {
  const reads = ['GET /users', 'GET /orders'].map((line) => seen(line, ['sessions']));
  const { operations, notTested } = select(seen('POST /orders', ['log'], { body: '{"error":"no"}' }), seen('POST /search', []), ...reads);
  expect([operations, ...notTested]).toEqual([
    [],
    'the requests POST /orders, which were refused in every test',
    'the requests POST /search, which changed no data before their answers',
    expect.stringContaining('GET /users, GET /orders, which read'),
  ]);
});

it("the framework's pattern decides which segments are parameters, except for a wildcard and in a mount path", () => {
  expect(patternOf(requestOf('PUT', '/alias/first?a=1'), '/alias/:name')).toBe('/alias/{}');
  expect(patternOf(requestOf('PUT', '/members/profile'), '/members/profile')).toBe('/members/profile');
  expect(patternOf(requestOf('POST', '/shops/12/auth/login'), '/shops/:id/auth/*')).toBe('/shops/{}/auth/login');
  expect(patternOf(requestOf('POST', '/shops/12/orders'), '/shops/12/orders')).toBe('/shops/{}/orders');
  expect(['/alias/b?c', '/other/b', '/alias/b/c'].map((path) => matchesRoute('/alias/{}', path))).toEqual([true, false, false]);
});

it('a write in a transaction counts only with its commit, and a write that has matched no row never does', () => {
  const write: WritingStep = { kind: 'write', peer: 'postgres', text: 'DELETE FROM t', writes: ['postgres t'], isInTransaction: true };
  const commit: WritingStep = { ...write, kind: 'commit', text: 'COMMIT', isInTransaction: false };
  expect(writesOf([write])).toEqual({ effects: [], hasUncommitted: true });
  expect(writesOf([write, commit])).toEqual({ effects: [{ kind: 'delete', place: 't' }], hasUncommitted: false });
  expect(writesOf([{ ...write, hasChangedNothing: true }, commit]).effects).toEqual([]);
});

it('operations keep the names of the recording, which holds no value of their requests or answers', () => {
  const requests = [
    seen('POST /orders', ['orders'], { user: 'Private', body: 'Private' }),
    seen('POST /orders', ['coupons']),
    seen('POST /graphql', ['users'], { user: '{"query":"mutation { invite(who: Private) { id } }"}' }),
  ];
  const names = ['buy', 'createOrderWithCoupon', 'welcome'];
  const saved = requests.map(({ entry, pattern }, i) => outlineOfTestEntry({ ...entry, name: names[i] }, pattern));
  const selection = new Selection([], saved);
  expect(requests.map((request, i) => selection.add({ ...request, key: String(i) })?.name)).toEqual(names);
  expect(saved.filter(({ request }) => !selection.covers(request))).toEqual([]);
  expect(JSON.stringify(saved)).not.toContain('Private');
});

it('a request that writes too many rows is named, and is no operation', () => {
  const { operations, notTested } = select({ ...seen('POST /imports', ['seats']), writtenRows: 10_001 });
  expect([operations, notTested]).toEqual([[], ['the requests POST /imports, which wrote more than 10,000 rows']]);
});
