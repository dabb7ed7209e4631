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

it.each([200, 409])('a request that came too late and got status %i is named and counted', (status) => {
  const { lines, log } = openLog();
  log.printEntry(entryOf(requestOf('POST /book')), undefined);
  log.printEntry(entryOf(requestOf('POST /book'), answerOf('Sold out', status), { effects: [] }), undefined);
  log.printEntry(entryOf(requestOf('POST /search'), answerOf({}), { effects: [] }), undefined);
  expect(lines.slice(1)).toEqual([
    expect.stringMatching(/^ *\w+2 .*may have come too late/),
    expect.stringMatching(/^ *- .*changed no data/),
  ]);
  expect(log.operationCount).toBe(2);
});
