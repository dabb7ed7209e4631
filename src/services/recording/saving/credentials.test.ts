import { expect, it } from 'vitest';
import { type Entry, headerOf } from '../entry.ts';
import { fillEnvValues } from '../placeholders.ts';
import { answerOf, entryOf, requestOf } from '../testing.ts';
import { prepareAddition } from './addition.ts';
import { findUnneededCredentials, type ObservedReplay } from './credential-trial.ts';
import { omitCredentials, omitWithheld, withholdCredentials } from './credentials.ts';

const HEADERS = {
  cookie: 'sid=s3ss10nOfTheShop; wiki=Foreign1Cookie; lang=en',
  authorization: `Basic ${btoa('ann:Foreign2Login')}`,
  'x-door': 'Foreign3Key',
  'x-token': 'Bearer t0kenOfTheShop',
  'x-api-key': 'k3yOfTheEnvFile',
  'idempotency-key': 'a1b2c3d4e5f6',
};
const { entries, credentials, fields } = prepareAddition(
  [],
  [
    entryOf(
      requestOf('POST /login', { password: 'typed-by-ann' }),
      answerOf({ token: 't0kenOfTheShop' }, 200, { 'set-cookie': 'sid=s3ss10nOfTheShop' }),
    ),
    entryOf(requestOf('GET /news', '', HEADERS), answerOf({}, 200, { 'set-cookie': 'wiki=Foreign1Cookie' })),
    entryOf(requestOf('POST /buy?api_key=q9w8e7r6t5', {}, HEADERS)),
  ],
  new Map([['KEY', 'k3yOfTheEnvFile']]),
);

it('a cookie, header or secret field is unexplained unless an answer or a variable has its value', () => {
  expect([...credentials.keys(), ...fields]).toEqual([
    'cookie wiki',
    'header authorization',
    'header x-door',
    'field password',
    'field api_key',
  ]);
});

it('an API version header is not a credential, unless its value looks like a key', () => {
  const headers = { 'x-api-version': '2024-06-20', 'shop-version': '2024-02-15-preview', 'x-door-version': '7Hq2Zr9Tb4Xw8Lc1' };
  const addition = prepareAddition([], [entryOf(requestOf('POST /buy', {}, headers))], new Map());
  expect([...addition.credentials.keys()]).toEqual(['header x-door-version']);
});

it.each([omitCredentials, withholdCredentials])('%o leaves no value, even where the service has sent a cookie back', (remove) => {
  expect(JSON.stringify(remove(entries, credentials))).not.toMatch(/Foreign|Basic/);
});

it('a withheld credential is sent only if its variable is set', () => {
  const saved = { entries: withholdCredentials(entries, credentials), notTested: [] };
  const { request } = fillEnvValues(saved, (name) => (name === 'RECORDED_HEADER_X_DOOR' ? ['open'] : [])).entries.at(-1) as Entry;
  const sent = ['cookie', 'authorization', 'x-door'].map((name) => headerOf(omitWithheld(request), name));
  expect(sent).toEqual(['sid=s3ss10nOfTheShop; lang=en', undefined, 'open']);
});

const CANDIDATES = new Map(['wiki', 'gate', 'author', 'lock', 'blog'].map((label) => [label, new Set([`${label}-value`])]));

it('a trial keeps the credentials that change a status or a row or that a statement has, and ignores times', async () => {
  let clock = 0;
  const { unneeded } = await findUnneededCredentials(CANDIDATES, async (omitted) => ({
    failure: undefined,
    statuses: [omitted.has('gate') ? 401 : 409],
    facts: new Set([`time ${Math.floor(clock++ / 4)}`, `author ${omitted.has('author') ? 'guest' : 'ann'}`]),
    statements: "SELECT GET_LOCK('lock-value', 1)",
  }));
  expect([...unneeded.keys()]).toEqual(['wiki', 'blog']);
});

it('a trial leaves nothing out if the recording fails with its credentials too', async () => {
  const broken: ObservedReplay = { failure: 'buy got 500', statuses: [500], facts: new Set(), statements: '' };
  expect(await findUnneededCredentials(CANDIDATES, async () => broken)).toEqual({ unneeded: new Map(), doubt: 'buy got 500' });
});

it.each([
  ['field password', requestOf('POST /', '<a><x:password>open sesame</x:password></a>', { 'content-type': 'text/xml' })],
  ['field access_token of the referer', requestOf('POST /', {}, { referer: 'http://localhost/a?access_token=q9w8e7r6t5' })],
  ['field source', requestOf('POST /', { source: 'postgres://ann:q9w8e7r6t5@db/shop' })],
  ['field github', requestOf('POST /', { github: 'ghp_q9w8e7r6t5', mail: 'ann@shop.example' })],
  ['a token in a path', requestOf('POST /hooks/ghp_q9w8e7r6t5')],
])('%s is named unless a variable explains it', (label, request) => {
  const values = new Map(Object.entries({ A: 'open sesame', B: 'q9w8e7r6t5' }));
  expect(prepareAddition([], [entryOf(request)], new Map()).fields).toEqual([label]);
  expect(prepareAddition([], [entryOf(request)], values).fields).toEqual([]);
});
