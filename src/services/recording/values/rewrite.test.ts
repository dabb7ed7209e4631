import fc from 'fast-check';
import { expect, it } from 'vitest';
import { answerOf, requestOf } from '../testing.ts';
import { valuesOfResponse } from './answer-values.ts';
import { rewriteRequest } from './request-values.ts';

const SEEDED = { seed: 86, numRuns: 300 };
const OLD = 'old7Token1';
const pieces = fc.constantFrom(
  ...'{}[]":,&=%/?#\\ +<>'.split(''),
  '%zz',
  '%C3',
  '\r\n',
  '--b',
  'name="a"',
  'http://x',
  '12',
  'é',
  '\ud800',
  OLD,
);
const oddText = fc.oneof(fc.string({ unit: pieces, maxLength: 30 }), fc.json());
const types = fc.constantFrom('application/json', 'application/x-www-form-urlencoded', 'text/html', 'multipart/form-data; boundary=b');
const replacing = (text: string) => (value: string) => (value === OLD ? text : undefined);

it('a request in which no value is replaced keeps every byte', () => {
  const property = fc.property(oddText, oddText, oddText, types, fc.boolean(), (path, header, body, type, visitsParts) => {
    const request = { ...requestOf('POST /', body, { 'content-type': type, 'x-own': header }), path: `/${path}` };
    expect(rewriteRequest(request, (value) => (visitsParts ? undefined : value))).toEqual(request);
    expect(valuesOfResponse(answerOf(body, 200, { 'content-type': type, 'x-id': OLD })).map(({ value }) => value)).toContain(OLD);
  });
  fc.assert(property, SEEDED);
});

it('a replaced value arrives whole in a path, a query, a form, JSON and JSON within a form', () => {
  const property = fc.property(fc.string({ unit: 'grapheme', minLength: 1 }), fc.jsonValue(), (text, other) => {
    const json = (value: string) => ({ other, list: [null, { deep: value }, value] });
    const form = String(new URLSearchParams({ plain: OLD, nested: JSON.stringify(json(OLD)) }));
    const { path, body } = rewriteRequest(requestOf(`POST /items/${OLD}?token=${OLD}`, form), replacing(text));
    const [pathname = '', query] = path.split('?');
    expect([pathname.split('/').map(decodeURIComponent), new URLSearchParams(query).get('token')]).toEqual([['', 'items', text], text]);
    expect(Object.fromEntries(new URLSearchParams(body))).toEqual({ plain: text, nested: JSON.stringify(json(text)) });
    expect(rewriteRequest(requestOf('POST /', json(OLD)), replacing(text)).body).toBe(JSON.stringify(json(text)));
  });
  fc.assert(property, SEEDED);
});

it('the fields of an upload are replaced, and its file is not', () => {
  const upload = (token: string) =>
    `--b\r\nContent-Disposition: form-data; name="csrf"\r\n\r\n${token}\r\n--b\r\nContent-Disposition: form-data; name="f"; filename="a.txt"\r\n\r\n${OLD}\r\n--b--\r\n`;
  const request = requestOf('POST /', upload(OLD), { 'content-type': 'multipart/form-data; boundary=b' });
  expect(rewriteRequest(request, replacing('new')).body).toBe(upload('new'));
});

it('large numbers, repeated keys and spacing stay beside a replaced value', () => {
  const body = (token: string) => `{ "n": 12345678901234567890, "n": 1.50,\n "t": "${token}" }`;
  expect(rewriteRequest(requestOf('POST /', body(OLD)), replacing('new')).body).toBe(body('new'));
});

it.each(['[', '{"a":', '/a#', 'a=', '"', '\\/', '<a href="/'])('deep nesting of %s does not overflow the stack', (piece) => {
  const body = piece.repeat(50_000) + (piece === '[' ? ']'.repeat(50_000) : '');
  expect(rewriteRequest(requestOf('POST /', body, { 'content-type': 'text/plain' }), () => undefined).body).toBe(body);
});

it('a string with millions of escapes does not overflow the stack', () => {
  const request = requestOf('POST /', { text: 'a\n'.repeat(5_000_000), id: OLD });
  expect(rewriteRequest(request, (value) => (value === OLD ? 'new' : value)).body.slice(-11)).toBe('"id":"new"}');
});
