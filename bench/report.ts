/**
 * The HTML report of 100,000 operations in headless Chromium: its size, from navigation to fully painted, and what the
 * page's main thread worked for it, whoever else wanted the processor. Medians of five openings. Needs `chromium`.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { htmlReport } from '../src/verdicts/report/node/index.ts';
import { Browser } from '../web/browser.ts';
import { documentOf, large } from '../web/testing-reports.ts';
import { type Figure, median, NO_SLOWER, type Side, type Timing } from './measure.ts';

export const name = 'report';
export const rounds = 6;

const OPENINGS = 5;
const note = '100,000 operations';

const largeReport = (): string => htmlReport(documentOf(large(100_000), note));

export async function timings({ folder }: Side): Promise<Timing[]> {
  const path = join(folder, 'report.html');
  writeFileSync(path, largeReport());
  const browser = await Browser.launch();
  const painted: number[] = [];
  const worked: number[] = [];
  try {
    for (let i = 0; i < OPENINGS; i++) {
      const { page, workMs } = await browser.open(path);
      worked.push(await workMs());
      painted.push(await page.evaluate(() => performance.getEntriesByName('report-painted')[0]?.startTime ?? Number.NaN));
      await page.close();
    }
  } finally {
    await browser.close();
  }
  return [
    { metric: 'report opens, fully painted', value: median(painted), unit: 'ms', bar: NO_SLOWER, note },
    { metric: "of that, the main thread's own work", value: median(worked), unit: 'ms', note },
  ];
}

export async function run(): Promise<Figure[]> {
  return [{ metric: 'report file', value: largeReport().length / 1e6, unit: 'MB', bar: '<= 3', note }];
}
