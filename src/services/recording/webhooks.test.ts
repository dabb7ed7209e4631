import { expect, it } from 'vitest';
import type { RequestMessage } from './entry.ts';
import { RecordedProgram } from './recorded-program.ts';
import { entryOf, requestOf } from './testing.ts';

const webhookOf = (request: RequestMessage) =>
  new RecordedProgram({ entries: [entryOf(request)], notTested: [] }, { takenNames: [], isSkipped: () => false }).operations[0]?.webhook;

const EVENT = { id: 'evt_1', type: 'invoice.paid', created: 1_700_000_001, data: { object: { id: 'in_1', customer: { id: 'cus_1' } } } };

it.each([
  ['its header stripe-signature', requestOf('POST /billing', EVENT, { 'stripe-signature': 't=1,v1=ab' })],
  ['its fields id and type', requestOf('POST /billing', EVENT)],
  ['its route', requestOf('POST /webhooks/sms', 'MessageSid=SM1&MessageStatus=sent')],
])('a webhook is recognized by %s', (sign, request) => {
  expect(webhookOf(request)?.sign).toBe(sign);
});

it.each([
  ['has a cookie', requestOf('POST /billing', EVENT, { cookie: 'sid=1' })],
  ['creates an item with an id and a type', requestOf('POST /pets', { id: 'p1', type: 'dog' })],
  ['registers a webhook', requestOf('POST /webhooks', { url: 'https://shop.example/in' })],
  ['is no POST', requestOf('PUT /webhooks/1', EVENT)],
])('a request that %s is no webhook', (_, request) => {
  expect(webhookOf(request)).toBeUndefined();
});

it('the object of an event is the outermost id of its payload, and its clocks are its times and versions', () => {
  expect(webhookOf(requestOf('POST /billing', EVENT))).toMatchObject({ object: 'in_1', clocks: { created: '1700000001' } });
  const flat = { eventId: 'e1', eventType: 'shipped', orderId: 7, version: 3, status: 'sent' };
  expect(webhookOf(requestOf('POST /in', flat))).toEqual({
    sign: 'its fields eventId and eventType',
    object: '7',
    clocks: { version: '3' },
  });
});
