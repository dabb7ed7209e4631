/**
 * The kinds of resource of the generated service. Each has its own tables, routes and operations, all named after the resource.
 * With `isRacy`, a resource has exactly one race.
 */
import { get, json, post, put, remove } from '../zoo/support/client.js';
import { refuse } from '../zoo/support/http.js';

export const LOGIN = { authorization: 'Bearer token-of-ada' };

/** The race is a lost update of a JSON column. */
const notes = (name, isRacy) => ({
  schema: `CREATE TABLE ${name} (id serial PRIMARY KEY, owner int, slug text UNIQUE, tags jsonb DEFAULT '{}', at timestamptz DEFAULT now())`,
  routes: ({ sql }) => ({
    async [`POST /${name}`]({ body, user }) {
      const insert = `INSERT INTO ${name} (owner, slug) VALUES ($1, $2) ON CONFLICT (slug) DO UPDATE SET owner = $1 RETURNING id`;
      return (await sql(insert, [user.id, body.slug]))[0];
    },
    async [`PUT /${name}/:id/tags/:tag`]({ params: { id, tag } }) {
      const [note] = await sql(`SELECT tags FROM ${name} WHERE id = $1`, [id]);
      if (note === undefined) refuse(404, 'no such note');
      if (isRacy) await sql(`UPDATE ${name} SET tags = $2 WHERE id = $1`, [id, { ...note.tags, [tag]: true }]);
      else await sql(`UPDATE ${name} SET tags = tags || $2 WHERE id = $1`, [id, { [tag]: true }]);
    },
    [`GET /${name}`]: ({ user }) => sql(`SELECT slug FROM ${name} WHERE owner = $1 ORDER BY slug`, [user.id]),
    [`DELETE /${name}/:id`]: async ({ params }) => void (await sql(`DELETE FROM ${name} WHERE id = $1`, [params.id])),
  }),
  operations: {
    async create({ url, id, state }) {
      state[name] = (await json(post(`${url}/${name}`, { slug: `note-${id}` }, LOGIN))).id;
    },
    tag: ({ url, id, state }) => put(`${url}/${name}/${state[name] ?? 0}/tags/t${id}`, {}, LOGIN),
    list: ({ url }) => get(`${url}/${name}`, LOGIN),
    delete: ({ url, state }) => remove(`${url}/${name}/${state[name] ?? 0}`, {}, LOGIN),
  },
});

/** The race is a duplicate row after an empty read. */
const members = (name, isRacy) => ({
  schema: `CREATE TABLE ${name} (id serial PRIMARY KEY, member int ${isRacy ? '' : 'UNIQUE'})`,
  routes: ({ sql }) => ({
    async [`PUT /${name}`]({ user }) {
      const known = await sql(`SELECT id FROM ${name} WHERE member = $1`, [user.id]);
      if (known.length === 0) await sql(`INSERT INTO ${name} (member) VALUES ($1) ON CONFLICT DO NOTHING`, [user.id]);
    },
    [`DELETE /${name}`]: async ({ user }) => void (await sql(`DELETE FROM ${name} WHERE member = $1`, [user.id])),
    [`GET /${name}`]: () => sql(`SELECT member FROM ${name} ORDER BY member`),
  }),
  operations: {
    join: ({ url }) => put(`${url}/${name}`, {}, LOGIN),
    leave: ({ url }) => remove(`${url}/${name}`, {}, LOGIN),
    list: ({ url }) => get(`${url}/${name}`, LOGIN),
  },
});

/** The race needs two different operations: an order is cancelled although it has been shipped. */
const orders = (name, isRacy) => ({
  schema: `CREATE TABLE ${name} (id int PRIMARY KEY, status text); INSERT INTO ${name} VALUES (1, 'paid');
    CREATE TABLE ${name}_parcels (id serial PRIMARY KEY, order_id int)`,
  routes: ({ sql, transaction }) => ({
    [`POST /${name}/:id/ship`]: ({ params: { id } }) =>
      transaction(async (query) => {
        const [{ status }] = await query(`SELECT status FROM ${name} WHERE id = $1 FOR UPDATE`, [id]);
        if (status !== 'paid') refuse(409, `the order is ${status}`);
        await query(`INSERT INTO ${name}_parcels (order_id) VALUES ($1)`, [id]);
        await query(`UPDATE ${name} SET status = 'shipped' WHERE id = $1`, [id]);
      }),
    async [`POST /${name}/:id/cancel`]({ params: { id } }) {
      const [{ status }] = await sql(`SELECT status FROM ${name} WHERE id = $1`, [id]);
      const update = `UPDATE ${name} SET status = 'void' WHERE id = $1 ${isRacy ? '' : "AND status <> 'shipped'"} RETURNING id`;
      if (status === 'shipped' || (await sql(update, [id])).length === 0) refuse(409, 'the order is shipped');
    },
    [`GET /${name}/:id`]: ({ params }) => sql(`SELECT status FROM ${name} WHERE id = $1`, [params.id]),
  }),
  operations: {
    ship: ({ url }) => post(`${url}/${name}/1/ship`, {}, LOGIN),
    cancel: ({ url }) => post(`${url}/${name}/1/cancel`, {}, LOGIN),
    show: ({ url }) => get(`${url}/${name}/1`, LOGIN),
  },
});

/** The race shows only at the last free seat. */
const events = (name, isRacy) => ({
  schema: `CREATE TABLE ${name} (id int PRIMARY KEY, title text, seats int); INSERT INTO ${name} VALUES (1, 'Workshop', 5);
    CREATE TABLE ${name}_guests (guest text PRIMARY KEY, event_id int)`,
  routes: ({ sql, transaction }) => ({
    [`PUT /${name}/:id/guests/:guest`]: ({ params: { id, guest } }) =>
      transaction(async (query) => {
        const [{ seats }] = await query(`SELECT seats FROM ${name} WHERE id = $1 ${isRacy ? '' : 'FOR UPDATE'}`, [id]);
        const [{ count }] = await query(`SELECT count(*)::int FROM ${name}_guests WHERE event_id = $1`, [id]);
        if (count >= seats) refuse(409, 'sold out');
        await query(`INSERT INTO ${name}_guests VALUES ($1, $2) ON CONFLICT DO NOTHING`, [guest, id]);
      }),
    [`PUT /${name}/:id`]: ({ params, body }) => sql(`UPDATE ${name} SET title = $2 WHERE id = $1 RETURNING title`, [params.id, body.title]),
  }),
  operations: {
    book: ({ url, id }) => put(`${url}/${name}/1/guests/guest-${id}`, {}, LOGIN),
    rename: ({ url, id }) => put(`${url}/${name}/1`, { title: `Workshop ${id}` }, LOGIN),
  },
});

/** The race is a second charge at the payment provider. */
const invoices = (name, isRacy) => ({
  schema: `CREATE TABLE ${name} (id int PRIMARY KEY, cents int, is_paid boolean); INSERT INTO ${name} VALUES (1, 900, false)`,
  routes: ({ sql, call }) => ({
    async [`POST /${name}/:id/pay`]({ params: { id }, body }) {
      const [invoice] = await sql(`SELECT cents, is_paid FROM ${name} WHERE id = $1`, [id]);
      if (invoice.is_paid) return;
      await call('POST', `https://${name}.example/charges`, { cents: invoice.cents }, isRacy ? body.attempt : `invoice-${id}`);
      await sql(`UPDATE ${name} SET is_paid = true WHERE id = $1`, [id]);
    },
    [`GET /${name}/:id`]: ({ params }) => sql(`SELECT cents, is_paid FROM ${name} WHERE id = $1`, [params.id]),
  }),
  host: `https://${name}.example`,
  operations: {
    pay: ({ url, id }) => post(`${url}/${name}/1/pay`, { attempt: `attempt-${id}` }, LOGIN),
    show: ({ url }) => get(`${url}/${name}/1`, LOGIN),
  },
});

export const KINDS = { notes, members, orders, events, invoices };
