/** Runs `lightcone lab FILE` and opens its page in Chromium, for tests. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, vi } from 'vitest';
import { accessibilityComplaints, contrastComplaints } from './accessibility.ts';
import { Browser } from './browser.ts';
import { startCommand } from './testing-command.ts';

/** A browser for the tests of one file, whose commands run in `folder`. */
export function labFileInBrowser(folder: string) {
  let browser: Browser;
  beforeAll(async () => {
    browser = await Browser.launch();
  });
  afterAll(() => browser?.close());

  async function opened(command: string): Promise<Page> {
    const { child, out, ended } = startCommand(`${command} --port 0 --no-open`, folder);
    await vi.waitUntil(() => out().includes('Ctrl-C') || child.exitCode !== null, { timeout: 150_000 });
    onTestFinished(async () => void (child.kill('SIGINT') && (await ended)));
    const url = /http:\S+/.exec(out())?.[0] ?? expect.fail((await ended).err);
    const { page, trouble } = await browser.open(url, { width: 390 });
    onTestFinished(async () => {
      await page.close();
      expect(trouble).toEqual([]);
    });
    expect([await page.evaluate(accessibilityComplaints), await page.evaluate(contrastComplaints)]).toEqual([[], []]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
    return page;
  }

  /** Saves a failure, and returns the command that the terminal offers. */
  async function saved(command: string): Promise<string> {
    const { out } = await startCommand(command, folder).ended;
    return /^Step through it: npx lightcone (.*)$/m.exec(out)?.[1] ?? expect.fail(out);
  }

  return { opened, saved, openFile: (path: string) => browser.open(path, { width: 390 }) };
}
