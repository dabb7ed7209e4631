import { expect, it } from 'vitest';
import type { Entry } from '../entry.ts';
import { Roles } from '../roles.ts';
import { FormerNames } from '../saving/former-names.ts';
import { answerOf, entryOf, requestOf } from '../testing.ts';
import { NewNames } from './new-names.ts';

const write = (line: string, body: unknown = '', headers = {}, tables = ['invoices']): Entry =>
  entryOf(requestOf(line, body, headers), answerOf({ slug: 'maple' }), { effects: tables.map((place) => ({ kind: 'insert', place })) });

function namesOf(...entries: readonly Entry[]): readonly string[] {
  const [names, roles] = [new NewNames(), new Roles()];
  return entries.map((entry) => roles.add(entry, names.of(entry)).name);
}

it.each([
  ['putInvoice', write('POST /json.php?func=put_invoice')],
  ['saveInvoice', write('POST /json', { what: 'saveInvoice' })],
  ['editInvoice', write('POST /edit.php?table=invoice')],
  ['checkoutCartAdd', write('POST /index.php?route=checkout/cart/add')],
  ['nodeEditSave', write('POST /?q=node/7/edit', { op: 'Save' })],
  ['postDraft', write('POST /index.php?action=post2;sa=draft;board=1')],
  ['saveTask', write('POST /?controller=TaskController&action=save')],
  ['modelSaleQuote', write('POST /shop/rpc/', { id: 1, method: 'model.sale.quote', params: [] })],
  ['withdraw', write('POST /rpc', [{ jsonrpc: '2.0', method: 'withdraw' }])],
  ['wpNewPost', write('POST /xmlrpc.php', '<methodCall><methodName>wp.newPost</methodName></methodCall>')],
  ['bookRoom', write('POST /soap', '', { soapaction: '"http://hotel.example/BookRoom"' })],
  ['hookPush', write('POST /hook', {}, { 'x-github-event': 'push' })],
  ['likePost', write('POST /graphql', { query: 'mutation { likePost(id: 1) }' })],
  ['userSetApikey', write('POST /trpc/user.setAPIKey')],
  ['createInvoice', write('POST /index.php', '', {}, ['audit_log', 'sessions', 'invoices'])],
])('a new request is named %s after its handler', (name, entry) => {
  expect(namesOf(entry)).toEqual([name]);
});

it.each([
  ['createPayment', write('POST /payments', { method: 'paypal' })],
  ['createInvoice', write('POST /index.php?for=alice&q=delete', { task: 'milk', note: 'pay_alice' })],
  ['confirm', write('POST /confirm/eyJhbGciOiJIUzI1NiJ9.eyJpZCI6MX0.c2ln')],
  ['join', write('POST /join/x7Kq')],
  ['createOrder', write('POST /orders', { action: 'kQzXwPbRtLmv' })],
  ['updateUser', write('POST /users/alice.smith')],
  ['closeBoard', write('POST /board/maple/close')],
])('%s has no token and no data in its name', (name, entry) => {
  expect(namesOf(write('POST /register', { username: 'alice.smith' }), entry)[1]).toBe(name);
});

it('only a repetition gets a number', () => {
  const lines = ['PUT /labels/1', 'PUT /issues/1/labels/1', 'PATCH /labels/1', 'PUT /labels/2'];
  expect(namesOf(...lines.map((line) => write(line)), write('PUT /labels/3', '', {}, ['invoices', 'colors']))).toEqual([
    'updateLabel',
    'updateLabelInIssue',
    'updateLabelByPatch',
    'updateLabel2',
    'updateLabelWithColor',
  ]);
});

it('a request of an existing file keeps its derived name, and hands a saved name only to the same handler', () => {
  const [add, remove] = [write('POST /json', 'func=add_row'), write('POST /json', 'func=remove_row')];
  expect(new Roles().add(add).name).toBe('json');
  const names = new FormerNames([{ ...write('POST /json', 'func=add_row&n=1'), name: 'json15' }]).assign([remove, add]);
  expect([...names]).toEqual([[add, 'json15']]);
});
