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

it.each([
  [{ errno: 501, errmsg: 'Please log in' }, 422],
  [{ code: 401, msg: 'expired' }, 401],
  [{ errcode: 200, errmsg: 'ok' }, undefined],
  [[{ code: 404, message: 'in a list of error reports' }], undefined],
  [{ errno: 0, errmsg: 'ok' }, undefined],
  [{ code: 20_000, message: 'ok' }, undefined],
  [{ id: 7, code: 404, message: 'a stored error report' }, undefined],
])('the envelope %j with status 200 is treated as the error status %s', (envelope, status) => {
  const request = { method: 'POST', path: '/orders', headers: [], body: '' } as unknown as RequestMessage;
  const response = { status: 200, headers: [], body: JSON.stringify(envelope) } as unknown as ResponseMessage;
  expect(refusalOf(request, response)?.status).toBe(status);
});
