/** Real clients log in through `record` and `check`. Each service has a race that only a second user shows. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { installLocked } from '../frameworks/install.ts';
import { writeProject } from '../processes/projects.ts';

const CHROMIUM = '/usr/bin/chromium';
const hasAuthlib = ['authlib', 'flask', 'requests'].every((name) => existsSync(`/usr/lib/python3/dist-packages/${name}`));
const KEYCLOAK = 'http://localhost:8080/realms/seats';

const FOLLOW_LOGIN = `let cookie = '';
async function open(url, method) {
  const response = await fetch(url, { method, redirect: 'manual', headers: { cookie } });
  cookie = response.headers.get('set-cookie')?.split(';')[0] ?? cookie;
  return response.headers.has('location') ? open(new URL(response.headers.get('location'), url)) : response;
}
await open((await open(BASE_URL + '/login')).url + '&user=alice@example.com');
await open(BASE_URL + '/reserve', 'POST');`;

function projectOf(file: string, env: object, more = ''): string {
  const command = `${file.endsWith('.py') ? '/usr/bin/python3' : process.execPath} ${join(import.meta.dirname, file)}`;
  const fields = JSON.stringify({ command, env, databases: ['postgres'], setup: join(import.meta.dirname, 'schema.sql') });
  return writeProject({ 'program.mjs': `import { createHmac } from 'node:crypto';\nexport default { ...${fields}, ${more} };` });
}

async function record(folder: string, client: string): Promise<string> {
  writeFileSync(join(folder, 'client.mjs'), `#!${process.execPath}\nconst { BASE_URL } = process.env;\n${client}`, { mode: 0o755 });
  const { out, err } = await commandIn(folder).lightcone('record ./program.mjs --run ./client.mjs');
  expect(out + err).toMatch(/reserve.*Saved \d operation/s);
  return out;
}

async function expectRace(folder: string, options = '--quick --parallel 1'): Promise<void> {
  const { out, err } = await commandIn(folder).lightcone(`check ./program.mjs --no-remedies --verbose ${options}`);
  const text = (out + err).replace(/\s+/g, ' ');
  expect(text).toMatch(/FINDING 1 race:reserve\+reserve:seats.*comes from (a new|another) user/);
  expect(text).not.toMatch(/FINDING 2|no longer replays|`hosts` lacks/);
}

describe.skipIf(whyNoFence() !== null)('a login (needs the fence)', { timeout: 400_000 }, () => {
  beforeAll(() => installLocked(new URL('./', import.meta.url)), 120_000);

  it('of openid-client works for a Keycloak on localhost, in parallel sessions and under faults', async () => {
    const folder = projectOf('with-openid-client.js', { OIDC_ISSUER: KEYCLOAK });
    await record(folder, FOLLOW_LOGIN);
    await expectRace(folder, '--parallel 2');
  });

  it('of a script that asks the issuer for a bearer token is repeated', async () => {
    const folder = projectOf('with-openid-client.js', { OIDC_ISSUER: 'https://id.example/realms/seats' });
    await record(
      folder,
      `const body = new URLSearchParams({ grant_type: 'password', client_id: 'seats', username: 'alice', password: 'any' });
const tokens = await (await fetch(process.env.OIDC_ISSUER + '/protocol/openid-connect/token', { method: 'POST', body })).json();
await fetch(BASE_URL + '/reserve', { method: 'POST', headers: { authorization: 'Bearer ' + tokens.access_token } });`,
    );
    await expectRace(folder);
  });

  it.skipIf(!existsSync(CHROMIUM))('of Auth.js keeps a browser outside the fence at the recorder (needs Chromium)', async () => {
    const stub = "hosts: { 'https://id.example': () => Response.json({}) }";
    const folder = projectOf('with-authjs.js', { OIDC_ISSUER: 'https://id.example/o/seats/' }, stub);
    const recorder = commandIn(folder).started('record ./program.mjs');
    onTestFinished(() => void recorder.child.kill());
    const url = await vi.waitUntil(() => /Open (\S+)/.exec(recorder.out())?.[1], { timeout: 120_000 });
    const browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost'] });
    onTestFinished(() => browser.close());
    const [page, origins] = [await browser.newPage(), new Set<string>()];
    page.on('request', (request) => origins.add(new URL(request.url()).origin));
    await page.goto(url);
    for (const text of ['Sign in', 'bob@example.com', 'Reserve']) {
      await page.getByText(text).click();
    }
    await vi.waitUntil(() => recorder.out().includes('changed seats'), { timeout: 60_000 });
    recorder.child.kill('SIGINT');
    expect([(await recorder.ended).code, ...origins]).toEqual([0, url]);
    await expectRace(folder);
  });

  it.skipIf(!hasAuthlib).each([
    ['by discovery', ''],
    ['at fixed endpoints', '1'],
  ])('of Authlib works %s (needs python3-authlib, -flask and -requests)', async (_, isFixed) => {
    const folder = projectOf('with_authlib.py', { OIDC_ISSUER: 'https://id.example', FIXED_ENDPOINTS: isFixed });
    await record(folder, FOLLOW_LOGIN);
    await expectRace(folder);
  });

  it('with a mail API, a signed webhook and a one-time code is replayed through the hook', async () => {
    const more = `hosts: { 'https://mail.example': () => Response.json({}), 'https://pay.example': () => Response.json({ id: crypto.randomUUID() }) },
recording: { skip: ['register'], beforeSend(request, { env, answers }) {
  const sign = (key, text) => createHmac('sha256', key).update(text).digest('hex');
  if (request.path === '/webhook') request.headers['X-Signature'] = sign(env('WEBHOOK_SECRET'), request.body);
  if (request.name === 'reserve') request.body = JSON.stringify({ otp: sign(JSON.parse(answers.register).secret, '').slice(0, 6) });
} }`;
    const folder = projectOf('with-codes.js', { WEBHOOK_SECRET: 'made-up-secret' }, more);
    const out = await record(
      folder,
      `import { createHmac } from 'node:crypto';
const sign = (key, text) => createHmac('sha256', key).update(text).digest('hex');
const post = async (path, body, headers) => (await fetch(BASE_URL + path, { method: 'POST', body: JSON.stringify(body), headers })).json();
const get = async (path) => (await fetch(BASE_URL + path)).json();
const { token, secret } = await post('/register', { email: 'ida@example.com', password: 'made-up-1' });
await get('/confirm' + new URL((await get('/__lightcone/mail'))[0].links[0]).search);
const event = { payment: (await get('/__lightcone/calls'))[0].answer.id };
await post('/webhook', event, { 'x-signature': sign(process.env.WEBHOOK_SECRET, JSON.stringify(event)) });
await post('/reserve', { otp: sign(secret, '').slice(0, 6) }, { authorization: 'Bearer ' + token });`,
    );
    expect(out).toMatch(/mail to ida@example.com: Welcome.*http:\S+\/confirm\?token=\S+ \(original host: /s);
    await expectRace(folder);
  });
});
