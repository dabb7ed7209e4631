import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { createRedactor, envFilesAround } from './env-secrets.ts';
import { namesInFinding } from './finding-names.ts';
import { PublicNames } from './public-names.ts';
import { redactError, redactorOfSecrets, redactValue } from './redactor.ts';
import { isSecretVariable, secretsOfVariable } from './secret-values.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-secrets-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

describe('a variable', () => {
  it.each([
    'DB_PASSWORD=hunter',
    'PGPASSWORD=123456',
    'jwtSecret=shhh',
    'PASSWORD_DB=hunter',
    'PASS_EMAIL=abcd efgh ijkl mnop',
    'SECRET_CLIENT=shhh',
    'DB_SENHA=123456',
    'API_KEY_2=abcd',
    'SENTRY_DSN=https://Short12abc@errors.example/1',
    'ACME=q8Zr-71xk',
    'UNHEARD_OF=correcthorsebattery',
    'QUEUE_NAME=9f86d081884c7d659a2feaa0c55ad015',
    'DATABASE_URL=postgres://app:hunter@db/shop',
  ])('%s is secret', (line) => expect(isSecretVariable(...(line.split('=') as [string, string]))).toBe(true));

  it.each([
    'PORT=3000',
    'FEATURE=true',
    'NODE_ENV=development',
    'DB_HOST=shop.c9akciq32x7hbq1z.rds.amazonaws.com',
    'DB_PASSWORD=postgres',
    'DB_PASSWORD=',
    'DB_NAME=shop_development',
    'JWT_EXPIRES_IN=7d',
    'PASSWORD_RESET_EMAIL=help@example.com',
    'PRIVATE_KEY_PATH=./keys/private.pem',
    'AUTH_URL=http://localhost:4000/auth',
    'DATABASE_URL=postgres://postgres:postgres@localhost:5432/shop',
  ])('%s is not secret', (line) => expect(isSecretVariable(...(line.split('=') as [string, string]))).toBe(false));

  it.each([
    ['mongodb://app:p%40ss-1@a:1,b:2/shop?authSource=admin', ['p%40ss-1', 'p@ss-1']],
    ['redis://:p@ss/1#@cache:6379', ['p@ss/1#']],
    ['https://0a1b2c3d4e5f60718293@o1.ingest.example/42', ['0a1b2c3d4e5f60718293']],
    ['https://hooks.example/services/T0/x7Kq9ZpL2mN4vB8cR1tY?token=abcd&page=2', ['x7Kq9ZpL2mN4vB8cR1tY', 'abcd']],
  ])('only the credentials of %s are secret', (url, secrets) => expect(secretsOfVariable('SERVICE_URL', url)).toEqual(secrets));
});

describe('a redactor', () => {
  const secret = 'Zq"7/k& pä+W9x\'Lm2#Rt';
  const redact = redactorOfSecrets([secret, 'hunter', 'my-secret-password']);

  it.each([
    secret,
    encodeURIComponent(secret),
    new URLSearchParams({ '': secret }).toString().slice(1),
    JSON.stringify(secret).slice(1, -1),
    secret.replaceAll("'", "''"),
    secret.replace(' ', '\n    '),
    Buffer.from(secret).toString('hex'),
    'HUNTER',
  ])('hides %j', (form) => expect(redact(`a ${form} b`)).toBe('a [redacted] b'));

  it.each(['a', 'ab', 'abc'])('hides a password in the Basic authentication of the user %s', (user) => {
    expect(redact(`Basic ${btoa(`${user}:hunter`)}`)).toMatch(/^Basic \w{2,6}\[redacted\]$/);
  });

  it('hides what is left of a secret where a text was cut', () => {
    expect(redact(`x ${secret.slice(0, 5)}... y …${secret.slice(-6)} z`)).toBe('x [redacted]... y …[redacted] z');
    expect(redact('.'.repeat(300) + secret.slice(0, 9))).toBe(`${'.'.repeat(300)}[redacted]`);
  });

  it('leaves words alone that only resemble a secret', () => {
    const text = 'the hunters forgot my secret password';
    expect(redact(text)).toBe(text);
  });

  it('hides secrets in data and in the causes of an error', () => {
    expect(redactValue({ rows: [{ hunter: 'hunter', n: 1 }] }, redact)).toEqual({ rows: [{ '[redacted]': '[redacted]', n: 1 }] });
    const error = redactError(new Error('a hunter', { cause: new Error('b hunter') }), redact) as Error;
    expect(`${error.stack} ${(error.cause as Error).stack}`).not.toContain('hunter');
  });
});

it('the env files of a project count up to its root, except examples and what was copied from them', () => {
  for (const folder of ['.git', 'api/.env']) mkdirSync(join(root, folder), { recursive: true });
  writeFileSync(join(root, '.env'), 'A_KEY=copied-1\nB_KEY=real-1\n');
  writeFileSync(join(root, '.env.example'), 'A_KEY=copied-1\nB_KEY=sample-1\n');
  writeFileSync(join(root, 'api/.env.local'), 'C_KEY="real-2"\n');
  const redact = createRedactor([...envFilesAround(join(root, 'api')), join(root, 'missing.env')]);
  expect(redact('copied-1 sample-1 real-1 real-2')).toBe('copied-1 sample-1 [redacted] [redacted]');
});

it('a secret is hidden in an error page, where it is escaped as HTML', () => {
  expect(redactorOfSecrets(['<a&b>"x9'])('<pre>key &lt;a&amp;b&gt;&quot;x9</pre>')).toBe('<pre>key [redacted]</pre>');
});

describe('a key in a URL', () => {
  const LOWER = 'abcdefghijklmnopqrstuvwxyz';
  const LETTERS = LOWER + LOWER.toUpperCase();
  const DIGITS = '0123456789';
  const ALPHABETS = {
    base64url: `${LETTERS}${DIGITS}-_`,
    base64: `${LETTERS}${DIGITS}+/`,
    base36: LOWER + DIGITS,
    hex: `${DIGITS}abcdef`,
    letters: LETTERS,
    digits: DIGITS,
  };
  const URLS = [
    'https://a.example/v2/KEY',
    'wss://a.example/KEY/events',
    'https://a.example/bot12:KEY/send',
    'https://a.example?appid=KEY&n=1',
    'https://a.example/?KEY',
    'https://a.example/#KEY',
    'https://KEY:x@a.example',
  ];

  it.each(Object.entries(ALPHABETS))('is hidden if it is random %s', (_, alphabet) => {
    const random = new Random(1);
    const leaked = Array.from({ length: 2000 }).flatMap((_, i) => {
      const key = encodeURIComponent(Array.from({ length: 20 + (i % 29) }, () => random.pick([...alphabet])).join(''));
      const url = random.pick(URLS).replace('KEY', key);
      return secretsOfVariable('RPC_URL', url).some((secret) => secret.includes(key)) ? [] : url;
    });
    expect(leaked).toEqual([]);
  });

  it.each([
    'https://a.example/v1beta1/payment_intents/subscriptions?api-version=2024-02-15-preview',
    'https://a.example/.well-known/openid-configuration',
    'https://a.example/oauth2-callback/chat.postMessage?next=http://localhost:3000/e2e',
    'mysql://shop_e2e_user@db/shop_e2e_tests?charset=utf8mb4_unicode_ci',
  ])('is not seen in %s', (url) => expect(secretsOfVariable('SERVICE_URL', url)).toEqual([]));
});

describe('a secret that is spelled like a name', () => {
  const KEY = 'Zq7kW9xLm2RtVb4Hn6Jc8Pd';
  const names = new PublicNames();
  const redact = redactorOfSecrets(['orders', 'shop', 'hunter', 'unique', 'only', 'services', 'billing-service-pw7', KEY], names);
  const code = ['CREATE UNIQUE INDEX orders_key ON "orders" (shop_id) WHERE a = "hunter" OR b = \'hunter\''];
  const remedies = [{ kind: 'unique-index', status: 'works', advice: '', result: '', code }] as const;
  const finding = { identifiers: ['orders', 'shop_id', 'billing-service', KEY], remedies };
  names.add(namesInFinding(finding));

  it.each([
    'npx lightcone simulate a.mjs --only race:resetPassword+resetPassword:orders',
    'CREATE UNIQUE INDEX orders_shop_id_key ON "orders" (shop_id)',
    'WHERE token = orders.token',
    'on billing-service-1',
    'at src/services/simulated-runner/index.ts:3',
  ])('stays in %s', (text) => expect(redact(text)).toBe(text));

  it.each([
    ['postgres://orders:*@db/orders', 'orders'],
    ['PGPASSWORD=*', 'orders'],
    ['{"password":"*"}', 'orders'],
    ['Bearer *', 'orders'],
    ['Basic *', btoa('orders')],
    ['it is *', 'shop'],
    ['it is *', 'billing-service-pw7'],
    ["WHERE b = '*'", 'hunter'],
    ['GET /v1/*/index.ts', 'services'],
    ['race:a+a:*', KEY],
  ])('is hidden in %s (%s)', (text, secret) => expect(redact(text.replace('*', secret))).toBe(text.replace('*', '[redacted]')));
});

it.each([
  'db.getSiblingDB("community-garden").getCollection("raised-beds").createIndex({"owner":1}, {"unique":true})',
  'CREATE UNIQUE INDEX owner_key ON `community-garden`.`raised-beds` (`owner`);',
])('a remedy keeps the names of its database and table, although they are parts of secrets: %s', (command) => {
  const names = new PublicNames();
  names.add(namesInFinding({ remedies: [{ kind: 'unique-index', status: 'works', advice: '', result: '', code: [command] }] }));
  const redact = redactorOfSecrets(['my-community-garden', 'raised-beds'], names);
  expect([command, 'password=raised-beds'].map(redact)).toEqual([command, 'password=[redacted]']);
});

it('a database address is not treated as a secret, unless its variable has a name such as DB_PASSWORD', () => {
  const address = 'localhost:27017/community-garden';
  expect([isSecretVariable('DB_ADDRESS', address), isSecretVariable('DB_PASSWORD', address)]).toEqual([false, true]);
});
