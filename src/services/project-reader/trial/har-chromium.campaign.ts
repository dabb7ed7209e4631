import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { afterEach, expect, it } from 'vitest';
import { writeFiles } from '../api/testing/generated-code.ts';
import { removeLeftovers } from '../api/testing/leftovers.ts';
import { BASE_PATH, SEEDED_ADMIN, type ShopOptions, startShop } from '../api/testing/shop.ts';
import { HarTrial, type RunWork } from './har-trial.ts';

afterEach(removeLeftovers);

const CHROMIUM = '/usr/bin/chromium';
const PAGE = `<script>
const headers = {};
async function call(method, path, body) {
  const isForm = body instanceof FormData;
  const type = isForm ? {} : { 'content-type': 'application/json' };
  const response = await fetch('${BASE_PATH}' + path, { method, headers: { ...headers, ...type }, body: isForm ? body : JSON.stringify(body) });
  return response.json().catch(() => null);
}
async function logIn(email, password) {
  const { result } = await call('POST', '/auth/login', { email, password });
  if (result) headers.authorization = 'Token ' + result.accessToken;
}
async function register(login) {
  if (login === 'cookie') headers['x-csrf-token'] = (await call('GET', '/csrf')).csrfToken;
  await call('POST', '/auth/register', { email: 'me@home.test', password: 'recorded-password', displayName: 'Me' });
}
async function shop(token) {
  await call('POST', '/auth/confirm', { token });
  await logIn('${SEEDED_ADMIN.login}', '${SEEDED_ADMIN.password}');
  const category = await call('POST', '/categories', { name: 'Light' });
  await logIn('me@home.test', 'recorded-password');
  await call('GET', '/me');
  const { data } = await call('POST', '/products', { name: 'Lamp', kind: 'book', price: 5, categoryId: category.data.id });
  const form = new FormData();
  form.append('image', new File(['picture'], 'me.png'));
  await call('POST', '/products/' + data.id + '/image', form);
  await call('PATCH', '/products/' + data.id, { name: 'Torch' });
  await call('POST', '/cart', { productId: data.id });
  await call('POST', '/orders/' + (await call('POST', '/orders')).data.id + '/cancel');
  await call('DELETE', '/products/' + data.id);
  await call('POST', '/auth/logout');
}
</script>`;

async function record(options: ShopOptions): Promise<string> {
  const path = join(writeFiles({}), 'session.har');
  const { url, mail } = await startShop({ ...options, page: PAGE });
  const browser = await chromium.launch({ executablePath: CHROMIUM });
  try {
    const context = await browser.newContext({ recordHar: { path } });
    const page = await context.newPage();
    await page.goto(url);
    await page.evaluate(`register('${options.login}')`);
    await page.evaluate(`shop('${mail[0]?.links[0]?.split('=')[1]}')`);
    await context.close();
  } finally {
    await browser.close();
  }
  return path;
}

/** Removes the headers that Chrome's default export leaves out. */
function sanitize(path: string): void {
  const revive = (key: string, value: { readonly name: string }[]): unknown =>
    key === 'cookies' ? [] : key === 'headers' ? value.filter(({ name }) => !/^(authorization|(set-)?cookie)$/i.test(name)) : value;
  writeFileSync(path, JSON.stringify(JSON.parse(readFileSync(path, 'utf8'), revive)));
}

it.skipIf(!existsSync(CHROMIUM)).each([
  ['bearer', 'whole'],
  ['bearer', 'sanitized'],
  ['cookie', 'whole'],
  ['cookie', 'sanitized'],
] as const)(
  'a session with a %s login that Chromium recorded replays without its secrets from a %s export',
  async (login, form) => {
    const path = await record({ login });
    if (form === 'sanitized') sanitize(path);
    const run: RunWork = async (work) => work((await startShop({ login })) as never);
    const replay = await new HarTrial(path, [], [SEEDED_ADMIN]).findBest({}, run, true);
    expect(replay?.requests.map(({ failure }) => failure)).toEqual(Array(13).fill(null));
    const tokens = readFileSync(path, 'utf8').match(/[\da-f]{8}-[\da-f]{4}-/g) ?? [];
    expect(['recorded-password', 'home.test', ...tokens].filter((secret) => JSON.stringify(replay).includes(secret))).toEqual([]);
  },
  120_000,
);
