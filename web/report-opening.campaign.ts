import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { accessibilityComplaints, contrastComplaints } from './accessibility.ts';
import { Browser, browserMissing } from './browser.ts';
import { startCommand } from './testing-command.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-opening-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe.skipIf(browserMissing)('what the report opens with (skipped where /usr/bin/chromium is missing)', { timeout: 120_000 }, () => {
  let browser: Browser;
  let reports = 0;
  beforeAll(async () => {
    browser = await Browser.launch();
  });
  afterAll(() => browser?.close());

  async function reportOf(command: string): Promise<Page> {
    const path = join(folder, `${++reports}.html`);
    expect((await startCommand(`${command} --html ${path}`, folder).ended).code).toBe(1);
    const { page, trouble } = await browser.open(path, { width: 390 });
    onTestFinished(() => page.close());
    expect([trouble, await page.evaluate(accessibilityComplaints), await page.evaluate(contrastComplaints)]).toEqual([[], [], []]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
    return page;
  }
  const sections = (page: Page): Promise<string[]> => page.locator('main > section').evaluateAll((all) => all.map(({ id }) => id));

  it('a split brain without operations shows both leaders, times and messages, and no empty section', async () => {
    const page = await reportOf('simulate raft --mutant double-vote --nodes 3 --black-box');
    expect(await page.locator('h1').innerText()).toMatch(/^n\d and n\d both lead epoch 1\.$/);
    expect(await page.locator('#opening .elected').count()).toBe(2);
    expect(await page.locator('#opening .tick').first().textContent()).toMatch(/^[\d.]+ m?s$/);
    expect(await page.locator('#opening .messages').textContent()).toContain('vote');
    expect(await page.locator('#beliefs canvas').count()).toBe(1);
    expect(await page.locator('#beliefs').innerText()).toMatch(/Two nodes led the same epoch.*n\d: leader, term 1 · n\d: leader, term 1/s);
    expect(await page.locator('#logs table').innerText()).toMatch(/\d s.*from n\d: vote/);
    expect(await sections(page)).toEqual(['opening', 'run', 'checks', 'beliefs', 'logs']);
  });

  it('a stale read of a simulated failure is marked in the diagram and in the table', async () => {
    const page = await reportOf('simulate raft --mutant follower-reads-alone --black-box');
    expect(await page.locator('h1').innerText()).toMatch(/read.* after /);
    expect((await page.locator('#opening .label.marked').allTextContents()).join('\n')).toMatch(/^✕ read/m);
    expect(await page.locator('#opening .ray').count()).toBeGreaterThan(0);
    expect(await page.locator('#operations tr', { hasText: 'part of a violation' }).last().innerText()).toContain('read');
  });

  it('a history without servers or times has a lane for each client', async () => {
    const history = join(folder, 'stale.edn');
    const lines = [
      [0, 'write', 1],
      [1, 'write', 2],
      [2, 'read', 1],
    ].flatMap(([process, f, value]) =>
      ['invoke', 'ok'].map((type) => `{:process ${process}, :type :${type}, :f :${f}, :value ${value}}\n`),
    );
    writeFileSync(history, lines.join(''));
    const page = await reportOf(`check --history ${history}`);
    expect(await page.locator('#opening .lane').allTextContents()).toEqual(['p0', 'p1', 'p2']);
    expect(await page.locator('#opening .label.marked').allTextContents()).toContain('✕ read: 1');
    expect(await page.locator('#opening .tick:visible').count()).toBe(0);
  });
});
