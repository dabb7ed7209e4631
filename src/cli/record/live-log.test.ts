import { expect, it } from 'vitest';
import { answerOf, entryOf, requestOf } from '../../services/recording/testing.ts';
import type { RecordJob } from './job.ts';
import { LiveLog } from './live-log.ts';

it.each([200, 409])('a request that came too late and got status %i is named and counted', (status) => {
  const lines: string[] = [];
  const job = { earlier: [], target: {}, fill: () => ({ entries: [] }), redact: String, io: { out: (line: string) => lines.push(line) } };
  const log = new LiveLog(job as unknown as RecordJob);
  log.printEntry(entryOf(requestOf('POST /book')), undefined);
  log.printEntry(entryOf(requestOf('POST /book'), answerOf('Sold out', status), { effects: [] }), undefined);
  log.printEntry(entryOf(requestOf('POST /search'), answerOf({}), { effects: [] }), undefined);
  expect(lines.slice(1)).toEqual([
    expect.stringMatching(/^ *\w+2 .*may have come too late/),
    expect.stringMatching(/^ *- .*changed no data/),
  ]);
  expect(log.operationCount).toBe(2);
});
