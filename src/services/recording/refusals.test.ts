import { expect, it } from 'vitest';
import { resultInWords } from '../experiments/index.ts';
import type { RequestMessage, ResponseMessage } from './entry.ts';
import { operationResultOf, refusalOf } from './refusals.ts';

it.each([
  [200, [], '{"error":"sold out"}', 'status 200 with a refusal'],
  [302, [['location', '/login']], '', 'status 302 with a refusal'],
  [422, [], '{"error":"sold out"}', 'status 422'],
  [0, [], '', 'no answer'],
])('a report shows the real HTTP status of a refusal: %i', async (status, headers, body, words) => {
  const request = { method: 'POST', path: '/orders', headers: [], body: '' } as unknown as RequestMessage;
  const response = { status, headers, body } as unknown as ResponseMessage;
  const result = operationResultOf(response, refusalOf(request, response));
  expect(resultInWords({ status: result.status, error: null, body: JSON.parse(await result.text()) })).toBe(words);
});
