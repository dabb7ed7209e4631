import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { browserMissing } from './browser.ts';
import { entries } from './course/contents.ts';
import { allLooks, narrow, visit, wide } from './testing-course.ts';
import { complaintsOf, labInBrowser, press, shows } from './testing-lab.ts';

/** For each exercise: what breaks the first design, and the changes that make it pass. */
const exercises = [
  {
    id: 'design-failover',
    looks: wide,
    breaks: 'both gave out the name ada',
    changes: { Votes: '3', Copies: '3', 'A new primary': 'the newest voter’s', 'If two primaries': 'the newer stays' },
  },
  {
    id: 'design-models',
    looks: { ...narrow, scheme: 'dark' },
    breaks: 'gets no answer',
    changes: { Chat: 'Causal', Leaderboard: 'Eventual', Document: 'Causal' },
  },
  { id: 'design-bank', looks: narrow, breaks: 'waits longest', changes: { Ireland: '1', Singapore: '0' } },
  { id: 'design-bank', looks: { ...wide, scheme: 'dark' }, breaks: 'waits longest', changes: { Ireland: '1', Singapore: '0' } },
] as const;

const votes = allLooks.map((looks) => ({
  id: 'design-vote',
  looks,
  breaks: 'Ana left for pizza',
  changes: { Leave: 'with 3 equal votes', 'Send your vote': 'again and again', 'In a tie': 'go by the alphabet' },
}));

describe.skipIf(browserMissing)('the design exercises (need Chromium)', { timeout: 120_000 }, () => {
  const openLab = labInBrowser();

  it.each([...exercises, ...votes])(
    '$id breaks a wrong design and passes a right one at $looks.width px',
    async ({ id, looks, breaks, changes }) => {
      const { page, trouble } = await openLab(looks);
      await visit(page, id);
      expect([await page.locator('.checks').count(), ...(await complaintsOf(page))]).toEqual([0]);
      await press(page, 'Test my design');
      await shows(page, '.revealed', 'Your design fails');
      await shows(page, '.finding', breaks);
      await page.locator('.checks [aria-pressed=true] .violation').waitFor();
      expect(await complaintsOf(page)).toEqual([]);
      for (const [name, choice] of Object.entries(changes))
        await page.getByRole('radiogroup', { name }).getByLabel(choice, { exact: true }).check();
      await press(page, 'Test my design');
      await shows(page, '.revealed', 'Your design passes every check.');
      await page.locator('.checks button').last().click();
      await page.locator('.checks button:last-child[aria-pressed=true]').waitFor();
      expect(await complaintsOf(page)).toEqual([]);
      if (id !== 'design-bank') {
        await page.getByRole('link', { name: 'Take over in the playground' }).click();
        await page.locator('.playground').waitFor();
        expect(await complaintsOf(page)).toEqual([]);
      }
      await visit(page, '');
      await page.locator(`.tile.done[href$="${id}"]`).waitFor();
      expect(trouble).toEqual([]);
      await page.close();
    },
  );

  it.each(entries)('a link to $id loads at most 300 kB gzipped', async ({ id }) => {
    const { page } = await openLab();
    await visit(page, id);
    await page.reload();
    await page.locator('.picture svg, .layout, .advice, .reading').first().waitFor();
    const urls = await page.evaluate(async () => {
      await document.fonts.ready;
      return [location.href, ...performance.getEntriesByType('resource').map(({ name }) => name)];
    });
    const sizes = await Promise.all(urls.map(async (url) => gzipSync(await (await fetch(url)).arrayBuffer()).length));
    const total = sizes.reduce((a, b) => a + b);
    expect(total).toBeLessThanOrEqual(300_000);
    await page.close();
  });
});
