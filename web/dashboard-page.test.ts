import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type FiringAlert, startWatchServer, type WatchServer } from '../src/monitor/index.ts';
import { healthy, observed, server, splitBrain } from '../src/monitor/testing.ts';
import { accessibilityComplaints, contrastComplaints } from './accessibility.ts';
import { Browser, browserMissing } from './browser.ts';

const MARKUP = '<img src=x onerror="window.hacked=1">';
const alert: FiringAlert = {
  name: 'split-brain',
  cluster: 'orders',
  severity: 'page',
  labels: {},
  endsMs: null,
  startsMs: Date.now(),
  sentence: `a and b lead ${MARKUP}`,
  evidence: ['a says: primary'],
  link: 'http://127.0.0.1/alerts/split-brain',
  isSilenced: true,
};

describe.skipIf(browserMissing)('the status page in Chromium (skipped where /usr/bin/chromium is missing)', () => {
  let browser: Browser;
  let watch: WatchServer;
  let alerts: readonly FiringAlert[] = [];
  const age = (seconds: number) => [{ name: 'staleness_seconds', labels: { node: 'b' }, value: seconds }];
  beforeAll(async () => {
    watch = await startWatchServer({ host: '127.0.0.1', port: 0, token: null, alerts: () => alerts });
    for (let past = 100; past >= 0; past--) watch.take(healthy(Date.now() - past * 1000, { measures: age(past / 10) }));
    browser = await Browser.launch();
  });
  afterAll(async () => {
    await browser?.close();
    await watch?.close();
  });

  it('shows each look as soon as it is there: who believes what, alerts, and texts as texts', async () => {
    const { page, trouble } = await browser.open(`${watch.url}/`);
    const orders = page.locator('#cluster-0');
    expect(await orders.locator('.verdict').innerText()).toMatch(/✓ one truth\s+One truth: a \(timeline 1\) is the primary/);
    expect(await orders.locator('tbody').first().innerText()).toMatch(/a\s+leader\s+1\s+100\s+–\s+b\s+follower\s+1/);
    expect(await page.locator('#alerts').innerText()).toContain('Nothing is wrong');
    expect(await orders.locator('canvas').count()).toBe(2);
    alerts = [alert];
    watch.take(splitBrain(Date.now()));
    await orders.getByText('✕ split brain').waitFor();
    expect(await page.locator('#alerts li').innerText()).toContain(MARKUP);
    expect(await page.locator('#alerts li').innerText()).toMatch(/^split-brain \(page, silenced\) in orders since/);
    expect(await page.getByRole('link', { name: 'What split-brain means' }).getAttribute('href')).toBe(alert.link);
    expect(await page.title()).toBe('(1) Lightcone watch');
    expect(await page.evaluate(() => 'hacked' in window || document.images.length > 0)).toBe(false);
    await orders.getByText('Changes as a table').click();
    expect(await orders.locator('details table').innerText()).toMatch(/b\s+leader, epoch 2/);
    expect(await page.evaluate(accessibilityComplaints)).toEqual([]);
    expect(await page.evaluate(contrastComplaints)).toEqual([]);
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('is worked by keys, and fits a small screen in the dark', async () => {
    watch.take(observed(Date.now(), [server('a', 'primary'), { node: 'b', silence: 'did not answer in time' }], { cluster: 'users' }));
    const { page, trouble } = await browser.open(`${watch.url}/`, { scheme: 'dark', width: 360 });
    await page.evaluate(() => {
      for (const details of document.querySelectorAll('details')) details.open = true;
    });
    expect(await page.evaluate(accessibilityComplaints)).toEqual([]);
    expect(await page.evaluate(contrastComplaints)).toEqual([]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(360);
    expect(await page.evaluate(() => document.documentElement.dataset.theme)).toBe('dark');
    await page.keyboard.press('Tab');
    expect(await page.evaluate(() => document.activeElement?.tagName)).toBe('INPUT');
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('says that it may be old when the watch is gone', async () => {
    const other = await startWatchServer({ host: '127.0.0.1', port: 0, token: null });
    other.take(healthy(Date.now()));
    const { page } = await browser.open(`${other.url}/`);
    await other.close();
    await page.getByText('No connection to the watch since').waitFor();
    expect(await page.locator('#cluster-0').innerText()).toContain('One truth');
    await page.close();
  });
});
