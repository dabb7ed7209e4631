import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Entry } from '../entry.ts';
import { refusalOf } from '../refusals.ts';
import { planReplay } from '../replay/plan.ts';
import { answerOf, entryOf, requestOf } from '../testing.ts';
import { createContextHider } from '../values/context-words.ts';
import { entriesToKeep } from './reduce-entries.ts';

const reduce = (...entries: Entry[]): Entry[] => entriesToKeep(entries).map(({ reduced }) => reduced);

const outlineOfPlan = (entries: readonly Entry[]) =>
  planReplay(entries).requests.map(({ name, isOperation, isRefused, isAction, origins }) => ({
    name,
    isOperation,
    isRefused,
    isAction,
    origins: [...origins.values()]
      .flat()
      .map(({ value, place, siblings }) => [value, createContextHider([])(place).path, siblings.indexOf(value)]),
  }));

it('a list in JSON or in a page keeps the chosen id at its position, and no other data', () => {
  const ids = fc.uniqueArray(fc.uuid(), { minLength: 1, maxLength: 6 });
  const property = fc.property(ids, fc.nat(), fc.boolean(), (all, choice, isPage) => {
    const chosen = all[choice % all.length];
    const rows = all.map((id) => ({ id, name: 'Private Name', salary: 987_654_321 }));
    const page = rows.map(({ id, name, salary }) => `<li>${salary}<a title="${name}" href="/staff/${id}">${name}</a></li>`).join('');
    const entries = [
      entryOf(requestOf('GET /staff'), answerOf(isPage ? page : { rows }, 200, { 'x-user': 'Private', 'set-cookie': 'last=Private' })),
      entryOf(requestOf(`POST /staff/${chosen}/promote`), answerOf(rows)),
    ];
    const reduced = reduce(...entries);
    expect(outlineOfPlan(reduced)).toEqual(outlineOfPlan(entries));
    expect([...all, 'Private', '987654321'].filter((text) => JSON.stringify(reduced).includes(text))).toEqual([chosen]);
  });
  fc.assert(property, { seed: 7, numRuns: 40 });
});

it('mail keeps the code and the link that were used, and no recipient, subject or other text', () => {
  const links = ['https://shop.example/confirm/a1b2c3d4e5f6a7b8c9?who=Private', 'https://shop.example/Private'];
  const mail = [{ to: ['Private@b.example'], subject: 'For Private', text: 'Dear Private, your code is 482 193.', links }];
  const entries = [
    entryOf(requestOf('POST /invite'), undefined, { mail }),
    entryOf(requestOf('GET /confirm/a1b2c3d4e5f6a7b8c9')),
    entryOf(requestOf('POST /verify', { code: '482193' }), undefined, { mail }),
  ];
  expect(JSON.stringify(reduce(...entries))).not.toContain('Private');
  expect(outlineOfPlan(reduce(...entries))).toEqual(outlineOfPlan(entries));
});

it.each([
  ['an error in JSON', answerOf({ error: 'Private' })],
  ['a redirect with an error', answerOf('', 303, { location: '/cart?error=Private' })],
  ['a redirect to a profile', answerOf('', 303, { location: '/people/Private' })],
  ['a redirect in the body', answerOf({ type: 'redirect', location: '/login?who=Private' })],
])('%s is judged alike after the reduction', (_, response) => {
  for (const line of ['POST /buy', 'POST /register']) {
    const entry = entryOf(requestOf(line), response);
    const [reduced = entry] = reduce(entry);
    expect(JSON.stringify(reduced)).not.toContain('Private');
    expect(outlineOfPlan([reduced])).toEqual(outlineOfPlan([entry]));
    expect(refusalOf(entry.request, response, reduced.response)).toEqual(refusalOf(entry.request, response, response));
  }
});

it('a request that is added later finds the serial id that an earlier request has created', () => {
  const create = entryOf(requestOf('POST /orders'), answerOf({ id: 3, buyer: 'Private' }), {
    effects: [{ kind: 'insert', place: 'orders' }],
  });
  const pay = entryOf(requestOf('POST /orders/3/pay'));
  expect(outlineOfPlan([...reduce(create), pay])[1]?.origins).toEqual([['3', 'body:.id', 0]]);
});

it('a token in any running text or script keeps its place, and the other text is dropped', () => {
  const piece = fc.constantFrom(' key ', 'x9y8z7w6', ' ', '=', ':', '"', "'", '<b>', '</b>', '(', ';', '#', '/', '\\');
  const noise = fc.array(piece, { maxLength: 8 }).map((pieces) => pieces.join(''));
  const property = fc.property(noise, noise, fc.constantFrom('p', 'script'), (before, after, tag) => {
    const page = `<h1>Private</h1><${tag}>${before} a1b2c3d4e5 ${after}</${tag}>`;
    const entries = [entryOf(requestOf('GET /'), answerOf(page)), entryOf(requestOf('POST /buy', { token: 'a1b2c3d4e5' }))];
    expect(outlineOfPlan(reduce(...entries))).toEqual(outlineOfPlan(entries));
    expect(JSON.stringify(reduce(...entries))).not.toContain('Private');
  });
  fc.assert(property, { seed: 8, numRuns: 100 });
});

it('a success stays a success although only its field `error` is used', () => {
  const job = entryOf(requestOf('POST /jobs'), answerOf({ id: 'first', error: { trace: 'a1b2c3d4e5' } }));
  const entries = [job, entryOf(requestOf('POST /traces/a1b2c3d4e5'))];
  expect(outlineOfPlan(reduce(...entries))).toEqual(outlineOfPlan(entries));
});
