import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { accessibilityComplaints, contrastComplaints } from './accessibility.ts';
import { Browser, browserMissing, type Looks } from './browser.ts';
import { MARKUP, type MadeCluster, madeClusters, madeWatch, plain } from './testing-watch.ts';

const tiles = (page: Page): Promise<string[]> =>
  page.locator('nav li').evaluateAll((all) => all.map((tile) => `${tile.querySelector('strong')?.textContent} ${tile.className}`));
const links = (page: Page, cluster: string): Promise<(string | null)[]> =>
  page.locator(`#cluster-${cluster} .tree svg`).evaluateAll((all) => all.map((svg) => svg.getAttribute('aria-label')));

describe.skipIf(browserMissing)('the status page in Chromium (skipped where /usr/bin/chromium is missing)', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await Browser.launch();
  });
  afterAll(() => browser?.close());

  async function opened(clusters: { readonly [name: string]: MadeCluster }, looks: Looks = {}) {
    const watch = await madeWatch(clusters);
    onTestFinished(() => watch.close());
    const { page, trouble } = await browser.open(`${watch.url}/`, looks);
    onTestFinished(() => page.close());
    await page.locator('.bands').waitFor();
    return { watch, page, trouble };
  }

  it('agrees with the health check, puts the worst first, and draws who follows whom', async () => {
    const { watch, page, trouble } = await opened(madeClusters);
    const health = (await (await fetch(`${watch.url}/health/consensus`)).json()) as { clusters: { [name: string]: { status: string } } };
    const order = ['orders', 'users', 'billing', 'profiles', 'cache', 'keys'];
    expect(await tiles(page)).toEqual(order.map((name) => `${name} tone-${health.clusters[name]?.status}`));
    expect((await page.locator('#alerts .chip').allInnerTexts()).join(' ')).toMatch(/^(page )+(ticket ?)+$/);
    expect(await links(page, 'billing')).toEqual([
      's1 follows s3 (link live); s2 follows s1 (link live); s3 follows s2 (link live, forked)',
    ]);
    expect(await links(page, 'cache')).toEqual(['r0b follows r0a (link live)', 'r8192b follows r8192a (link live)']);
    expect(await page.locator('#cluster-orders .mark title').allTextContents()).toEqual([
      'forked history',
      'forked history',
      'broken link',
    ]);
    const text = await page.locator('main').innerText();
    for (const words of [
      'standby · timeline 2',
      'forked at LSN 0/3000148',
      'errant GTIDs: u3:1-2',
      'learner · term 7',
      'arbiter',
      'delayed 60 min',
      'm2 was not compared by its data',
      'm4 did not answer',
      `${MARKUP} is named by m1`,
      '4 ms, p99 4 ms',
      '0.4 per second',
    ])
      expect(text).toContain(words);
    expect(await page.evaluate(() => 'hacked' in window || document.images.length > 0)).toBe(false);
    expect(await page.evaluate(accessibilityComplaints)).toEqual([]);
    expect(await page.evaluate(contrastComplaints)).toEqual([]);
    expect(trouble).toEqual([]);
  });

  it('shows 40 clusters on the first screen of a phone, in the dark, and works by keys', async () => {
    const more = Object.fromEntries(Array.from({ length: 34 }, (_, i) => [`tenant-${i}`, plain]));
    const { page, trouble } = await opened({ ...more, ...madeClusters }, { scheme: 'dark', width: 390, height: 844 });
    expect(await tiles(page)).toHaveLength(40);
    expect(await page.locator('nav').evaluate((nav) => nav.getBoundingClientRect().bottom)).toBeLessThanOrEqual(844);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(390);
    expect(await page.evaluate(contrastComplaints)).toEqual([]);
    // The range, the zone, the theme, the first tile, the second tile; then its cluster's button.
    for (const key of ['Tab', 'ArrowDown', 'Tab', 'Tab', 'Tab', 'Tab', 'Enter', 'Tab', 'Enter']) await page.keyboard.press(key);
    await page.locator('#cluster-users .bands').waitFor();
    await page.getByLabel('Time zone').selectOption('Asia/Tokyo');
    await page.getByText('Updated 21:01:00 (Asia/Tokyo)').waitFor();
    expect(await page.locator('#cluster-users .ticks').textContent()).toBe('20:1520:3020:45');
    expect(new URL(page.url()).search).toBe('?minutes=60&zone=Asia%2FTokyo');
    expect(trouble).toEqual([]);
  });

  it('follows a recovery, and is not green when its data are old or the watch is gone', async () => {
    const clusters = { orders: madeClusters.users as MadeCluster, keys: plain };
    const { watch, page } = await opened(clusters);
    clusters.orders = { ...clusters.orders, views: plain.views };
    await watch.step(11_000, ['orders']);
    await page.getByText('1 cluster has no recent data, 1 is healthy.').waitFor();
    expect(await tiles(page)).toEqual(['keys tone-old', 'orders tone-pass']);
    expect(await page.locator('#alerts li').first().innerText()).toMatch(/cannot-write in orders.*clearing/);
    await watch.close();
    await page.getByText('No connection to the watch.').waitFor();
    expect(await tiles(page)).toEqual(['keys tone-old', 'orders tone-old']);
    expect(await page.title()).toContain('No connection');
  });

  it('notices a watch that keeps the connection and goes quiet', async () => {
    const { page } = await opened({ keys: plain });
    expect(await tiles(page)).toEqual(['keys tone-pass']);
    await page.route('**/events*', () => undefined);
    await page.getByLabel('Time range').selectOption('5');
    await page.evaluate(() => {
      const now = Date.now;
      let aheadMs = 0;
      Date.now = () => {
        aheadMs += 8000;
        return now() + aheadMs;
      };
    });
    await page.getByText('No connection to the watch.').waitFor();
    expect(await tiles(page)).toEqual(['keys tone-old']);
  });
});
