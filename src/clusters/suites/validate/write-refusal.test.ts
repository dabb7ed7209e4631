import { expect, it } from 'vitest';
import { isRefusal } from './write-refusal.ts';

it.each<[string, unknown, unknown]>([
  ['a MongoDB command', { ok: 1, n: 0, writeErrors: [{ code: 11602 }] }, { ok: 1, n: 1, writeErrors: [] }],
  ['a MongoDB write concern', { ok: 1, n: 1, writeConcernError: { code: 64 } }, { ok: 1, n: 1 }],
  [
    'an ioredis pipeline',
    [[new Error('READONLY')]],
    [
      [null, 'OK'],
      [null, 0],
    ],
  ],
  ['Promise.allSettled', [{ status: 'rejected' }], [{ status: 'fulfilled', value: false }]],
  ['a parsed HTTP body', { status: 200, data: { ok: false } }, { status: 200, data: { ok: true } }],
  ['a batch', { body: { results: [{ error: 'not leader' }] } }, { body: { results: [{}] } }],
  ['an etcd transaction', { succeeded: false }, { succeeded: true }],
])('a failure in the result of %s is not an acknowledgement', (_, failure, success) => {
  expect([isRefusal(failure), isRefusal(success)]).toEqual([true, false]);
});

it('a result that contains itself is an acknowledgement', () => {
  const result: unknown[] = [];
  result.push(result);
  expect(isRefusal(result)).toBe(false);
});
