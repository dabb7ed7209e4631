import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { browserMissing } from './browser.ts';
import { entries } from './course/contents.ts';
import { formatProgress, noProgress, parseProgress } from './course/model/progress.ts';
import { STORAGE_KEY } from './course/model/progress-store.ts';
import { narrow, visit } from './testing-course.ts';
import { complaintsOf, labInBrowser, press, shows } from './testing-lab.ts';
import { finish } from './testing-review.ts';

describe.skipIf(browserMissing)('the course’s map, review and progress (needs Chromium)', { timeout: 120_000 }, () => {
  const openLab = labInBrowser();

  /** A learner without progress. Each test closes its pages, because an open one would save its progress again. */
  const newLearner: typeof openLab = async (looks) => {
    const opened = await openLab(looks);
    await opened.page.evaluate(() => localStorage.clear());
    return opened;
  };

  it('the map loads no lesson, and a lesson needs at most 300 kB gzipped', async () => {
    const { page } = await newLearner();
    const loaded = async (name: string) => {
      await visit(page, name);
      await page.reload();
      await page.waitForSelector('html[data-painted]');
      return page.evaluate(() => document.fonts.ready.then(() => performance.getEntriesByType('resource').map((each) => each.name)));
    };
    const lessonsIn = (urls: string[]) => entries.map(({ id }) => id).filter((id) => urls.some((url) => url.includes(`/${id}-`)));
    expect(lessonsIn(await loaded(''))).toEqual([]);
    const urls = await loaded('last-to-know');
    expect(lessonsIn(urls)).toEqual(['last-to-know']);
    const bodies = await Promise.all([page.url(), ...urls].map(async (url) => (await fetch(url)).arrayBuffer()));
    expect(bodies.reduce((sum, body) => sum + gzipSync(body).length, 0)).toBeLessThanOrEqual(300_000);
    await page.close();
  });

  it('two tabs share their progress, a bad import loses nothing, and an export restores it', async () => {
    const [{ page, trouble }, { page: other }] = [await newLearner(narrow), await openLab()];
    await visit(other, '');
    await finish(page, 'cap');
    await shows(other, '.tile.done', 'Answer, or be right');
    await finish(other, 'bank');
    await other.close();
    await visit(page, '');
    await shows(page, '.map-start', '2 of');
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Export')]);
    const text = readFileSync(await download.path(), 'utf8');
    expect([...parseProgress(text, 'export').done.keys()]).toEqual(['bank', 'cap']);
    const choose = (content: string) =>
      page.locator('input[type=file]').setInputFiles({ name: '<b>.json', mimeType: 'application/json', buffer: Buffer.from(content) });
    await choose(text.replace('"version": 1', '"version": 2'));
    await shows(page, '.progress-file .red', 'LC_USAGE: "<b>.json" has version 2, and this lab reads version 1: update Lightcone.');
    expect([await page.locator('.tile.done').count(), await complaintsOf(page)]).toEqual([2, []]);
    await page.goto(new URL('licences.txt', page.url()).href);
    await page.evaluate(() => localStorage.clear());
    await page.goto(new URL('./#course/<i>', page.url()).href);
    await shows(page, '.map-start', /The course has no page.*0 of/);
    await choose(`\uFEFF${text.replaceAll('\n', '\r\n')}`);
    await shows(page, '.progress-file', 'Merged 2 finished pages and 6 questions');
    await shows(page, '.map-start', '2 of');
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('damaged progress is salvaged, and its copy is offered after reloads until it is deleted', async () => {
    const { page, trouble } = await newLearner(narrow);
    const text = formatProgress({ ...noProgress, done: new Map(Object.entries({ cap: '2027-01-01', bank: '2027-01-2' })) });
    await page.evaluate(([key = '', value = '']) => localStorage.setItem(key, value), [STORAGE_KEY, text]);
    await visit(page, '');
    await shows(page, '.storage-problem', 'was damaged');
    await page.reload();
    await shows(page, '.map-start', '1 of');
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download the damaged copy')]);
    expect([readFileSync(await download.path(), 'utf8'), ...(await complaintsOf(page))]).toEqual([text]);
    await page.locator('input[type=file]').setInputFiles(await download.path());
    await shows(page, '.progress-file', /Merged 1 finished page.*The rest is damaged/);
    await press(page, 'Delete the damaged copy');
    await page.locator('.storage-problem').waitFor({ state: 'detached' });
    expect(trouble).toEqual([]);
    await page.close();
  });
});
