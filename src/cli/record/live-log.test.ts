import { expect, it } from 'vitest';
import { answerOf, entryOf, requestOf } from '../../services/recording/testing.ts';
import type { RecordJob } from './job.ts';
import { LiveLog } from './live-log.ts';

function openLog() {
  const lines: string[] = [];
  const job = { earlier: [], target: {}, fill: () => ({ entries: [] }), redact: String, io: { out: (line: string) => lines.push(line) } };
  return { lines, log: new LiveLog(job as unknown as RecordJob) };
}

it.each([
  ['POST /login', answerOf('<input type="password">'), /probably failed/],
  ['GET /back?code=lightcone-code-1x', answerOf('', 403), /OIDC_ISSUER/],
  ['GET /login?code=lightcone-code-1x', answerOf('', 302, { location: '/login' }), /302, changed/],
])('the result of the login %s is shown at once', (line, answer, shown) => {
  const { lines, log } = openLog();
  log.printEntry(entryOf(requestOf(line), answer, { effects: [{ kind: 'insert', place: 'users' }] }), undefined);
  expect(lines.at(-1)).toMatch(shown);
});

it('a repeated request that is not an operation is printed once, and again with each new error', () => {
  const { lines, log } = openLog();
  for (const error of ['timeout', 'timeout', 'no table']) log.printEntry(entryOf(requestOf('GET /poll'), answerOf('', 500)), error);
  expect(lines.filter((_, i) => i % 2 === 1)).toEqual(['      the service printed: timeout', '      the service printed: no table']);
});

it("a link in a mail is printed once, with the recorder's address", () => {
  const { lines, log } = openLog();
  log.url = 'http://localhost:3000';
  const links = ['https://shop.example/confirm?t=1', 'https://shop.example/confirm?t=1', 'http://localhost:3000/help'];
  log.printMail({ to: ['ida@example.com'], subject: 'Welcome', text: 'Hello', links });
  expect(lines.slice(2)).toEqual([
    '      http://localhost:3000/confirm?t=1 (original host: https://shop.example)',
    '      http://localhost:3000/help',
  ]);
});

it.each([200, 409])('a request that came too late and got status %i is named and counted', (status) => {
  const { lines, log } = openLog();
  log.printEntry(entryOf(requestOf('POST /book')), undefined);
  log.printEntry(entryOf(requestOf('POST /book'), answerOf('Sold out', status), { effects: [] }), undefined);
  log.printEntry(entryOf(requestOf('POST /search'), answerOf({}), { effects: [] }), undefined);
  expect(lines.slice(1)).toEqual([
    expect.stringMatching(/^ *\w+2 .*perhaps because \w+ came first/),
    expect.stringMatching(/^ *- .*changed no data/),
  ]);
  expect(log.operationCount).toBe(2);
});
