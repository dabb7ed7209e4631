/** A small service with the habits that make real ones hard to call, on a port of the loopback interface. */
import { randomUUID } from 'node:crypto';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { parseJson } from '../../../../base/core/index.ts';
import { asObject, type Fields } from '../source/json.ts';
import type { LiveService, ReceivedMail } from '../workflow/interpreter.ts';
import { removeLater } from './leftovers.ts';

export interface ShopOptions {
  /** With `cookie`, each write also needs a CSRF token. */
  readonly login?: 'bearer' | 'cookie';
  readonly canRegister?: boolean;
  /** The logins that it allows in a minute. */
  readonly loginLimit?: number;
  /** Served at `/`. */
  readonly page?: string;
}

type Row = Record<string, unknown>;
type Reply = readonly [status: number, body?: unknown, cookie?: string];
interface Input {
  readonly body: Fields;
  readonly user: Row;
  readonly token: string;
  readonly ids: readonly string[];
}

export const SEEDED_ADMIN = { login: 'boss@shop.test', password: 'seeded-secret' };
export const BASE_PATH = '/api/v1';

const refuse = (status: number, message: unknown): Reply => [status, { message }];

class Shop {
  readonly mail: (ReceivedMail & { readonly subject: string })[] = [];
  recentLogins = 0;
  readonly #options: ShopOptions;
  readonly #users: Row[] = [{ id: 1, email: SEEDED_ADMIN.login, password: SEEDED_ADMIN.password, isAdmin: true, isConfirmed: true }];
  readonly #sessions = new Map<string, Row>();
  readonly #tables: Record<string, Row[]> = { categories: [], products: [], reviews: [], labels: [], orders: [] };
  #lastId = 1;

  constructor(options: ShopOptions) {
    this.#options = options;
  }

  #find(table: string, id: unknown): Row | undefined {
    return this.#tables[table]?.find((row) => String(row.id) === String(id));
  }

  #insert(table: string, fields: Fields): Reply {
    const row = { ...fields, id: ++this.#lastId };
    if (fields.name !== undefined && this.#tables[table]?.some(({ name }) => name === fields.name)) return refuse(409, 'name is taken');
    this.#tables[table]?.push(row);
    return [201, { data: row }];
  }

  #remove(table: string, id: unknown): Reply {
    if (this.#find(table, id) === undefined) return refuse(404, 'not found');
    this.#tables[table] = this.#tables[table]?.filter((row) => String(row.id) !== id) ?? [];
    return [204];
  }

  #register({ body }: Input): Reply {
    if (this.#options.canRegister === false) return refuse(403, 'registration is closed');
    if (typeof body.displayName !== 'string') return refuse(400, ['displayName should not be empty']);
    if (this.#users.some(({ email }) => email === body.email)) return refuse(409, 'email is taken');
    const code = `1${randomUUID()}`;
    this.#users.push({ ...body, id: ++this.#lastId, code });
    this.mail.push({
      to: [String(body.email)],
      subject: 'Welcome',
      text: 'Welcome',
      html: '',
      links: [`https://shop.test/welcome/confirm?code=${code}`],
    });
    return [204];
  }

  #logIn({ body }: Input): Reply {
    if (++this.recentLogins > (this.#options.loginLimit ?? Number.POSITIVE_INFINITY)) return refuse(429, 'slow down');
    const user = this.#users.find(({ email, password }) => email === body.email && password === body.password);
    if (user?.isConfirmed !== true) return refuse(401, 'wrong login, or not confirmed');
    const token = randomUUID();
    this.#sessions.set(token, user);
    if (this.#options.login === 'cookie') return [200, { ok: true }, `sid=${token}; Path=/; HttpOnly`];
    return [200, { result: { accessToken: token, user: { id: user.id, email: user.email } } }];
  }

  #createProduct({ body }: Input): Reply {
    if (body.kind !== 'book') return [422, { issues: [{ path: ['kind'], message: "Invalid enum value. Expected 'book' | 'toy'" }] }];
    if (typeof body.price !== 'number') return refuse(400, '"price" must be a number');
    if ('rank' in body) return refuse(400, ['property rank should not exist']);
    return this.#find('categories', body.categoryId) === undefined ? refuse(404, 'no such category') : this.#insert('products', body);
  }

  readonly #open: { readonly [route: string]: (input: Input) => Reply } = {
    'GET /csrf': () => {
      const csrfToken = randomUUID();
      return [200, { csrfToken }, `_csrf=${csrfToken}; Path=/`];
    },
    'POST /auth/register': (input) => this.#register(input),
    'POST /auth/login': (input) => this.#logIn(input),
    'POST /auth/confirm': ({ body }) => {
      const user = this.#users.find(({ code }) => code !== undefined && code === body.token);
      return user === undefined
        ? refuse(400, 'unknown link')
        : [200, { ok: Object.assign(user, { isConfirmed: true, code: undefined }).isConfirmed }];
    },
  };

  readonly #guarded: { readonly [route: string]: (input: Input) => Reply } = {
    'GET /me': ({ user }) => [200, { id: user.id, email: user.email }],
    'POST /auth/logout': ({ token }) => [200, { ok: this.#sessions.delete(token) }],
    'POST /devices/forget': ({ token }) => [200, { ok: this.#sessions.delete(token) }],
    'POST /users': (input) => {
      if (input.user.isAdmin !== true) return refuse(403, 'forbidden');
      this.#users.push({ ...input.body, id: ++this.#lastId, isConfirmed: true });
      return [201, { id: this.#lastId }];
    },
    'POST /users/#/follow': ({ user, ids }) =>
      this.#users.some(({ id }) => String(id) === ids[0] && id !== user.id) ? [204] : refuse(400, 'not possible'),
    'POST /categories': ({ user, body }) => (user.isAdmin === true ? this.#insert('categories', body) : refuse(403, 'forbidden')),
    'DELETE /categories/#': ({ ids }) =>
      this.#tables.products?.some(({ categoryId }) => String(categoryId) === ids[0])
        ? refuse(409, 'has products')
        : this.#remove('categories', ids[0]),
    'POST /products': (input) => this.#createProduct(input),
    'GET /products/#': ({ ids }) => (this.#find('products', ids[0]) ? [200, this.#find('products', ids[0])] : refuse(404, 'not found')),
    'PATCH /products/#': ({ ids, body }) =>
      this.#find('products', ids[0]) ? [200, Object.assign(this.#find('products', ids[0]) ?? {}, body)] : refuse(404, 'not found'),
    'DELETE /products/#': ({ ids }) => this.#remove('products', ids[0]),
    'POST /products/#/image': ({ body }) => (body.image instanceof File ? [204] : refuse(400, 'image is required')),
    'POST /labels': ({ body }) => (this.#insert('labels', body)[0] === 201 ? [201, { message: 'created' }] : refuse(409, 'name is taken')),
    'GET /labels': () => [200, { items: this.#tables.labels }],
    'DELETE /labels/#': ({ ids }) => this.#remove('labels', ids[0]),
    'POST /cart': ({ user, body }) =>
      this.#find('products', body.productId) ? [200, { size: Object.assign(user, { cart: 1 }).cart }] : refuse(404, 'not found'),
    'POST /orders': ({ user }) =>
      user.cart === 1 ? this.#insert('orders', { size: Object.assign(user, { cart: 0 }).cart }) : refuse(400, 'nothing to order'),
    'POST /orders/#/cancel': ({ ids }) => (this.#find('orders', ids[0]) ? [204] : refuse(404, 'not found')),
    'POST /reports': () => refuse(500, 'the disk is full\n*/ throw 1; //'),
  };

  async answer(request: IncomingMessage): Promise<Reply> {
    const { method, headers, url = '' } = request;
    const path = url.replace(/\?.*/, '');
    const received = new Response(Readable.toWeb(request) as ReadableStream, {
      headers: { 'content-type': headers['content-type'] ?? '' },
    });
    const body = /form/.test(headers['content-type'] ?? '')
      ? Object.fromEntries(await received.formData())
      : asObject(parseJson(await received.text()));
    const route = `${method} ${path.replace(BASE_PATH, '').replace(/\/\d+/g, '/#')}`;
    const handle = path.startsWith(BASE_PATH) ? (this.#open[route] ?? this.#guarded[route]) : undefined;
    const cookie = (name: string): string => new RegExp(`${name}=([^;]+)`).exec(headers.cookie ?? '')?.[1] ?? 'none';
    const hasCookies = this.#options.login === 'cookie';
    if (hasCookies && method !== 'GET' && headers['x-csrf-token'] !== cookie('_csrf')) return refuse(403, 'invalid csrf token');
    if (handle === undefined) return refuse(404, `Cannot ${method} ${path}`);
    const token = hasCookies ? cookie('sid') : (/^Token (.*)/.exec(headers.authorization ?? '')?.[1] ?? '');
    const user = this.#sessions.get(token);
    if (user === undefined && route in this.#guarded) return refuse(401, 'log in first');
    return handle({ body, user: user ?? {}, token, ids: path.replace(BASE_PATH, '').match(/\d+/g) ?? [] });
  }
}

/** Starts an empty shop, which ends with the test. */
export async function startShop(options: ShopOptions = {}): Promise<LiveService> {
  const shop = new Shop(options);
  const server = createServer(async (request, response) => {
    if (request.url === '/' && options.page !== undefined) return void response.setHeader('content-type', 'text/html').end(options.page);
    const [status, body, cookie] = await shop.answer(request);
    response
      .writeHead(status, { 'content-type': 'application/json', ...(cookie !== undefined && { 'set-cookie': cookie }) })
      .end(JSON.stringify(body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  removeLater(() => void server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const sleep = async (ms: number): Promise<void> => {
    if (ms >= 60_000) shop.recentLogins = 0;
  };
  return { url, mail: shop.mail, accounts: [SEEDED_ADMIN], sleep };
}
