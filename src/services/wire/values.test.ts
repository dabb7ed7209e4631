import { expect, it } from 'vitest';
import { Random } from '../../base/core/index.ts';
import { withoutValues, withoutValuesInNames } from './values.ts';

const BASE_36 = '0123456789abcdefghijklmnopqrstuvwxyz';
const BASE_62 = `${BASE_36}ABCDEFGHIJKLMNOPQRSTUVWXYZ`;
const draw = (random: Random, alphabet: string, length: number): string =>
  Array.from({ length }, () => alphabet[random.below(alphabet.length)]).join('');
const base64 = (random: Random, length: number): string => draw(random, `${BASE_62}+/`, length);
const hex = (random: Random, length: number): string => draw(random, BASE_36.slice(0, 16), length);

const formats: { readonly [name: string]: (random: Random) => string } = {
  base64url: (random) => draw(random, `${BASE_62}-_`, 32),
  nanoid: (random) => draw(random, `${BASE_62}-_`, 21),
  base64: (random) => base64(random, 32),
  'padded base64': (random) => `${base64(random, 22)}==`,
  'escaped base64': (random) => encodeURIComponent(base64(random, 24)),
  uuid: (random) => [8, 4, 4, 4, 12].map((length) => hex(random, length)).join('-'),
  'short hexadecimal number': (random) => hex(random, 6),
  cuid: (random) => `c${draw(random, BASE_36, 24)}`,
  ULID: (random) => draw(random, '0123456789ABCDEFGHJKMNPQRSTVWXYZ', 26),
  'signed cookie': (random) => `${draw(random, `${BASE_62}-_`, 32)}.${base64(random, 43)}`,
  'e-mail address': (random) => `${random.pick(['ann', 'bob.miller', 'carol+shop', 'zoë'])}@${random.pick(['example.com', 'a.example'])}`,
  'IP address': (random) => Array.from({ length: 4 }, () => random.below(256)).join('.'),
  number: (random) => String(random.below(10 ** random.between(1, 9))),
};

it.each(Object.entries(formats))('a key has one text for every %s', (name, drawValue) => {
  const random = new Random(1, name);
  const values = Array.from({ length: 1000 }, () => drawValue(random));
  const textsOf = (createKey: (value: string) => string): string[] => [...new Set(values.map((value) => withoutValues(createKey(value))))];
  expect(textsOf((value) => `sess:${value}:data`)).toEqual(['sess:#:data']);
  expect(textsOf((value) => `session_${value}`)).toHaveLength(1);
});

it.each([
  ['order_12_lock', 'order_#_lock'],
  ['lock-0b9c5a1e-8c1f-4a57-9a1e-3f1b2c4d5e6f', 'lock-#'],
  ['bull:emailQueue:17', 'bull:emailQueue:#'],
  ['{csrf}:otp_rl', '{csrf}:otp_rl'],
])('the key %s keeps its words', (key, text) => expect(withoutValues(key)).toBe(text));

it.each([
  'customer_subscription_billing_history',
  'customerSubscriptionBillingHistory',
  'PasswordResetVerificationToken',
  'pg_try_advisory_xact_lock',
  'CURRENT_TIMESTAMP',
  '_prisma_migrations',
  'webhook_delivery_attempts',
])('the name %s stays readable', (name) => expect([withoutValues(name), withoutValuesInNames(name)]).toEqual([name, name]));
