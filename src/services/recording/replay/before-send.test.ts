import { expect, it } from 'vitest';
import { requestOf } from '../testing.ts';
import { type BeforeSend, createSendHook } from './before-send.ts';

const apply = (hook: BeforeSend) =>
  createSendHook(hook, () => ['key'])('pay', requestOf('POST /pay', {}, { signature: 'old' }), new Map([['join', 'seed']]));

it('the hook replaces a header in any case, from variables and earlier answers', async () => {
  const { headers } = await apply(async (request, { env, answers }) => {
    request.headers.Signature = `${request.name} ${env('SECRET')} ${answers.join}`;
  });
  expect(headers.slice(1)).toEqual([['signature', 'pay key seed']]);
});

it('a mistake in the hook names the request', async () => {
  await expect(apply((request) => void Object.assign(request, { body: {} }))).rejects.toThrow(/failed for pay: .* must stay strings/);
  await expect(apply((request) => ({ ...request }) as never)).rejects.toThrow(/in place/);
});
