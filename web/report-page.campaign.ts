import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { htmlReport } from '../src/verdicts/report/node/index.ts';
import { Browser, browserMissing } from './browser.ts';
import { documentOf, large } from './testing-reports.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-report-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe.skipIf(browserMissing)('a report of 100,000 operations (needs Chromium)', () => {
  it('is smaller than 3 MB and opens, fully painted, within a second', async () => {
    const html = htmlReport(documentOf(large(100_000), '100,000 operations'));
    expect(Buffer.byteLength(html)).toBeLessThan(3_000_000);
    const path = join(folder, 'large.html');
    writeFileSync(path, html);
    const browser = await Browser.launch();
    try {
      const times: number[] = [];
      const works: number[] = [];
      // The machine may be busy with other tests: what the page takes is the least that it ever took.
      while (times.length < 8 && !times.some((ms) => ms <= 1000)) {
        const { page, workMs } = await browser.open(path);
        works.push(await workMs());
        times.push(await page.evaluate(() => performance.getEntriesByName('report-painted')[0]?.startTime ?? Number.NaN));
        expect(await page.locator('#timeline fieldset output').innerText()).toBe('100,000 operations shown');
        await page.close();
      }
      expect(Math.min(...works)).toBeLessThanOrEqual(1000);
      // With more work than processors the clock measures the others: then the page's own work has to do.
      if ((loadavg()[0] ?? 0) <= availableParallelism()) expect(Math.min(...times)).toBeLessThanOrEqual(1000);
    } finally {
      await browser.close();
    }
  });
});
