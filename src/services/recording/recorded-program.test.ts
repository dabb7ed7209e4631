import { expect, it } from 'vitest';
import { fillEnvValues } from './placeholders.ts';
import { RecordedProgram } from './recorded-program.ts';
import { answerOf, entryOf, requestOf } from './testing.ts';

it('an action in a table that page views change too is minor only if the table has the sessions', () => {
  const changing = (line: string, ...places: string[]) =>
    entryOf(requestOf(line), answerOf({}), { effects: places.map((place) => ({ kind: 'update', place })) });
  const views = ['GET /home', 'GET /help'].map((line) => changing(line, 'objects', 'sessions'));
  const entries = [...views, changing('POST /vote', 'objects', 'sessions'), changing('POST /ping', 'sessions')];
  const { operations } = new RecordedProgram({ entries, notTested: [] }, { takenNames: [], isSkipped: () => false });
  expect(operations).toMatchObject([
    { name: 'getHome', isMinor: true, isPageView: true },
    { name: 'vote', isMinor: false, isPageView: false },
    { name: 'ping', isMinor: true, isPageView: false },
  ]);
});

it('offers no value of an env file for variation', () => {
  const entries = [entryOf(requestOf('POST /configure', { sender: '{{env:SMTP_LOGIN}}', title: 'News' }))];
  const recording = fillEnvValues({ entries, notTested: [] }, () => ['relay@mail.example']);
  const program = new RecordedProgram(recording, { takenNames: [], isSkipped: () => false });
  expect(program.optionsOf('configure')?.fields.map(({ value }) => value)).toEqual(['News']);
});

it('a link that has a token and changes data is no page view', () => {
  const paths = [`/like?post=2;f3=${'a1'.repeat(16)}`, '/trash?_wpnonce=5c1e', '/topic?id=2'];
  const entries = paths.map((path, i) =>
    entryOf(requestOf(`GET ${path}`), answerOf({}), { effects: [{ kind: 'insert', place: `t${i}` }] }),
  );
  const { operations } = new RecordedProgram({ entries, notTested: [] }, { takenNames: [], isSkipped: () => false });
  expect(operations).toMatchObject([false, false, true].map((isPageView) => ({ isPageView, isMinor: isPageView })));
});
