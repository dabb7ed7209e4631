import fc from 'fast-check';
import { expect, it } from 'vitest';
import { stepValue } from '../../database-changes/index.ts';
import type { Edit } from '../../experiments/index.ts';
import type { RequestMessage } from '../entry.ts';
import { withOtherKeys } from '../replay/own-keys.ts';
import { requestOf } from '../testing.ts';
import { withEdits } from './fields.ts';

const RUNS = { seed: 108, numRuns: 200 };
const steps = fc.uniqueArray(fc.oneof(fc.integer({ min: 1, max: 120 }), fc.integer({ min: 1, max: 20_000 })), { minLength: 5 });
const text = fc.string({ unit: fc.constantFrom(...'aZ09 &=+%"\\/.:@-é😀'), minLength: 1 });

it.each([
  /^[a-z]+\d*[a-z]*@shop\.example$/,
  /^-?[1-9]\d*\.50$/,
  /^INV-\d{4,}$/,
  /^[1-9]\d*F$/,
  /^[A-Z]+$/,
  /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/,
  /^[a-z]+ [a-z]+$/,
  /^\+49\d{9,}$/,
])('each step gives another value of the form %s', (form) => {
  const property = fc.property(fc.stringMatching(form), steps, (value, all) => {
    const values = [value, ...all.map((step) => stepValue(value, step))];
    expect([...new Set(values)].filter((each) => form.test(each))).toEqual(values);
  });
  fc.assert(property, RUNS);
});

it('a date moves by weeks, and keeps its time', () => {
  const dates = fc.date({ min: new Date('1900'), max: new Date('2200'), noInvalidDate: true });
  const property = fc.property(dates, fc.integer({ min: 1, max: 20_000 }), (date, step) => {
    expect(Date.parse(stepValue(date.toISOString(), step)) - date.getTime()).toBe(step * 7 * 86_400_000);
  });
  fc.assert(property, RUNS);
});

type Fields = { readonly [name: string]: string };
const formOf = (fields: Fields): string => Array.from(Object.entries(fields), (pair) => pair.map(encodeURIComponent).join('=')).join('&');

it.each<[string, (fields: Fields) => RequestMessage]>([
  ['body:', (fields) => requestOf('POST /notes', fields)],
  ['body', (fields) => requestOf('POST /notes', formOf(fields))],
  ['url /notes', (fields) => requestOf(`POST /notes?${formOf(fields)}`)],
])('edits in `%s` are encoded, and leave other fields alone', (top, encode) => {
  const edits: readonly Edit[] = [
    { kind: 'step', field: `${top}.title`, step: 3 },
    { kind: 'amount', field: `${top}.price`, amount: '2.50' },
    { kind: 'copy', field: `${top}.room`, operation: 'other', sourceField: `${top}.hall` },
    { kind: 'key', field: 'theme', key: 'font' },
  ];
  const property = fc.property(text, text, text, (title, hall, kept) => {
    const edited = withEdits(encode({ title, price: '5', room: kept, theme: kept, copy: title }), edits, () => encode({ hall }));
    expect(edited).toEqual(encode({ title: stepValue(title, 3), price: '2.50', room: hall, font: kept, copy: title }));
  });
  fc.assert(property, RUNS);
});

it('each variant has another key of the same form, in all places of the request', () => {
  const withKey = (id: string) => requestOf(`PUT /carts/${id}`, { id, size: 12 }, { 'idempotency-key': id });
  const formOfKey = (key: string): string => key.replace(/[\da-f]/g, 'x');
  const property = fc.property(fc.oneof(fc.uuid(), fc.stringMatching(/^[\da-f]{24}$/)), steps, (key, variants) => {
    const requests = [0, ...variants].map((variant) => withOtherKeys(withKey(key), new Set([key]), variant));
    const keys: string[] = requests.map(({ body }) => JSON.parse(body).id);
    expect(requests).toEqual([key, ...keys.slice(1)].map(withKey));
    expect([...new Set(keys)].map(formOfKey)).toEqual(keys.map(() => formOfKey(key)));
  });
  fc.assert(property, RUNS);
});
