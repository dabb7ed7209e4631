import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { afterEach, expect, it } from 'vitest';
import { learnWorkflow } from '../learn/learn-workflow.ts';
import { prepareDefinition, writeFiles } from '../testing/generated-code.ts';
import { removeLeftovers } from '../testing/leftovers.ts';
import { BASE_PATH, SEEDED_ADMIN, type ShopOptions, startShop } from '../testing/shop.ts';
import { renderWorkflow } from '../workflow/render-workflow.ts';
import { readRecording } from './recording.ts';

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

it.skipIf(!existsSync(CHROMIUM)).each(['bearer', 'cookie'] as const)(
  'a session with a %s login that Chromium recorded gives working operations without its secrets',
  async (login) => {
    const { workflow } = await learnWorkflow(readRecording(await record({ login })), await startShop({ login }));
    expect(workflow.report.filter(({ succeeded }) => !succeeded)).toEqual([]);
    expect(workflow.report.filter(({ writes }) => writes)).toHaveLength(12);
    expect(JSON.stringify([workflow, renderWorkflow(workflow)])).not.toMatch(/recorded-password|home\.test|[0-9a-f]{8}-[0-9a-f]{4}-/);
    const run = await prepareDefinition(workflow, await startShop({ login }));
    for (const { name } of workflow.operations) expect([name, Math.floor((await run(name)) / 100)]).toEqual([name, 2]);
  },
  120_000,
);
