/** `lightcone lab FILE` on the saved failures of Node.js services. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Page } from 'playwright-core';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { accessibilityComplaints, contrastComplaints } from './accessibility.ts';
import { browserMissing } from './browser.ts';
import { labFileInBrowser } from './testing-lab-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-lab-file-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const example = (name: string): string => fileURLToPath(new URL(`../examples/${name}`, import.meta.url));

describe.skipIf(browserMissing)('lightcone lab FILE in Chromium (skipped where /usr/bin/chromium is missing)', () => {
  const { opened, saved, openFile } = labFileInBrowser(folder);

  it('shows the failure of a Node.js service with its requests', async () => {
    const page = await opened(await saved(`simulate ${example('my-program/program.mjs')} --seed 1 --save service.json`));
    expect(await page.locator('header .verdict').innerText()).toBe('Broken: linearizability');
    expect(await page.locator('.space-time .label.marked').count()).toBeGreaterThan(0);
    expect(await page.locator('.events').innerText()).toMatch(/(GET|PUT|POST) \//);
    expect(await page.locator('.footnotes').innerText()).not.toContain('differs');
    expect(await page.locator('.footnotes').innerText()).toMatch(/the moment when \S+ answered/);
  });

  it("opens on a service's race, as its report does, and the axis follows the steps", async () => {
    const command = await saved(`simulate ${example('checkout/program.ts')} --seed 1 --parallel 1 --save race.json --html race.html`);
    const report = await openFile(join(folder, 'race.html'));
    onTestFinished(() => report.page.close());
    expect([await report.page.evaluate(accessibilityComplaints), await report.page.evaluate(contrastComplaints)]).toEqual([[], []]);
    const lab = await opened(command);
    const ticksOf = async (page: Page): Promise<string> => (await page.locator('.space-time .tick').allTextContents()).join();
    for (const page of [report.page, lab]) {
      expect(await page.locator('.explanation h2').innerText()).toMatch(/^The race: A and B each read orders \(id = \d+\)/);
      expect(await page.locator('.explanation .conflicts').first().innerText()).toMatch(/FROM orders WHERE id = \d+.*server\.js:\d+/s);
      expect(await page.locator('.space-time .step-ray').count()).toBe(6);
      expect((await page.locator('.space-time .said').allTextContents()).join()).toMatch(/B POST payments/);
      expect(await ticksOf(page)).toMatch(/ ms$/);
    }
    const before = await ticksOf(lab);
    await lab.getByRole('button', { name: 'Go to the violation' }).click();
    await expect.poll(() => ticksOf(lab)).not.toBe(before);
    await lab.locator('.explanation button').first().click();
    await expect.poll(() => lab.locator('.events button').first().innerText()).toMatch(/#\d SELECT status, cents FROM orders/);
  });

  it('opens a stale read on the light cone of the replica', async () => {
    const page = await opened(
      await saved(`simulate ${example('replicas/overselling/program.ts')} --seed 1 --parallel 1 --save stale.json`),
    );
    expect(await page.locator('.explanation h2').innerText()).toMatch(/^The stale read: .* postgres-2/);
    expect(await page.getByLabel('Space-time diagram with the past light cone of postgres-2').count()).toBe(1);
  });
});
