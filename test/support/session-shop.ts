/** A shop in memory that checks logins and CSRF tokens as one of several frameworks does, and a client that records its use. */
import { createHash } from 'node:crypto';
import type { Entry, RecordedMail, RequestMessage, ResponseMessage } from '../../src/services/recording/index.ts';
import {
  answerOf,
  cookiesOf,
  entryOf,
  headerOf,
  type Jar,
  jarAfter,
  requestOf,
  withCookies,
} from '../../src/services/recording/testing.ts';

export interface Style {
  /** Of the session. Without one, the login answers with a bearer token. */
  readonly cookie?: string;
  readonly loginPath?: string;
  readonly csrfField?: string;
  /** Without `csrfField`, the client copies it to a header. */
  readonly csrfCookie?: string;
  /** Each answer has another text for the same token. */
  readonly masksToken?: boolean;
  readonly masksSession?: boolean;
  /** The login renews neither the session nor its token. */
  readonly keepsSession?: boolean;
  readonly confirmsMail?: boolean;
}

type Fields = { readonly [name: string]: string };
interface Session {
  id: string;
  csrf: string;
  user?: string | undefined;
}

const PASSWORDS: Fields = { admin: 'open sesame', ann: 'red apple', bob: 'blue sky' };
const SECRET_LENGTH = 24;
const unmasked = (text = ''): string => text.slice(-SECRET_LENGTH);

export class Shop {
  readonly style: Style;
  readonly mail: RecordedMail[] = [];
  readonly orders: { readonly [field: string]: string | undefined }[] = [];
  seatsForUsers = 10;
  readonly #passwords = new Map([['admin@shop.example', PASSWORDS.admin]]);
  readonly #unconfirmed = new Map<string, string>();
  readonly #sessions = new Set<Session>();
  readonly #carts = new Set<string>();
  #drawn: number;

  constructor(style: Style, seed: number) {
    this.style = style;
    this.#drawn = seed;
  }

  #draw(): string {
    return unmasked(
      createHash('sha1')
        .update(`${this.#drawn++}`)
        .digest('hex'),
    );
  }

  answer(request: RequestMessage): ResponseMessage {
    const { cookie, csrfField, csrfCookie, masksToken, masksSession } = this.style;
    const [jar, fields] = [cookiesOf(request), Object.fromEntries(new URLSearchParams(request.body))];
    const id = unmasked(cookie ? jar.get(cookie) : headerOf(request, 'authorization'));
    const session = [...this.#sessions].find((each) => each.id === id) ?? { id: this.#draw(), csrf: this.#draw() };
    this.#sessions.add(session);
    session.user ??= headerOf(request, 'x-user');
    const tokens = csrfField ? [fields[csrfField]] : csrfCookie ? [headerOf(request, 'x-xsrf-token')] : [];
    if (csrfCookie) tokens.push(jar.get(csrfCookie));
    if (request.method === 'POST' && tokens.some((token) => unmasked(token) !== session.csrf)) return answerOf({}, 419);
    const result = this.#route(request, fields, session);
    const masked = (secret: string, masks = false): string => (masks ? this.#draw() : '') + secret;
    const cookies = [
      [cookie, masked(session.id, masksSession)],
      [csrfCookie, masked(session.csrf, masksSession)],
    ];
    const headers = { 'set-cookie': cookies.flatMap(([name, value]) => (name && jar.get(name) !== value ? `${name}=${value}` : [])) };
    const page = csrfField ? `<form><input type=hidden name=${csrfField} value="${masked(session.csrf, masksToken)}"></form>` : '<p>';
    return typeof result === 'number' ? answerOf({}, result, headers) : answerOf(result ?? page, 200, headers);
  }

  /** The status of a refusal, JSON, or null for a page. */
  #route({ method, path }: RequestMessage, fields: Fields, session: Session): number | object | null {
    if (path.startsWith('/confirm')) return this.#unconfirmed.delete(unmasked(path)) ? {} : 404;
    if (path === '/next') return { number: 41 + this.orders.length };
    if (method === 'GET') return null;
    if (path === '/register') return this.#register(fields);
    if (path === (this.style.loginPath ?? '/login')) return this.#logIn(fields, session);
    if (path === '/refresh') {
      const renewed = { id: this.#draw(), csrf: '', user: [...this.#sessions].find(({ csrf }) => csrf === fields.refreshToken)?.user };
      this.#sessions.add(renewed);
      return renewed.user ? { token: renewed.id } : 401;
    }
    if (session.user === undefined) return 401;
    if (path === '/users') return session.user.startsWith('admin@') ? this.#register(fields) : 403;
    if (path === '/logout') {
      Object.assign(session, { id: this.#draw(), csrf: this.#draw(), user: undefined });
      return {};
    }
    if (path === '/carts') {
      const id = fields.id ?? this.#draw();
      return this.#carts.size < this.#carts.add(id).size ? { id } : 409;
    }
    if (fields.cartId !== undefined && !this.#carts.has(fields.cartId)) return 404;
    this.orders.push({ ...fields, user: session.user, session: session.id });
    return {};
  }

  #register({ email = '', password }: Fields): number | object {
    if (this.#passwords.has(email) || this.seatsForUsers-- <= 0) return 422;
    this.#passwords.set(email, password);
    if (!this.style.confirmsMail) return {};
    const token = this.#draw();
    const link = `http://localhost:3000/confirm?token=${token}`;
    this.#unconfirmed.set(token, email);
    this.mail.push({ to: [email], subject: 'Welcome', text: link, links: [link] });
    return {};
  }

  #logIn({ email = '', password }: Fields, session: Session): number | object {
    if (this.#passwords.get(email) !== password || [...this.#unconfirmed.values()].includes(email)) return 401;
    Object.assign(session, { user: email }, this.style.keepsSession ? {} : { id: this.#draw(), csrf: this.#draw() });
    return this.style.cookie ? {} : { token: session.id, refreshToken: session.csrf };
  }
}

export class Client {
  readonly entries: Entry[] = [];
  headers: Fields = {};
  readonly #shop: Shop;
  #jar: Jar = new Map();

  constructor(shop: Shop) {
    this.#shop = shop;
  }

  send(line: string, fields: Fields = {}, headers: Fields = {}): string {
    const request = withCookies(requestOf(line, String(new URLSearchParams(fields)), { ...this.headers, ...headers }), this.#jar);
    const [mailCount, response] = [this.#shop.mail.length, this.#shop.answer(request)];
    if (response.status !== 200) throw new Error(`${line} got ${response.status}`);
    const place = request.path.slice(1).replace('register', 'users');
    const effects = /^POST \/(register|users|carts|orders)$/.test(line) && { effects: [{ kind: 'insert', place } as const] };
    this.entries.push(entryOf(request, response, { ...effects, mail: this.#shop.mail.slice(mailCount) }));
    this.#jar = jarAfter(this.#jar, response, 0);
    return response.body;
  }

  /** First gets a CSRF token. */
  submit(path: string, fields: Fields = {}): Fields {
    const { csrfField, csrfCookie = '' } = this.#shop.style;
    const hidden = csrfField
      ? { [csrfField]: /value="(\w+)/.exec(this.send(`GET /forms${path.replace('logout', 'menu')}`))?.[1] ?? '' }
      : {};
    if (csrfCookie && !this.#jar.has(csrfCookie)) this.send('GET /csrf-cookie');
    const headers: Fields = csrfCookie && !csrfField ? { 'x-xsrf-token': this.#jar.get(csrfCookie) ?? '' } : {};
    const result: Fields = JSON.parse(this.send(`POST ${path}`, { ...hidden, ...fields }, headers));
    if (result.token) this.headers = { authorization: `Bearer ${result.token}` };
    if (path === '/logout') this.headers = {};
    return result;
  }

  register(name: string, path = '/register'): void {
    this.submit(path, { email: `${name}@shop.example`, password: PASSWORDS[name] ?? '' });
    for (const link of this.entries.at(-1)?.mail[0]?.links ?? []) this.send(`GET /confirm${new URL(link).search}`);
  }

  logIn(name: string): Fields {
    return this.submit(this.#shop.style.loginPath ?? '/login', { email: `${name}@shop.example`, password: PASSWORDS[name] ?? '' });
  }
}
