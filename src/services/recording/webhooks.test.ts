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
  ['books a ticket for an event', requestOf('POST /tickets', { eventId: 7, type: 'vip' })],
  ['creates a file with a media type', requestOf('POST /files', { id: 'a', type: 'image/png' })],
  ['an API client has signed', requestOf('POST /transfers', { amount: 5 }, { 'x-api-key': 'k', 'x-signature': 'ab' })],
  ['manages a webhook', requestOf('POST /webhooks/5/rotate-secret', {})],
  ['is a slash command', requestOf('POST /slack', 'command=%2Fpay&trigger_id=1', { 'x-slack-signature': 'ab' })],
  ['is not a POST', requestOf('PUT /webhooks/1', EVENT)],
])('a request that %s is not a webhook', (_, request) => {
  expect(webhookOf(request)).toBeUndefined();
});

it('the object of an event is the outermost id of its payload, and its clocks are its times and versions', () => {
  expect(webhookOf(requestOf('POST /billing', EVENT))).toMatchObject({ objectIds: ['in_1'], clocks: { created: '1700000001' } });
  const flat = { eventId: 'e1', eventType: 'shipped', orderId: 7, version: 3, status: 'sent' };
  expect(webhookOf(requestOf('POST /in', flat))).toEqual({
    sign: 'its fields eventId and eventType',
    objectIds: ['7'],
    clocks: { version: '3' },
  });
});

it.each([
  ['a user id', { user: { id: 1 }, project: { id: 2 }, object_attributes: { id: 30, updated_at: '2026' } }, 'object_attributes.updated_at'],
  [
    'an envelope of lists',
    { entry: [{ id: 1, changes: [{ value: { statuses: [{ id: 30, status: 'read', timestamp: '2026' }] } }] }] },
    'entry.changes.value.statuses.timestamp',
  ],
  ['the time of a booking', { booking: { id: 30, start_time: '2027', version: 2026 } }, 'booking.version'],
])('the object id and the time or version of an event are found despite %s', (_, body, clock) => {
  expect(webhookOf(requestOf('POST /hooks', body))).toEqual({ sign: 'its route', objectIds: ['30'], clocks: { [clock]: '2026' } });
});

it("both of the first ids may name the object if the event's own id is not recognized", () => {
  expect(webhookOf(requestOf('POST /ipn', 'ipn_track_id=a1&txn_id=T7&timestamp=5'))?.objectIds).toEqual(['a1', 'T7']);
});
