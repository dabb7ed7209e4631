import { describe, expect, it } from 'vitest';
import { browserMissing } from './browser.ts';
import { allLooks, finishLesson, visit, wide } from './testing-course.ts';
import { chooseProtocol, complaintsOf, labInBrowser, press, shows } from './testing-lab.ts';
import { lessonsOfCi } from './testing-lessons.ts';

describe.skipIf(browserMissing)('the course (needs Chromium)', { timeout: 120_000 }, () => {
  const openLab = labInBrowser();

  for (const [i, entry] of lessonsOfCi.entries())
    it(`the lesson ${entry.id} runs to its end with a wrong and a right answer`, () =>
      finishLesson(openLab, entry, allLooks[i % 4] ?? wide));

  it('the herd has a key, and a chart of its queues that follows the playhead and the chosen rule', async () => {
    const { page, trouble } = await openLab(wide);
    const showsPeaks = (peaks: string): Promise<void> => page.getByRole('img', { name: new RegExp(`most so far: ${peaks}$`) }).waitFor();
    await visit(page, 'herd');
    await showsPeaks('A \\d, B \\d, C \\d');
    await shows(page, '.queue-key', /overloaded.*what lb1 believes.*last reported queues of A, B and C/);
    await page.locator('.option').first().click();
    await press(page, 'Run it');
    await showsPeaks('A 1\\d, B 1\\d, C 1\\d');
    expect(await complaintsOf(page)).toEqual([]);
    await page.locator('.variant').last().click();
    await showsPeaks('A 1, B 1, C 1');
    await page.getByText('Messages', { exact: true }).click();
    await page.locator('.space-time svg').first().waitFor();
    expect([await page.locator('.queue-chart').count(), trouble]).toEqual([0, []]);
    await page.close();
  });

  it('the playground marks a stale read that its protocol allows, but not with a red cross', async () => {
    const { page, trouble } = await openLab(wide);
    await chooseProtocol(page, 'quorum');
    await shows(page, '.verdict', 'No promise: stale read');
    expect(await page.locator('.label.allowed').allTextContents()).toEqual(['? read: 1']);
    expect([await page.locator('.label.marked, .red.contradiction').count(), await complaintsOf(page), trouble]).toEqual([0, [], []]);
    await page.close();
  });
});
