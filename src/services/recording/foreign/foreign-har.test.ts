import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { bytesOf, contentTypeOf, type Entry, headerOf, type Recording } from '../entry.ts';
import { formatHar } from '../har.ts';
import { fillEnvValues } from '../placeholders.ts';
import { findAssumedValue } from '../replay/assumed-mail.ts';
import { locateValues } from '../replay/locate.ts';
import { planReplay } from '../replay/plan.ts';
import { valuesOfResponse } from '../values/answer-values.ts';
import { type LocalSettings, readForeignHar } from './foreign-har.ts';
import { Replacer } from './replacer.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-har-'));
const path = join(folder, 'a.har');
afterAll(() => rmSync(folder, { recursive: true }));

type Headers = { readonly [name: string]: string };
const pairsOf = (headers: Headers) => Object.entries(headers).map(([name, value]) => ({ name, value }));
const contentOf = (content: unknown, typeOfText: string) =>
  typeof content === 'string' ? { mimeType: typeOfText, text: content } : { mimeType: 'application/json', text: JSON.stringify(content) };

/** A body of text is a form, and an answer of text is a page. */
function entry(line: string, body?: unknown, answer?: unknown, headers: Headers = {}, answered: Headers = {}) {
  const [method, address = ''] = line.split(' ');
  const url = address.startsWith('/') ? `https://api.shop.test${address}` : address;
  return {
    request: { method, url, headers: pairsOf(headers), postData: contentOf(body, 'application/x-www-form-urlencoded') },
    response: { status: 200, headers: pairsOf(answered), content: contentOf(answer, 'text/html') },
  };
}

function copyOf(entries: readonly unknown[], accounts: LocalSettings['accounts'] = [], own?: object): Recording {
  writeFileSync(path, JSON.stringify({ log: { entries, _lightcone: own } }));
  return readForeignHar(path).recordingFor({ origin: 'http://localhost:3000', accounts });
}

const leftOf = (texts: readonly string[], copy: Recording): readonly string[] =>
  texts.filter((text) => formatHar(copy).toLowerCase().includes(text.toLowerCase()));
const bodiesOf = ({ entries }: Recording): readonly string[] => entries.map(({ request }) => request.body);

/** The values that a replay would take from this answer to the first request. */
function takenFrom({ entries }: Recording, body: string): readonly string[] {
  const values = valuesOfResponse({ ...(entries[0] as Entry).response, body });
  return [...new Set(locateValues(planReplay(entries).requests[0]?.provides ?? [], values).map(([, value]) => value))].sort();
}

describe('the requests of a foreign HAR', () => {
  it('are those of the service, at its local address, without the fields and placeholders of Lightcone', () => {
    const headers = { Origin: 'https://app.shop.test', Host: 'api.shop.test', 'X-Forwarded-For': 'office' };
    const write = {
      ...entry('POST /notes', { back: 'https://app.shop.test/home', text: '{{env:HOME}}' }, {}, headers),
      _lightcone: { name: 'planted' },
    };
    const others = ['OPTIONS /notes', 'GET /app.js', 'GET /unused', 'POST https://tracker.test/collect'].map((line) => entry(line));
    const copy = copyOf([write, ...others], [], { tests: { command: 'planted' }, notTested: ['planted'] });
    expect(copy.entries.map(({ request }) => [request.path, headerOf(request, 'host'), headerOf(request, 'origin')])).toEqual([
      ['/notes', 'localhost:3000', 'http://localhost:3000'],
    ]);
    expect(leftOf(['planted', 'shop.test', 'office', '{{env:', 'localhost:3000/home'], copy)).toEqual(['localhost:3000/home']);
  });

  it('keep arrays, nulls, repeated keys and ordinary values', () => {
    const json = {
      entries: [{ side: 'debit' }, { side: 'credit' }],
      memo: null,
      sessionId: 512,
      address1: 'Main Street 12',
      due: '2030-01-02T03:04:05Z',
      color: '#ff0000',
    };
    const graphql = { query: 'mutation Go($password: String!) { go(line1234: "a b") { token address1 } }' };
    const form = 'tag=a&tag=b&send_password=1&issue%5Bvalues%5D%5B12%5D=x';
    expect(bodiesOf(copyOf([json, graphql, form].map((body) => entry('POST /transfers', body))))).toEqual([
      JSON.stringify(json),
      JSON.stringify(graphql),
      form,
    ]);
  });

  const FIELD =
    '--Boundary\r\nContent-Disposition: form-data; name="title"\r\n\r\nGrüße\r\n--Boundary\r\nContent-Disposition: form-data; name="image"; filename="me.jpg"\r\nContent-Type: image/jpeg\r\n\r\n';
  it.each([
    ['no bytes', { text: `${FIELD}\r\n--Boundary--\r\n` }],
    ['garbled bytes that are cut off', { text: `${FIELD}ÿØ\ufffd` }],
    ['only fields', { params: pairsOf({ title: 'Grüße', image: '(binary)' }) }],
  ])('upload a sample if the export has %s', async (_, content) => {
    const upload = entry('POST /images');
    const postData = { mimeType: 'multipart/form-data; boundary=Boundary', ...content };
    const { request } = copyOf([{ ...upload, request: { ...upload.request, postData } }]).entries[0] as Entry;
    const form = await new Response(new Uint8Array(bytesOf(request)), { headers: { 'content-type': contentTypeOf(request) } }).formData();
    expect(Object.fromEntries(form)).toMatchObject({ title: 'Grüße', image: { name: 'sample.png', size: 70 } });
  });

  it('are read whatever their fields hold, or refused with LC_FILE', () => {
    const any = fc.jsonValue({ maxDepth: 2 });
    const mimeType = fc.constantFrom('application/json', 'text/html', 'multipart/form-data; boundary=a', 'x-www-form-urlencoded');
    const content = fc.record({ mimeType, text: fc.json({ maxDepth: 2 }), params: any });
    const url = fc.string().map((rest) => `http://a.test/${rest}`);
    const request = fc.record({ method: fc.constantFrom('POST', 'GET', 7), url, headers: any, postData: content });
    const entries = fc.array(fc.oneof(any, fc.record({ request, response: fc.record({ status: fc.constant(200), content }) })), {
      maxLength: 4,
    });
    const property = fc.property(entries, (given) => {
      try {
        copyOf(given);
      } catch (error) {
        expect(error).toMatchObject({ code: 'LC_FILE' });
      }
    });
    fc.assert(property, { seed: 1, numRuns: 150 });
    writeFileSync(path, '{"password": hunter2');
    expect(() => readForeignHar(path)).toThrow(
      /^\S+a\.har is not JSON at line 1: correct that line or the comma before it, or restore the file from version control, or export it again if it comes from a browser$/,
    );
  });
});

describe('the secrets of a foreign HAR', () => {
  it('include keys that look like ids, and the numbers of cards and accounts', () => {
    const [inHeader, inBody] = ['0b0e7c1e-5f0a-4c59-9d5b-6f1f6a1c2d3e', '1c1f8d2f-6a1b-4d6a-8e6c-7a2a7b2d3e4f'];
    const body = { adminKey: inBody, card: { number: '4111111111111111', cvc: 737 }, iban: 'NO93 8601 1117 947', projectKey: 'LIGHTS' };
    const copy = copyOf([entry('POST /payments', body, {}, { 'x-client-key': inHeader })]);
    expect(leftOf([inHeader, inBody, body.card.number, ':737', body.iban, 'LIGHTS'], copy)).toEqual(['LIGHTS']);
  });

  it('may stand under any name, in a name, and inside a text', () => {
    const body = {
      psk: 'k7-Hunter22',
      variable: { name: 'api_key', value: 'onlyletters' },
      shares: { 'bob+work@corp.test': 'read' },
      note: 'ask Jörg.M@corp.test for password="open sesame" at postgres://me:swordfish@db/shop',
      query: 'mutation { join(password: "correct horse") { id } }',
      hook: 'https://hooks.test/T1/Xq7Lk2PzAb9Rt4Vw8Ny3?pin=4821',
      kind: 'in stock',
    };
    const secrets = ['Hunter22', 'onlyletters', 'bob', 'corp.test', 'sesame', 'swordfish', 'horse', 'Xq7Lk2', '4821', 'jsessionid'];
    expect(leftOf([...secrets, 'in stock'], copyOf([entry('POST /settings;jsessionid=A1', body)]))).toEqual(['in stock']);
  });

  it('are replaced wherever they are repeated', () => {
    const origins: readonly ((secret: string) => object)[] = [
      (secret) => entry('POST /auth/login', { user: { passwd: secret } }),
      (secret) => entry('POST /auth/login', {}, { tokens: { access: { value: secret } } }),
      (secret) => entry('GET /me', undefined, {}, { Cookie: `theme=dark; connect.sid=${encodeURIComponent(secret)}` }),
      (secret) => entry('GET /me', undefined, {}, { Authorization: `Basic ${btoa(`me:${secret}`)}` }),
      (secret) => entry(`GET https://maps.test/tiles?key=${encodeURIComponent(secret)}`),
    ];
    const property = fc.property(fc.stringMatching(/^Z[A-Za-z0-9+/!]{7,16}$/), fc.constantFrom(...origins), (secret, origin) => {
      const encoded = encodeURIComponent(secret);
      const body = { note: `see ${secret}`, list: [secret, btoa(secret)], [secret]: 1, link: `https://a.test/?q=${encoded}` };
      const repeats = entry(`POST /notes/${encoded}/x?q=${encoded}`, body, { [secret]: { id: 12345678 } }, { 'x-trace': secret });
      expect(leftOf([secret, encoded, btoa(secret)], copyOf([repeats, origin(secret), entry('PUT /notes/12345678', {})]))).toEqual([]);
    });
    fc.assert(property, { seed: 1, numRuns: 100 });
  });

  it('do not take a field or a route of the same name with them', () => {
    const [{ request }] = copyOf([entry('POST /admin/users', { username: 'admin', password: 'password', role: 'admin' })]).entries as [
      Entry,
    ];
    expect([request.path, JSON.parse(request.body)]).toEqual([
      '/admin/users',
      { username: 'standin1x', password: expect.stringMatching(/^Vq/), role: 'admin' },
    ]);
  });

  it('do not include the name of a field that a page announces, as Rails does', () => {
    const page = entry('GET /', undefined, '<meta name="csrf-param" content="authenticity_token">');
    expect(bodiesOf(copyOf([page, entry('POST /notes', 'authenticity_token=')])).at(-1)).toBe('authenticity_token=');
  });

  it('cost the same number of look-ups, however many there are', () => {
    const countLookUps = (length: number): number => {
      const replacer = new Replacer(
        Array.from({ length }, (_, i) => `hash-of-${100_000 + i}`),
        () => 'gone',
      );
      const get = vi.spyOn(Map.prototype, 'get');
      const replaced = replacer.replaceIn('a hash-of-100007, hash-of-999999');
      const count = get.mock.calls.length;
      get.mockRestore();
      expect(replaced).toBe('a gone, hash-of-999999');
      return count;
    };
    expect(countLookUps(1000)).toBe(countLookUps(10));
  });
});

describe('the answers of a foreign HAR', () => {
  it('keep of a list only what finds the item that was used', () => {
    const items = [
      { id: 71, name: 'Merger', owner: 'Jane Roe' },
      { id: 72, name: 'Lamps', owner: 'Jane Roe' },
    ];
    const copy = copyOf([entry('GET /categories', undefined, { items, revenue: 98765 }), entry('POST /products', { categoryId: 72 })]);
    expect(leftOf(['Merger', 'Jane', '98765'], copy)).toEqual([]);
    expect(takenFrom(copy, JSON.stringify({ items: [{ id: 3, name: 'Lamps' }] }))).toEqual(['3']);
    expect(takenFrom(copy, JSON.stringify({ items: [{ id: 4 }, { id: 5 }] }))).toEqual(['5']);
  });

  it('keep of a page only the places of its tokens and ids', () => {
    const pageOf = (
      n: number,
    ): string => `<title>Jane Roe</title><script>var a = {user: "Jane", nonce: "aaaaaa1${n}"}, b = {nonce: "bbbbbb2${n}"};</script>
      <a href="/posts/1${n}?from=Jane">Merger</a><a href="/posts/2${n}">Lamps</a>
      <form action="/notes"><input type="hidden" name="csrf" value="Qx+7/kLm9Zp2Rt${n}=="><input name="city" value="Oslo"></form>`;
    const copy = copyOf([entry('GET /', undefined, pageOf(0)), entry('POST /posts/20/notes', 'csrf=Qx%2B7%2FkLm9Zp2Rt0%3D%3D&n=bbbbbb20')]);
    expect(leftOf(['Jane', 'Merger', 'Oslo', 'aaaaaa', 'bbbbbb', 'kLm9'], copy)).toEqual([]);
    expect(takenFrom(copy, pageOf(5))).toEqual(['25', 'Qx+7/kLm9Zp2Rt5==', 'bbbbbb25']);
  });

  it('keep of a signed token only the id that the client reads from it', () => {
    const tokenOf = (sub: string): string =>
      `eyJhbGciOiJ9.${Buffer.from(JSON.stringify({ sub, name: 'Jane Roe' })).toString('base64url')}.c2ln`;
    const id = '0b0e7c1e-5f0a-4c59-9d5b-6f1f6a1c2d3e';
    const copy = copyOf([entry('POST /enter', {}, { badge: tokenOf(id) }), entry(`PUT /users/${id}`, {})]);
    expect(leftOf([id, tokenOf(id).slice(-25)], copy)).toEqual([]);
    expect(takenFrom(copy, JSON.stringify({ badge: tokenOf('fresh-1') }))).toEqual(['fresh-1']);
  });

  it('include an asset that renews the session', () => {
    const copy = copyOf([
      entry('GET /avatar.png', undefined, '', {}, { 'Set-Cookie': 'sid=k2j4h5g6' }),
      entry('POST /notes', {}, {}, { Cookie: 'sid=k2j4h5g6' }),
    ]);
    expect(planReplay(copy.entries).requests.at(-1)?.cookieSources.get('sid')?.index).toBe(0);
  });

  it('have the stand-in of a short login name as the label of its link', () => {
    const page = entry('GET /', undefined, '<a href="/users/5">bob</a>');
    const copy = copyOf([entry('POST /register', 'login=bob&password=secret-1'), page, entry('DELETE /users/5')]);
    expect(copy.entries[1]?.response.body).toBe('<a href="/users/5">standin1x</a>');
  });

  it('set the cookies that later requests send, also those from before the recording and from joined headers', () => {
    const copy = copyOf([
      entry('GET /', undefined, '', { Cookie: 'visit=k2j4h5g6; theme=dark' }),
      entry('POST /enter', {}, {}, { Cookie: 'visit=k2j4h5g6' }, { 'Set-Cookie': 'a=1; Domain=shop.test\nsid=s%3Azx81cv.Q%2Fw; Secure' }),
      entry('POST /notes', {}, {}, { Cookie: 'visit=k2j4h5g6; sid=s%3Azx81cv.Q%2Fw' }),
    ]);
    expect(leftOf(['k2j4h5g6', 'zx81cv', 'shop.test'], copy)).toEqual([]);
    expect([...(planReplay(copy.entries).requests[2]?.cookieSources.keys() ?? [])]).toEqual(['visit', 'sid']);
  });
});

describe('the accounts of a foreign HAR', () => {
  it('become local accounts or variables unless they are registered, even with one password', () => {
    const password = 'same secret';
    const copy = copyOf(
      [
        entry('POST /register', { email: 'New@home.test', password }),
        entry('POST /login', { email: 'new@home.test', password }),
        entry('POST /login', { email: 'old@home.test', password }),
        entry('POST /login', 'username=jane&password=same+secret&login=Login'),
        entry('PUT /me', { currentPassword: password }),
      ],
      [{ login: 'boss@shop.test', password: 'seeded' }, null],
    );
    const [registration, ...others] = bodiesOf(fillEnvValues(copy, (name) => [`${name}&"`]));
    expect(others).toEqual([
      registration,
      '{"email":"boss@shop.test","password":"seeded"}',
      'username=LIGHTCONE_LOGIN_2%26%22&password=LIGHTCONE_PASSWORD_2%26%22&login=Login',
      '{"currentPassword":"LIGHTCONE_PASSWORD_2&\\""}',
    ]);
  });

  it('are confirmed with the code of the local mail', () => {
    const { entries } = copyOf([entry('POST /register', { email: 'me@home.test' }), entry('POST /verify', { code: '048213' })]);
    const mailOf = (to: string, text: string) => ({ to: [to], subject: 'Shop 2030', text, links: [] });
    const mailbox = [
      mailOf('standin1@example.com', 'Enter 775511.'),
      mailOf('standin1@example.com', 'Welcome'),
      mailOf('other@example.com', '112233'),
    ];
    const origins = [...(planReplay(entries).requests[0]?.provides ?? [])];
    expect(entries[0]?.mail.flatMap((mail) => origins.map((origin) => findAssumedValue(origin, mail, mailbox, new Set())))).toEqual([
      '775511',
    ]);
  });
});

it.each([
  ['POST /join', 'password1=correcthorse&new_password2=correcthorse'],
  ['POST /login', ['jo@corp.test', 'correcthorse']],
  ['POST /rpc', { jsonrpc: '2.0', method: 'login', params: ['jsmith', 'correcthorse'] }],
  ['POST /sign-up', `__superform_json=${encodeURIComponent('[{"password":1},"correcthorse"]')}`],
  ['POST /graphql', { query: 'mutation ($p: String) { enter(password: $p) }', variables: { p: 'correcthorse' } }],
])('a password without the usual name is removed from %s', (line, body) => {
  expect(leftOf(['correcthorse'], copyOf([entry(line, body, {})]))).toEqual([]);
});
