import { expect, it } from 'vitest';
import { carriedOut } from './operation.ts';

it('a `write` or `read` that returns an Error is not acknowledged', async () => {
  const failing = async (): Promise<Error> => Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  const answers = (['write', 'read'] as const).map((f) => carriedOut({ write: failing, read: failing }, { f, key: 0, value: 1 }, 'unused'));
  expect(await Promise.all(answers)).toEqual([
    { outcome: 'info', code: 'ECONNREFUSED' },
    { outcome: 'fail', code: 'ECONNREFUSED' },
  ]);
});
