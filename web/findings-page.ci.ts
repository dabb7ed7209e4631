import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packReport } from '../src/verdicts/report/node/index.ts';
import { accessibilityComplaints, contrastComplaints } from './accessibility.ts';
import { Browser, browserMissing, type Looks } from './browser.ts';
import { startCommand } from './testing-command.ts';
import { violating } from './testing-reports.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-findings-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const MARKUP = '</script><img src=x> %%LIGHTCONE_TITLE%% $&';
const INDEX = 'CREATE UNIQUE INDEX users_email_key ON users (email);';

/** In a process of its own, because the command line cannot be compiled with the types of the DOM. */
function writeList(): string {
  const script = fileURLToPath(new URL('../test/support/sample-findings-page.ts', import.meta.url));
  const path = join(folder, 'list.html');
  writeFileSync(path, execFileSync(process.execPath, [script], { input: packReport(violating(), (data) => data) }));
  return path;
}

describe.skipIf(browserMissing)('the page of findings in Chromium (skipped where /usr/bin/chromium is missing)', () => {
  let browser: Browser;
  let list: string;
  beforeAll(async () => {
    list = writeList();
    browser = await Browser.launch();
  });
  afterAll(() => browser?.close());

  async function open(path: string, looks?: Looks): Promise<Page> {
    const { page, trouble } = await browser.open(path, looks);
    onTestFinished(async () => {
      await page.close();
      expect(trouble).toEqual([]);
    });
    return page;
  }

  it('lists harm, place and remedy, and a click shows the race with its harmful step', async () => {
    const page = await open(list);
    const [race, other] = await page.locator('.rows > li').allInnerTexts();
    expect(race).toMatch(/^users has two rows.*app\.py:8.*tried, works Add a unique index\.\sCREATE UNIQUE/s);
    expect(other).toContain(MARKUP);
    expect(await page.locator('main').innerText()).toMatch(/To review.*A count differs.*Not tested\s+replicas/s);
    await page.locator('.rows > li').first().click();
    expect(await page.locator('#harm').innerText()).toContain(`${MARKUP} [redacted] x`);
    expect(await page.locator('.blamed .harmful').innerText()).toMatch(/app\.py:8.*create\(email\)/s);
    const steps = await page
      .locator('.step')
      .evaluateAll((all) => all.map((step) => [step.className, step.getBoundingClientRect().x > 600]));
    expect(steps).toEqual([
      ['step first', false],
      ['step', true],
      ['step rival', true],
      ['step harmful', false],
    ]);
    expect(await page.locator('#remedies .pill').allInnerTexts()).toEqual(['not recommended', 'tried, works', 'not tried']);
    await page.locator('#remedies button').first().click();
    await page.getByText('Copied').waitFor();
    expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(INDEX);
  });

  it('works with the keyboard, the back button and a reload', async () => {
    const page = await open(list);
    await page.locator('.rows a').first().focus();
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.locator('#opening h1:focus').waitFor();
    await page.getByRole('link', { name: 'Timeline' }).press('Enter');
    await page.locator(':focus > #timeline').waitFor();
    await page.reload();
    await page.locator(':focus > #timeline').waitFor();
    await page.goBack();
    await page.goBack();
    expect(await page.locator('.rows a:focus').innerText()).toBe(MARKUP);
  });

  it.each(['light', 'dark'] as const)('is readable in %s mode, and fits a phone', async (scheme) => {
    const page = await open(list, { scheme, width: 390 });
    const inspect = async () => [
      await page.evaluate(accessibilityComplaints),
      await page.evaluate(contrastComplaints),
      await page.evaluate(() => document.documentElement.scrollWidth),
    ];
    expect(await inspect()).toEqual([[], [], 390]);
    await page.locator('.rows a').first().click();
    await page.locator('#harm').waitFor();
    expect(await inspect()).toEqual([[], [], 390]);
  });

  it('opens on the only race of a simulation, without the figures of a history', async () => {
    const program = fileURLToPath(new URL('../examples/checkout/no-check.mjs', import.meta.url));
    const command = `simulate ${program} --only race:checkout+checkout:payments.example --no-remedies --parallel 1 --html race.html`;
    expect((await startCommand(command, folder).ended).code).toBe(1);
    const page = await open(join(folder, 'race.html'));
    expect(await page.locator('#steps').innerText()).toMatch(/FROM orders.*server\.js:\d+/s);
    expect(await page.locator('.blamed .harmful').innerText()).toMatch(/server\.js:\d+.*await /s);
    expect(await page.locator('.step.harmful .letter').innerText()).toBe('A');
    expect(await page.locator('.step.harmful .place').innerText()).toBe(await page.locator('.blamed .harmful code').innerText());
    expect(await page.locator('#commands').innerText()).toMatch(/On real processes\s+npx lightcone check/);
    expect(await page.locator('#messages .step-ray').count()).toBeGreaterThan(0);
    expect(await page.locator('main').innerText()).not.toMatch(/No operations|anomal|SCHEMA lightcone/);
  });
});
