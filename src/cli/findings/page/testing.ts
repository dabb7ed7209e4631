/** For tests: reads the data of a page of findings without a browser. */
import { gunzipSync } from 'node:zlib';
import type { FindingsPage } from '../../../verdicts/report/index.ts';

export const readFindingsPage = (html: string): FindingsPage => JSON.parse(/id="report-data">([^<]*)/.exec(html)?.[1] ?? '');

/** The unpacked data of each simulated run. */
export const readRuns = (html: string): readonly string[] =>
  readFindingsPage(html).findings.flatMap(({ run }) => (run === null ? [] : gunzipSync(Buffer.from(run, 'base64')).toString()));
