import { expect, it } from 'vitest';
import { planReplay } from '../replay/plan.ts';
import { entriesToKeep } from '../saving/reduce-entries.ts';
import { answerOf, entryOf, requestOf } from '../testing.ts';
import { isMail, messagesOfCall } from './outside-calls.ts';

const [IDA, LINK] = ['ida@example.com', 'https://shop.example/confirm?a=1&token=k3J9xQ2m'];

function messagesOf(path: string, body: unknown, answer: unknown = {}) {
  const headers = Object.fromEntries(requestOf('POST /', body).headers);
  return messagesOfCall({ method: 'POST', path, headers, body, status: 200, answer, lost: false });
}

it.each([
  [{ To: `Ida <${IDA}>`, ReplyTo: 'shop@example.com', HtmlBody: `<a href="${LINK.replace('&', '&amp;')}">Confirm</a>` }, IDA],
  [{ personalizations: [{ to: [{ email: IDA }], dynamic_template_data: { url: LINK } }], from: { email: 'shop@example.com' } }, IDA],
  [{ email: IDA, variables: { url: LINK } }, IDA],
  [String(new URLSearchParams({ To: '+15555550100', Body: `Open ${LINK}` })), '+15555550100'],
])('the call %j is a mail to %s', (body, to) => {
  expect(messagesOf('/send', body).filter(isMail)).toMatchObject([{ to: [to], links: [LINK] }]);
});

it('a call provides the ids that no answer has, and nothing else of it is saved', () => {
  const payment = messagesOf('/v1/payments', { email: IDA, amount: 1500, order: 'or_81Lp0qT5' }, { id: 'pi_k3J9xQ2m' });
  const saved = entriesToKeep([
    entryOf(requestOf('POST /pay'), answerOf({}), { mail: [...messagesOf('/v1/track', {}), ...payment] }),
    entryOf(requestOf('GET /order'), answerOf({ order: 'or_81Lp0qT5' })),
    entryOf(requestOf('POST /webhook', { payment: 'pi_k3J9xQ2m', order: 'or_81Lp0qT5', amount: 1500 })),
  ]).map(({ reduced }) => reduced);
  expect(planReplay(saved).requests.map(({ provides }) => [...provides].map(({ value }) => value))).toEqual([
    ['pi_k3J9xQ2m'],
    ['or_81Lp0qT5'],
    [],
  ]);
  expect(saved[0]?.mail).toHaveLength(1);
  expect(JSON.stringify(saved)).not.toContain(IDA);
});
