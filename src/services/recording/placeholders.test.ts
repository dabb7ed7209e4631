import fc from 'fast-check';
import { expect, it } from 'vitest';
import { createSecretReplacer, ENCODINGS } from '../redaction/index.ts';
import type { RequestMessage } from './entry.ts';
import { fillEnvValues, hideEnvValues } from './placeholders.ts';
import { entryOf, requestOf } from './testing.ts';

const hide = (text: string, secret: string) => hideEnvValues({ entries: [], notTested: [text] }, new Map([['KEY', secret]]));

it('each encoding that a report hides becomes a placeholder, which gives the same text back', () => {
  const secrets = fc.array(fc.constantFrom(...'aZ7 "\'\\/&<>%+?ä😀'), { maxLength: 12 }).map((middle) => `Zq7k${middle.join('')}W9xL`);
  const property = fc.property(secrets, (secret) => {
    const text = [...ENCODINGS.values()].map((encode) => encode(secret)).join('|');
    const hidden = hide(text, secret);
    expect(createSecretReplacer([secret], '', () => false)(text)).toMatch(/^\|+$/);
    expect(hidden.notTested[0]).toMatch(/^(\{\{env:KEY(:\w+)?\}\}\|?)+$/);
    expect(fillEnvValues(hidden, () => [secret]).notTested).toEqual([text]);
  });
  fc.assert(property, { seed: 11, numRuns: 50 });
});

it.each([
  ['Zq7kW9xLm2RtVb4HnP5s', 'Zq7kW9xLm2RtVb', 'REDACTED'],
  ['Zq7kW9xLm2RtVb4HnP5s', 'Zq7kW9...', 'REDACTED...'],
  ['Zq7kW9xLm2', '5A71376B5739784C6D32', 'REDACTED'],
  ['admin@shop.example', 'superadmin@shop.example a.admin%40shop.example', 'superadmin@shop.example a.admin%40shop.example'],
  ['admin@shop.example', 'to%20admin%40shop.example\\nadmin@shop.example.', 'to%20{{env:KEY:url}}\\n{{env:KEY}}.'],
  ['Zq7 ü/Wv93kPp', 'Zq7+%5Cu00fc%2FWv93kPp', '{{env:KEY:python:form}}'],
  ['Zq7k+W9/xLm2=', 'Zq7k%2BW9/xLm2%3D Zq7k\\u002BW9/xLm2=', '{{env:KEY:urlpath}} {{env:KEY:dotnetjson}}'],
  ['hunter2', btoa('me:hunter2!!'), 'bWU6REDACTEDEh'],
  ['a1b2@shop24x.example', 'ann@shop24x.example', 'ann@shop24x.example'],
  ['00000000-0000-0000-0000-000000000001', '00000000-0000-0000-0000-000000000002', '00000000-0000-0000-0000-000000000002'],
])('with the secret %s, the text %s is saved as %s', (secret, text, saved) => {
  expect(hide(text, secret).notTested).toEqual([saved]);
});

const fill = (request: RequestMessage, value: string) =>
  fillEnvValues({ entries: [entryOf(request)], notTested: [] }, () => [value]).entries[0];
const url = encodeURIComponent;

it.each<[string, (key: string) => RequestMessage]>([
  ['a URL and a form', (key) => requestOf(`POST /a/${url(key)}?k=${url(key)}`, `k=my+${url(key)}`)],
  ['JSON and nested JSON', (key) => requestOf('POST /', { key, inner: JSON.stringify({ key }), link: `/a?k=${url(key)}` })],
  ['JSON in a form', (key) => requestOf('POST /', `d=${url(JSON.stringify({ key }))}`)],
  ['GraphQL', (key) => requestOf('POST /', { query: `mutation { open(key: ${JSON.stringify(key)}) }` })],
  ['XML', (key) => requestOf('POST /', `<a>${key.replace('&', '&amp;')}<![CDATA[${key}]]></a>`, { 'content-type': 'text/xml' })],
  ['headers', (key) => requestOf('POST /', '', { cookie: `k=${url(key)}`, 'x-key': key, authorization: `Basic ${btoa(`a:${key}`)}` })],
])('another value than the recorded value is encoded for %s', (_, requestWith) => {
  for (const recorded of ['Hx82kdLq9zzP', 'Hx82@kdLq9zzP']) {
    const hidden = hideEnvValues({ entries: [entryOf(requestWith(recorded))], notTested: [] }, new Map([['KEY', recorded]]));
    expect(fillEnvValues(hidden, () => ['a"b&c+d%e;9']).entries[0]?.request).toEqual(requestWith('a"b&c+d%e;9'));
  }
});

it('a value stays raw where that is valid, and is the fallback elsewhere', () => {
  expect(fill(requestOf('POST /', '{"a":{{env:KEY}}}'), '{"b":1}')?.request.body).toBe('{"a":{"b":1}}');
  expect(fill(requestOf('POST /', '', { cookie: 'k={{env:KEY}}' }), 'a+/=')?.request.headers).toContainEqual(['cookie', 'k=a+/=']);
  expect(fill(requestOf('POST /', 'k={{env:KEY}}'), 'a%20b')?.alternatives?.map(({ body }) => body)).toEqual(['k=a%20b']);
});

it('two encodings are applied from left to right', () => {
  expect(fill(requestOf('POST /', 'k={{env:KEY:python:form}}'), 'ü b')?.request.body).toBe('k=%5Cu00fc+b');
});
