import { expect, it } from 'vitest';
import type { Entry } from './entry.ts';
import { RecordedProgram } from './recorded-program.ts';
import { entriesToKeep } from './saving/reduce-entries.ts';
import { answerOf, entryOf, requestOf } from './testing.ts';

const programOf = (entries: readonly Entry[]) =>
  new RecordedProgram({ entries, notTested: [] }, { takenNames: [], isSkipped: () => false });
const sequenceOf = (...entries: Entry[]) =>
  programOf(entries).whole.requests.map(({ request, extra }) => [request, extra ?? []].flat().join(' '));
const get = (path: string, more: Partial<Entry> = {}) => entryOf(requestOf(`GET ${path}`), answerOf({ days: 25 }), more);
const save = entryOf(requestOf('POST /settings', { days: 30 }));

it('a view after a change is also sent before that change, and for both instances', () => {
  const [view, warming] = ['GET /settings', 'GET /settings warming'];
  expect(sequenceOf(save, get('/settings'))).toEqual([warming, 'POST /settings', view, warming, `${view} last`, warming]);
});

it('a view before a change is sent again after that change', () => {
  expect(sequenceOf(get('/settings'), save).slice(2, 4)).toEqual(['POST /settings', 'GET /settings again']);
});

it('a page is only sent again at the end', () => {
  const page = entryOf(requestOf('GET /old'), { ...answerOf('<p>old</p>'), headers: [['content-type', 'text/html']] });
  expect(sequenceOf(page, save)).toEqual(['GET /old', 'POST /settings', 'GET /old last']);
});

it('a view is not sent before the change that creates the id in its path', () => {
  const create = entryOf(requestOf('POST /orders', { item: 'lamp' }), answerOf({ id: 'ord_8f3KxQ92mZ' }));
  expect(sequenceOf(create, get('/orders/ord_8f3KxQ92mZ'))[0]).toBe('POST /orders');
});

it('a recording keeps each view once between two writes, without assets and health checks', () => {
  const entries = [get('/settings'), get('/settings'), get('/logo.png'), get('/healthz'), save, get('/settings')];
  const kept = entriesToKeep(entries).map(({ reduced }) => `${reduced.request.path} ${reduced.response.body}`.trim());
  expect(kept).toEqual(['/settings', '/settings', '/settings']);
});

it('a recording of a private copy keeps no view whose URL may contain stored data', () => {
  const views = ['/users/mildred', '/search?q=mildred', '/users/7'].map((path) => get(path, { lookedUpValues: ['mildred', '7'] }));
  expect(entriesToKeep([...views, save]).map(({ reduced }) => reduced.request.path)).toEqual(['/users/7', '/settings']);
});

it('a view that fills a cache is an operation, but a view that extends a session or counts a rate limit is not', () => {
  const views = ['banner', 'sess:#', 'ratelimit:#'].map((place, i) => get(`/page${'abc'[i]}`, { effects: [{ kind: 'cache', place }] }));
  expect(programOf(views).operations.map(({ request }) => request)).toEqual(['GET /pagea']);
});

it.each(['/healthcare/plans', '/teams/7/metrics'])('the view %s is kept, although its path resembles a health check', (path) => {
  expect(entriesToKeep([get(path), save]).map(({ reduced }) => reduced.request.path)).toContain(path);
});

it.each(['exchange_rate:#', 'blocks:#', 'assessment:#'])('a view that fills the key %s is an operation', (place) => {
  expect(programOf([get('/page', { effects: [{ kind: 'cache', place }] })]).operations).toHaveLength(1);
});
