/** An ordinary recording gives the races that need another user, other values or a whole flow. Their fixes pass. */
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { expectFinding, LAST_ADMIN, LEAVING_ADMINS, type OrdinaryUse, PROPOSED_NUMBER, recordUse, SEAT } from './ordinary-uses.ts';

const coupon = (limit: number): OrdinaryUse => ({
  schema: `CREATE TABLE coupons (code text PRIMARY KEY, uses int); INSERT INTO coupons VALUES ('spring', 0);
    CREATE TABLE carts (id serial PRIMARY KEY, code text, discount int)`,
  routes: `async carts({ body, sql }) {
    if ((await sql('SELECT uses FROM coupons WHERE code = $1', [body.code]))[0].uses >= ${limit}) return 409;
    return (await sql('INSERT INTO carts (code) VALUES ($1) RETURNING id', [body.code]))[0];
  },
  async pay({ id, sql }) {
    const [{ code }] = await sql('SELECT code FROM carts WHERE id = $1 AND discount IS NULL FOR UPDATE', [id]);
    const used = await sql('UPDATE coupons SET uses = uses + 1 WHERE code = $1' + (FIXED ? ' AND uses < ${limit}' : '') + ' RETURNING 1', [code]);
    await sql('UPDATE carts SET discount = $1 WHERE id = $2', [10 * used.length, id]);
  }`,
  client: "await send('/carts/' + (await send('/carts', { code: 'spring' })).id + '/pay', {});",
  finding: 'race:payCart+payCart:coupons',
  details: /One client sends createCart/,
});

const preferences = (guard = ''): OrdinaryUse => ({
  schema: `CREATE TABLE profiles (id int PRIMARY KEY, options jsonb); INSERT INTO profiles VALUES (1, '{"mail": false, "sms": false}')`,
  routes: `async configure({ body, sql, lock }) {
    if (Object.keys(body).some((key) => !['mail', 'sms'].includes(key)) ${guard}) return 400;
    await lock();
    const [{ options }] = await sql('SELECT options FROM profiles WHERE id = 1');
    await sql('UPDATE profiles SET options = $1 WHERE id = 1', [{ ...options, ...body }]);
  }`,
  client: "await send('/configure', { mail: true });",
  finding: 'race:configure+configure:profiles',
  details: /sends sms in place of mail/,
});

/** `count` is the SQL for the number of new rows, in which $1 is the counter. */
const tree = (count: string | number): OrdinaryUse => ({
  ...SEAT,
  schema: 'CREATE TABLE nodes (id serial PRIMARY KEY, size int); INSERT INTO nodes (size) VALUES (0)',
  routes: `async grow({ sql }) {
    const [{ size }] = await sql('SELECT size FROM nodes WHERE id = 1');
    await sql('UPDATE nodes SET size = size + 1 WHERE id = 1');
    await sql('INSERT INTO nodes (size) SELECT 0 * $1 FROM generate_series(1, ${count})', [size]);
  }`,
  client: "await send('/grow', {});",
});

/** Each user claims once. In the fix, the count is only an early exit, and the statement `guard` enforces the limit. */
const claimOnce = (schema: string, guard: string): OrdinaryUse => ({
  schema: `CREATE TABLE claims (id serial PRIMARY KEY, user_id int UNIQUE); ${schema}`,
  routes: `async claim({ user, sql }) {
    if ((await sql('SELECT count(*) FROM claims'))[0].count >= 40) return 409;
    if (FIXED && !(await sql("${guard}"))[0]) return 409;
    await sql('INSERT INTO claims (user_id) VALUES ($1)', [user]);
  }`,
  client: "await join('tina'); await send('/claim', {});",
  finding: 'race:claim+claim:claims',
  details: /undid that claim/,
});

const droppedVoucher = (limit: number): OrdinaryUse => ({
  schema: 'CREATE TABLE carts (id serial PRIMARY KEY, code text); CREATE TABLE orders (cart int PRIMARY KEY, code text)',
  routes: `valid: async (sql, code) => (await sql('SELECT count(*) FROM orders WHERE code = $1', [code]))[0].count < ${limit} ? code : null,
  carts: async ({ body, sql }) => (await sql('INSERT INTO carts (code) VALUES ($1) RETURNING id', [await routes.valid(sql, body.code)]))[0],
  async pay({ id, sql, lock }) {
    await lock();
    const [{ code }] = await sql('DELETE FROM carts WHERE id = $1 RETURNING code', [id]);
    await sql('INSERT INTO orders (cart, code) VALUES ($1, $2)', [id, FIXED ? await routes.valid(sql, code) : code]);
  }`,
  client: coupon(limit).client,
  finding: 'race:payCart+payCart:orders',
  details: /One client sends createCart/,
});

const addresses = (count: number): OrdinaryUse => ({
  schema: `CREATE TABLE addresses (id int PRIMARY KEY, preferred bool); INSERT INTO addresses SELECT n, n = 1 FROM generate_series(1, ${count}) n`,
  routes: `async prefer({ id, sql, lock }) {
    if (!(await sql('SELECT id FROM addresses WHERE id = $1', [id]))[0]) return 404;
    await lock();
    await sql('UPDATE addresses SET preferred = false WHERE preferred');
    await sql('UPDATE addresses SET preferred = true WHERE id = $1', [id]);
  }`,
  client: "await send('/addresses/2/prefer', {});",
  finding: 'race:addressPrefer+addressPrefer:addresses',
  details: /The second addressPrefer sends/,
});

const draftNumber = (issue: string): OrdinaryUse => ({
  ...PROPOSED_NUMBER,
  routes: `form: async ({ sql }) => (await sql('SELECT max(number) + 1 AS next FROM bills'))[0],
  bills: async ({ sql }) => (await sql('INSERT INTO bills DEFAULT VALUES RETURNING id'))[0],
  async issue({ body, id, sql, lock }) {
    await lock();
    ${issue}
  }`,
  client: "await send('/bills/' + (await send('/bills', {})).id + '/issue', { number: (await send('/form')).next });",
  finding: 'race:billIssue+billIssue:bills',
  details: /One client sends getForm/,
});

const USES: { readonly [title: string]: OrdinaryUse } = {
  'a seat behind a lock of its user': SEAT,
  'two admins who leave': LEAVING_ADMINS,
  'a seat, with an account that only logs in': {
    ...SEAT,
    client: "await logIn('ruth'); await send('/reserve', { seat: 14 }); await logIn('sam');",
    details: /comes from another recorded user/,
  },
  'a seat whose user is in the body': {
    ...SEAT,
    routes: SEAT.routes.replaceAll('user]', 'body.userId]'),
    client: "await send('/reserve', { seat: 1, userId: 1 });",
    details: /sends another userId\./,
  },
  'a number that a form proposes': PROPOSED_NUMBER,
  'a number that a form proposes, for a column with a neutral name': {
    ...PROPOSED_NUMBER,
    schema: PROPOSED_NUMBER.schema.replaceAll('number', 'wert'),
    routes: PROPOSED_NUMBER.routes.replaceAll(/(?<!body\.)number/g, 'wert'),
  },
  'a number that a form proposes for a draft':
    draftNumber(`if (FIXED && (await sql('SELECT id FROM bills WHERE number = $1', [body.number]))[0]) return 409;
    await sql('UPDATE bills SET number = $1 WHERE id = $2', [body.number, id]);`),
  'a number for a draft, which the fix assigns in the last request': draftNumber(
    "await sql('UPDATE bills SET number = $1 WHERE id = $2', [FIXED ? (await routes.form({ sql })).next : body.number, id]);",
  ),
  'two admins who demote each other': LAST_ADMIN,
  'two users who invite each other': {
    schema: 'CREATE TABLE invitations (sender text, guest text, PRIMARY KEY (sender, guest))',
    routes: `async invite({ body, user, sql, lock }) {
      await lock();
      const [{ name }] = await sql('SELECT name FROM users WHERE id = $1', [user]);
      if ((await sql('SELECT 1 FROM invitations WHERE sender = $1 AND guest = $2', [body.guest, name]))[0]) return 409;
      await sql('INSERT INTO invitations (sender, guest) VALUES ($1, $2)', [name, body.guest]);
    }`,
    client: "await join('tina'); await join('ulla'); await send('/invite', { guest: 'tina' });",
    finding: 'race:invite+invite:invitations',
    details: LAST_ADMIN.details,
  },
  'two users who pay each other': {
    schema: 'ALTER TABLE users ADD balance int DEFAULT 0',
    routes: `async pay({ body, user, sql, lock }) {
      await lock();
      await sql('UPDATE users SET balance = balance - 1 WHERE id = $1', [user]);
      await sql('UPDATE users SET balance = balance + 1 WHERE name = $1', [body.to]);
    }`,
    client: "await join('tina'); await join('ulla'); await send('/pay', { to: 'tina' });",
    finding: 'error:pay+pay',
    details: LAST_ADMIN.details,
  },
  'a coupon that an earlier request checks': coupon(1),
  'a coupon for five carts': coupon(5),
  'a coupon for 300 carts': coupon(300),
  'the last of 40 items, behind a lock of the cart': {
    schema:
      'CREATE TABLE stock (id int PRIMARY KEY, amount int); INSERT INTO stock VALUES (1, 40); CREATE TABLE carts (id serial PRIMARY KEY, paid bool)',
    routes: `carts: async ({ sql }) => (await sql('INSERT INTO carts (paid) VALUES (false) RETURNING id'))[0],
    async pay({ id, sql, lock }) {
      if ((await sql('SELECT paid FROM carts WHERE id = $1 FOR UPDATE', [id]))[0].paid) return 409;
      await lock();
      if ((await sql('SELECT amount FROM stock WHERE id = 1'))[0].amount < 1) return 409;
      await sql('UPDATE stock SET amount = amount - 1 WHERE id = 1');
      await sql('UPDATE carts SET paid = true WHERE id = $1', [id]);
    }`,
    client: "await send('/carts/' + (await send('/carts', {})).id + '/pay', {});",
    finding: 'race:payCart+payCart:stock',
    details: /after its own createCart/,
  },
  'two preferred addresses': addresses(3),
  'a preview that rolls its writes back': {
    schema: 'CREATE TABLE pages (id int PRIMARY KEY, edits int); INSERT INTO pages VALUES (1, 0), (2, 0)',
    routes: `async preview({ sql, lock }) {
      await lock();
      for (const id of [2, 1]) await sql('UPDATE pages SET edits = edits + 1 WHERE id = $1', [id]);
      await sql('ROLLBACK');
    },
    async save({ sql, lock }) {
      await lock();
      for (const id of [1, 2]) await sql('UPDATE pages SET edits = edits + 1 WHERE id = $1', [id]);
    }`,
    client: "await send('/preview', {}); await send('/save', {});",
    finding: 'error:preview+save',
    details: /deadlock/,
  },
  'two keys of a document': preferences(),
  'a part of a total': {
    schema: 'CREATE TABLE payments (id serial PRIMARY KEY, amount numeric)',
    routes: `async pay({ body, sql, lock }) {
      await lock();
      if (Number((await sql('SELECT sum(amount) FROM payments'))[0].sum) + Number(body.amount) > 900) return 422;
      await sql('INSERT INTO payments (amount) VALUES ($1)', [body.amount]);
    }`,
    client: "await send('/pay', { amount: '12.50' });",
    finding: 'race:pay+pay:payments',
    details: /sends amount 800\.00/,
  },
  'a whole balance': {
    schema: "CREATE TABLE cards (id int PRIMARY KEY, balance int, status text); INSERT INTO cards VALUES (1, 50, 'open')",
    routes: `async clear({ body, sql, lock }) {
      await lock();
      const left = (await sql('SELECT balance FROM cards WHERE id = 1'))[0].balance - body.amount;
      if (left < 0) return 422;
      await sql('UPDATE cards SET balance = $1, status = $2 WHERE id = 1', [left, left > 0 ? 'open' : 'empty']);
    }`,
    client: "await send('/clear', { amount: 50 });",
    finding: 'race:clear+clear:cards',
    details: /clear 200, clear 200/,
  },
  'a code that resets a password': {
    schema: "CREATE TABLE logins (id int PRIMARY KEY, code text, digest text); INSERT INTO logins VALUES (1, 'plum', 'none')",
    routes: `async reset({ body, sql, lock }) {
      await lock();
      const [{ id }] = await sql('SELECT id FROM logins WHERE code = $1', [body.code]);
      await sql('UPDATE logins SET code = NULL, digest = md5($1) WHERE id = $2', [body.password, id]);
    }`,
    client: "await send('/reset', { code: 'plum', password: 'made-up' });",
    finding: 'race:reset+reset:logins',
    details: /sends another password/,
  },
  'two periods with different starts': {
    schema: 'CREATE TABLE stays (starts date PRIMARY KEY, ends date)',
    routes: `async reserve({ body: { starts, ends }, sql, lock }) {
      await lock();
      if ((await sql('SELECT 1 FROM stays WHERE starts < $2 AND ends > $1', [starts, ends]))[0]) return 409;
      await sql('INSERT INTO stays (starts, ends) VALUES ($1, $2)', [starts, ends]);
    }`,
    client: "await send('/reserve', { starts: '2090-03-01', ends: '2090-03-05' });",
    finding: 'race:reserve+reserve:stays',
    details: /sends a slightly different starts/,
  },
  'two folders that move into each other': {
    schema: 'CREATE TABLE folders (id int PRIMARY KEY, parent int); INSERT INTO folders VALUES (1), (2)',
    routes: `async move({ body: { child, parent }, sql, lock }) {
      await lock();
      if ((await sql('SELECT parent FROM folders WHERE id = $1', [parent]))[0].parent === child) return 409;
      await sql('UPDATE folders SET parent = $2 WHERE id = $1', [child, parent]);
    }`,
    client: "await send('/move', { child: 1, parent: 2 });",
    finding: 'race:move+move:folders',
    details: /The second move sends the (child|parent) of move/,
  },
  'a count that a counter guards in the fix': {
    schema:
      'CREATE TABLE tickets (id serial PRIMARY KEY); CREATE TABLE shows (id int PRIMARY KEY, sold int); INSERT INTO shows VALUES (1, 0)',
    routes: `async buy({ sql }) {
      if ((await sql('SELECT count(*) FROM tickets'))[0].count >= 100) return 409;
      if (FIXED && !(await sql('UPDATE shows SET sold = sold + 1 WHERE sold < 100 RETURNING 1'))[0]) return 409;
      await sql('INSERT INTO tickets DEFAULT VALUES');
    }`,
    client: "await send('/buy', {});",
    finding: 'race:buy+buy:tickets',
    details: /changed tickets as \d+ more requests of buy would/,
  },
  'a count in a view, which a pool guards in the fix': {
    schema: `CREATE TABLE claims (id serial PRIMARY KEY); CREATE VIEW totals AS SELECT count(*) AS n FROM claims;
      CREATE TABLE pool (id int PRIMARY KEY, used bool); INSERT INTO pool SELECT generate_series(1, 40), false`,
    routes: `async claim({ sql }) {
      if ((await sql('SELECT n FROM totals'))[0].n >= 40) return 409;
      const free = 'SELECT id FROM pool WHERE NOT used ORDER BY id LIMIT 1 FOR UPDATE';
      if (FIXED && !(await sql('UPDATE pool SET used = true WHERE id = (' + free + ') RETURNING 1'))[0]) return 409;
      await sql('INSERT INTO claims DEFAULT VALUES');
    }`,
    client: "await send('/claim', {});",
    finding: 'race:claim+claim:claims',
    details: /To reach the limit quickly/,
  },
  'one claim for each user, which a pool guards in the fix': claimOnce(
    'CREATE TABLE pool (id int PRIMARY KEY, used bool); INSERT INTO pool SELECT generate_series(1, 40), false',
    'UPDATE pool SET used = true WHERE id = (SELECT id FROM pool WHERE NOT used ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING 1',
  ),
  'one claim for each user, which the sequence of a default guards in the fix': claimOnce(
    "CREATE SEQUENCE numbers MAXVALUE 40; CREATE TABLE badges (number int DEFAULT nextval('numbers'))",
    'INSERT INTO badges DEFAULT VALUES RETURNING 1',
  ),
  'one seat for each user and event, which a trigger counts': {
    schema: `CREATE TABLE seats (id serial PRIMARY KEY, event int, guest int, UNIQUE (event, guest));
      CREATE FUNCTION cap() RETURNS trigger LANGUAGE plpgsql AS
        'BEGIN IF (SELECT count(*) FROM seats WHERE event = NEW.event) >= 40 THEN RAISE check_violation; END IF; RETURN NEW; END';
      CREATE TRIGGER cap BEFORE INSERT ON seats FOR EACH ROW EXECUTE FUNCTION cap()`,
    routes: `async attend({ body, user, sql, lock }) {
      await lock();
      await (FIXED ? sql : pool.query.bind(pool))('INSERT INTO seats (event, guest) VALUES ($1, $2)', [body.event, user]);
    }`,
    client: "await join('tina'); await send('/attend', { event: 1 });",
    finding: 'race:attend+attend:seats',
    details: /comes from a new user/,
  },
  'a voucher that is dropped after one order': droppedVoucher(1),
  'a voucher that is dropped after 100 orders': droppedVoucher(100),
  'a higher bid': {
    schema: 'CREATE TABLE lots (id int PRIMARY KEY, price int); INSERT INTO lots VALUES (1, 10)',
    routes: `async bid({ body, sql, lock }) {
      await lock();
      if ((await sql('SELECT price FROM lots WHERE id = 1'))[0].price <= body.offer) await sql('UPDATE lots SET price = $1 WHERE id = 1', [body.offer]);
    }`,
    client: "await send('/bid', { offer: 25 });",
    finding: 'race:bid+bid:lots',
    details: /sends offer 50/,
  },
  'the numbers of two drafts': {
    schema: 'CREATE TABLE drafts (id serial PRIMARY KEY, title text UNIQUE, number int)',
    routes: `drafts: async ({ body, sql }) => (await sql('INSERT INTO drafts (title) VALUES ($1) RETURNING id', [body.title]))[0],
    async publish({ id, sql, lock }) {
      await lock();
      if ((await sql('SELECT number FROM drafts WHERE id = $1 FOR UPDATE', [id]))[0].number) return 409;
      const [{ max }] = await sql('SELECT max(number) FROM drafts');
      await sql('UPDATE drafts SET number = $1 WHERE id = $2', [max + 1, id]);
    }`,
    client: "await send('/drafts/' + (await send('/drafts', { title: 'Plans' })).id + '/publish', {});",
    finding: 'race:publishDraft+publishDraft:drafts',
    details: /after its own createDraft/,
  },
  'two requests that were recorded for different rooms': {
    schema:
      'CREATE TABLE rooms (id int PRIMARY KEY, closed bool); INSERT INTO rooms VALUES (1, false), (2, false); CREATE TABLE stays (room int PRIMARY KEY)',
    routes: `async book({ id, sql, lock }) {
      await lock();
      if ((await sql('SELECT closed FROM rooms WHERE id = $1', [id]))[0].closed) return 409;
      await sql('INSERT INTO stays (room) VALUES ($1)', [id]);
    },
    async close({ id, sql, lock }) {
      await lock();
      if ((await sql('SELECT room FROM stays WHERE room = $1', [id]))[0]) return 409;
      await sql('UPDATE rooms SET closed = true WHERE id = $1', [id]);
    }`,
    client: "await send('/rooms/1/book', {}); await send('/rooms/2/close', {});",
    finding: 'race:closeRoom+roomBook:stays',
    details: /closeRoom sends the item in its path of roomBook/,
  },
};

describe.skipIf(whyNoFence() !== null)('an ordinary recording', { timeout: 300_000 }, () => {
  it.each(Object.entries(USES))('gives the race of %s, and its fix passes', async (_, use) => {
    const searchUse = await expectFinding(use);
    const { findings, gaps, places = [] } = await searchUse(true);
    // No search can rule out a distant limit.
    const unreached = places.filter(({ obstacle }) => obstacle !== undefined && !obstacle.reason.includes('limit'));
    expect([...findings.map(({ name }) => name), ...gaps, ...unreached]).toEqual([]);
  });

  it('gives the race of a second user, although the first varied call comes after the end of its token', async () => {
    const routes = `async login({ body, sql }) {
      const [{ id }] = await sql('SELECT id FROM users WHERE name = $1', [body.name]);
      return { token: 'eyJhbGciOiJub25lIn0.' + Buffer.from(JSON.stringify({ id, exp: Date.now() / 1000 + 4 })).toString('base64url') + '.Tk9x' };
    },
    async reserve(call) {
      const { id, exp } = JSON.parse(Buffer.from(call.user, 'base64url'));
      if (id > 3) await (globalThis.pause ??= require('node:timers/promises').setTimeout(4100));
      return exp * 1000 < Date.now() ? 401 : { ${SEAT.routes} }.reserve({ ...call, user: id });
    }`;
    await expectFinding({ ...SEAT, routes });
  });

  it('blames the poll of a call that waits for a row which has come and gone', async () => {
    const searchUse = await recordUse({
      ...SEAT,
      schema: 'CREATE TABLE builders (id int PRIMARY KEY); CREATE TABLE results (id int); CREATE TABLE edits (id serial PRIMARY KEY)',
      routes: `async edit({ sql }) {
        await sql('COMMIT');
        const claim = async () => (await sql('INSERT INTO builders VALUES (1) ON CONFLICT DO NOTHING RETURNING 1'))[0];
        for (let tries = 0, isReady = await claim(); !isReady; tries++) {
          if (tries === 12) return 503;
          await new Promise((resolve) => setTimeout(resolve, 400));
          isReady = FIXED ? await claim() : (await sql('SELECT id FROM results'))[0];
        }
        for (const text of ['INSERT INTO results VALUES (1)', 'INSERT INTO edits DEFAULT VALUES', 'DELETE FROM results', 'DELETE FROM builders']) await sql(text);
      }`,
      client: "await send('/edit', {});",
    });
    const statements = [{ text: 'DELETE FROM results' }, { text: 'SELECT id FROM results' }];
    expect((await searchUse(false)).findings).toMatchObject([
      { name: 'error:edit+edit:server-error:other', cause: { kind: 'futile wait', statements } },
    ]);
    expect((await searchUse(true)).findings).toEqual([]);
  });

  it('names the different requests that overwrite a session', async () => {
    const routeOf = (name: string) => `async ${name}({ sql }) {
      const [{ data }] = await sql('SELECT data FROM sessions WHERE id = 1');
      await sql('UPDATE sessions SET data = $1 WHERE id = 1', [data + ' ${name}']);
    }`;
    const searchUse = await recordUse({
      ...SEAT,
      schema: "CREATE TABLE sessions (id int PRIMARY KEY, data text); INSERT INTO sessions VALUES (1, 'new')",
      routes: ['ship', 'pay'].map(routeOf).join(),
      client: "await send('/ship', {}); await send('/pay', {});",
    });
    expect((await searchUse(false)).review).toMatchObject([
      { excuse: 'session-store', harm: expect.stringContaining('also with pay+ship') },
    ]);
  });

  it('two routes race on one seeded row, although they were recorded for different rows', async () => {
    const close = (status: string, table: string) => `await lock();
      if ((await sql('SELECT status FROM orders WHERE id = $1', [id]))[0].status !== 'open') return 409;
      await sql("UPDATE orders SET status = '${status}' WHERE id = $1", [id]);
      await sql('INSERT INTO ${table} VALUES ($1) ON CONFLICT DO NOTHING', [id]);`;
    const searchUse = await recordUse({
      ...SEAT,
      schema: `CREATE TABLE orders (id int PRIMARY KEY, status text); INSERT INTO orders VALUES (1, 'open'), (2, 'open');
        CREATE TABLE parcels (id int PRIMARY KEY); CREATE TABLE refunds (id int PRIMARY KEY)`,
      routes: `async ship({ id, sql, lock }) { ${close('shipped', 'parcels')} },
        async cancel({ id, sql, lock }) { ${close('cancelled', 'refunds')} }`,
      client: "await send('/ship/1', {}); await send('/cancel/2', {});",
    });
    const names = (await searchUse(false)).findings.flatMap(({ name, aliases = [] }) => [name, ...aliases]);
    expect(names).toContainEqual(expect.stringMatching(/^race:\w*cancel\w*\+\w*ship/i));
    expect((await searchUse(true)).findings).toEqual([]);
  });

  it.each([
    ['a limit, beside a counter in the table of the new rows', tree(1), /^grow: SELECT size FROM nodes.*the data of 1,0\d\d requests/],
    ['a limit, where a call on made rows changes too much', tree('CASE WHEN $1 > 100 THEN 10001 ELSE 1 END'), /^grow: .*may guard a limit/],
    [
      'a second user',
      { ...SEAT, client: "await logIn('ruth'); await send('/reserve', { seat: 14 });" },
      /^reserve: SELECT id FROM seats.*second account/,
    ],
    [
      'the opposite order of a list',
      {
        ...SEAT,
        schema: 'CREATE TABLE stock (id int PRIMARY KEY, amount int); INSERT INTO stock VALUES (1, 50), (2, 50)',
        routes: `async checkout({ body, sql }) {
          for (const { item, count } of body.lines) await sql('UPDATE stock SET amount = amount - $1 WHERE id = $2', [count, item]);
        }`,
        client: "await send('/checkout', { lines: [{ item: 1, count: 2 }, { item: 2, count: 3 }] });",
      },
      /^checkout: UPDATE stock.*in the opposite order/,
    ],
    [
      'a second admin',
      {
        ...LEAVING_ADMINS,
        schema: `${LEAVING_ADMINS.schema}; INSERT INTO admins VALUES (1), (2)`,
        client: "await logIn('ruth'); await send('/leave', {});",
      },
      /^leave: SELECT count.*second account/,
    ],
    [
      'an opposite request that the service accepts',
      {
        ...LAST_ADMIN,
        routes: `async demote({ body, sql }) {
          await sql('SELECT pg_advisory_xact_lock(1)');
          if (body.member === 'sam' || (await sql('SELECT count(*) FROM users WHERE admin'))[0].count < 2) return 409;
          await sql('UPDATE users SET admin = false WHERE name = $1', [body.member]);
        }`,
      },
      /^demote: SELECT count.*second account/,
    ],
    [
      'a second item',
      {
        ...SEAT,
        schema: 'CREATE TABLE doctors (id int PRIMARY KEY, on_call boolean); INSERT INTO doctors VALUES (1, true), (7, true)',
        routes: `async leave({ id, sql }) {
          if ((await sql('SELECT count(*) FROM doctors WHERE on_call = true AND id <> $1', [id]))[0].count < 1) return 409;
          await sql('UPDATE doctors SET on_call = false WHERE id = $1', [id]);
        }`,
        client: "await send('/leave/1', {});",
      },
      /: SELECT count.* FROM doctors.*for another item/,
    ],
    ['further addresses', addresses(2), /: UPDATE addresses SET preferred = false.*with other values/],
    ['another key', preferences('|| body.sms'), /^configure: SELECT options FROM profiles.*record two changes/],
  ])('names the race that lacks %s', async (_, use, line) => {
    const { findings, places = [] } = await (await recordUse(use))(false);
    expect(findings).toEqual([]);
    const lines = places.map(
      ({ operations, statement, obstacle }) => `${operations}: ${statement} ${obstacle?.reason} ${obstacle?.action}`,
    );
    expect(lines).toContainEqual(expect.stringMatching(line));
  });
});
