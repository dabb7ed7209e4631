import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { learnWorkflow } from '../learn/learn-workflow.ts';
import { prepareDefinition, writeFiles } from '../testing/generated-code.ts';
import { removeLeftovers } from '../testing/leftovers.ts';
import { BASE_PATH, SEEDED_ADMIN, startShop } from '../testing/shop.ts';
import { renderWorkflow } from '../workflow/render-workflow.ts';
import { readRecording } from './recording.ts';

afterEach(removeLeftovers);

function entry(line: string, body?: unknown, answer?: unknown, headers: { readonly [name: string]: string } = {}) {
  const [method, address = ''] = line.split(' ');
  const url = address.startsWith('/') ? `https://api.shop.test${BASE_PATH}${address}` : address;
  const postData = { mimeType: 'application/json', text: JSON.stringify(body) };
  return {
    request: { method, url, headers: Object.entries(headers).map(([name, value]) => ({ name, value })), postData },
    response: { status: 200, content: { mimeType: 'application/json', text: JSON.stringify(answer) } },
  };
}

const writeHar = (entries: readonly unknown[]): string => join(writeFiles({ 'a.har': { log: { entries } } }), 'a.har');

const AS_USER = { Authorization: 'Token recorded-token' };
const SESSION = [
  entry('POST /auth/login', { email: 'me@home.test', password: 'recorded-password' }, { result: { accessToken: 'recorded-token' } }),
  entry('OPTIONS /categories'),
  entry('GET https://api.shop.test/app.js'),
  entry('POST https://tracker.test/collect', { event: 'view' }),
  entry('POST /categories', { name: 'Light' }, { data: { id: 5 } }, AS_USER),
  entry('POST /products', { name: 'Lamp', kind: 'book', price: 5, categoryId: 5 }, { data: { id: 5, categoryId: 5 } }, AS_USER),
  entry('PATCH /products/5', { name: 'Torch' }, { id: 5 }, AS_USER),
  entry('PATCH /products/5', { name: 'Candle' }, { id: 5 }, AS_USER),
];

describe('readRecording', () => {
  it('keeps each API call of the service once, and links equal ids to the right answers', () => {
    const { endpoints, notes } = readRecording(writeHar(SESSION));
    expect(endpoints.map(({ name }) => name)).toEqual(['login', 'createCategory', 'createProduct', 'updateProduct']);
    expect(endpoints[2]?.body?.shape.properties?.at(-1)?.shape.link).toEqual({ endpoint: 'createCategory', path: ['data', 'id'] });
    expect(endpoints[3]?.parameters[0]?.shape.link).toEqual({ endpoint: 'createProduct', path: ['data', 'id'] });
    expect(notes).toEqual([expect.stringContaining('tracker.test')]);
  });

  it('drops keys that look like ids, and the numbers of cards and accounts', () => {
    const [inHeader, inBody] = ['0b0e7c1e-5f0a-4c59-9d5b-6f1f6a1c2d3e', '1c1f8d2f-6a1b-4d6a-8e6c-7a2a7b2d3e4f'];
    const body = { adminKey: inBody, card: { number: '4111111111111111' }, iban: 'NO93 8601 1117 947', projectKey: 'LIGHTS' };
    const read = JSON.stringify(readRecording(writeHar([entry('POST /payments', body, {}, { 'x-client-key': inHeader })])));
    expect([inHeader, inBody, body.card.number, body.iban, body.projectKey].filter((value) => read.includes(value))).toEqual(['LIGHTS']);
  });

  it('copies only plain values, since a secret may stand under any name', () => {
    const body = {
      psk: 'k7-Hunter22',
      variable: { name: 'api_key', value: 'onlyletters' },
      shares: { 'bob@corp.test': 'read' },
      kind: 'in stock',
    };
    const read = JSON.stringify(readRecording(writeHar([entry('POST /settings;jsessionid=A1', body)])));
    expect(['k7-Hunter22', 'onlyletters', 'bob@', 'A1', 'in stock', '/settings'].filter((text) => read.includes(text))).toEqual([
      'in stock',
      '/settings',
    ]);
  });

  it('orders the entries by their start, and takes the type of a body from its header if the entry has none', () => {
    const form = entry('POST /auth/login', undefined, {}, { 'Content-Type': 'application/x-www-form-urlencoded' });
    const path = writeHar([
      { ...entry('POST /categories', {}), startedDateTime: '2025-01-01T10:00:01Z' },
      { ...form, request: { ...form.request, postData: { mimeType: '', text: 'name=me' } }, startedDateTime: '2025-01-01T12:00:00+02:00' },
    ]);
    expect(readRecording(path).endpoints.map(({ body }) => body?.encoding)).toEqual(['form', 'json']);
  });

  it('drops a secret wherever it is repeated', () => {
    const path = writeHar([]);
    const origins: readonly ((secret: string) => object)[] = [
      (secret) => entry('POST /auth/login', { user: { passwd: secret } }),
      (secret) => entry('POST /auth/login', {}, { tokens: { access: { value: secret } } }),
      (secret) => entry('GET /me', undefined, {}, { Cookie: `theme=dark; connect.sid=${encodeURIComponent(secret)}` }),
      (secret) => entry('GET /me', undefined, {}, { Authorization: `Basic ${btoa(`me:${secret}`)}` }),
      (secret) => entry(`GET https://maps.test/tiles?key=${encodeURIComponent(secret)}`),
    ];
    const property = fc.property(fc.stringMatching(/^Z[A-Za-z0-9+/!]{7,16}$/), fc.constantFrom(...origins), (secret, origin) => {
      const encoded = encodeURIComponent(secret);
      const body = { note: `see ${secret}`, list: [secret], [secret]: 1, link: `https://a.test/?q=${encoded}` };
      const repeats = entry(`POST /notes/${encoded}/x?q=${encoded}`, body, { [secret]: { id: 12345678 } }, { 'x-trace': secret });
      writeFileSync(path, JSON.stringify({ log: { entries: [repeats, origin(secret), entry('PUT /notes/12345678', {})] } }));
      const source = JSON.stringify(readRecording(path)).toLowerCase();
      for (const form of [secret, encoded]) expect(source).not.toContain(form.toLowerCase());
    });
    fc.assert(property, { seed: 1, numRuns: 100 });
  });

  it('reads any entries, or refuses them with LC_FILE', () => {
    const path = writeHar([]);
    const any = fc.jsonValue({ maxDepth: 2 });
    const content = fc.record({
      mimeType: fc.constantFrom('application/json', 'multipart/form-data', 'x-www-form-urlencoded'),
      text: fc.json({ maxDepth: 2 }),
      params: any,
    });
    const request = fc.record({
      method: fc.constantFrom('POST', 'GET', 7),
      url: fc.string().map((rest) => `http://a.test/${rest}`),
      headers: any,
      postData: content,
    });
    const entries = fc.array(fc.oneof(any, fc.record({ request, response: fc.record({ status: fc.constant(200), content }) })), {
      maxLength: 4,
    });
    const property = fc.property(entries, (given) => {
      writeFileSync(path, JSON.stringify({ log: { entries: given } }));
      try {
        readRecording(path);
      } catch (error) {
        expect(error).toMatchObject({ code: 'LC_FILE' });
      }
    });
    fc.assert(property, { seed: 1, numRuns: 150 });
  });

  it('does not quote a broken file', () => {
    const path = join(writeFiles({ 'a.har': '{"password": hunter2' }), 'a.har');
    expect(() => readRecording(path)).toThrow(/^\S+a\.har is not JSON, or is cut off: export the HAR file again$/);
  });
});

it('a recording without a registration logs in with variables of the environment, and says so', async () => {
  const source = readRecording(writeHar(SESSION));
  const learn = async () => (await learnWorkflow(source, { ...(await startShop()), accounts: [] })).workflow;
  expect((await learn()).notes).toContainEqual(expect.stringContaining('Set LIGHTCONE_LOGIN and LIGHTCONE_PASSWORD'));
  vi.stubEnv('LIGHTCONE_LOGIN', SEEDED_ADMIN.login).stubEnv('LIGHTCONE_PASSWORD', SEEDED_ADMIN.password);
  onTestFinished(() => void vi.unstubAllEnvs());
  const workflow = await learn();
  expect(JSON.stringify([workflow, renderWorkflow(workflow)])).not.toMatch(/recorded-|home\.test|seeded-secret/);
  expect(workflow.notes).toContainEqual(expect.stringContaining('reads its login from LIGHTCONE_LOGIN and LIGHTCONE_PASSWORD'));
  expect(await (await prepareDefinition(workflow, await startShop()))('updateProduct')).toBe(200);
});
