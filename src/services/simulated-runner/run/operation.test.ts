import { afterAll, expect, it } from 'vitest';
import { runScript, serving, writeService } from '../testing/scripts.ts';
import { createFolder } from '../testing.ts';
import { carriedOut } from './operation.ts';

afterAll(createFolder());

it('an error of Connect over HTTP/1 keeps the code that earlier releases gave it', async () => {
  const call = () => Promise.reject(Object.assign(new Error('[not_found] no such key'), { name: 'ConnectError', code: 5 }));
  const { answers } = await runScript({ entry: writeService(serving()), nodes: 1, operations: { call } }, { durationMs: 1100 });
  expect(answers).toEqual(['ConnectError: [not_found] no such key']);
});

it('a `write` or `read` that returns an Error is not acknowledged', async () => {
  const failing = async (): Promise<Error> => Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  const answers = (['write', 'read'] as const).map((f) => carriedOut({ write: failing, read: failing }, { f, key: 0, value: 1 }, 'unused'));
  expect(await Promise.all(answers)).toEqual([
    { outcome: 'info', code: 'ECONNREFUSED' },
    { outcome: 'fail', code: 'ECONNREFUSED' },
  ]);
});
