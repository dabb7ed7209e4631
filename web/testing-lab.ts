/** Drives the lab in Chromium as a user does, for the tests of its page. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect } from 'vitest';
import { type LabServer, labSite, serveSite } from '../src/verdicts/report/node/index.ts';
import { accessibilityComplaints, contrastComplaints } from './accessibility.ts';
import { Browser, type Looks, type OpenPage } from './browser.ts';

export type OpenLab = (looks?: Looks) => Promise<OpenPage>;

/** A server and a browser for the tests of one file. */
export function labInBrowser(): OpenLab {
  let server: LabServer;
  let browser: Browser;
  beforeAll(async () => {
    server = await serveSite(labSite(), 0);
    browser = await Browser.launch();
  }, 120_000);
  afterAll(async () => {
    await browser.close();
    await server.close();
  });
  return (looks) => browser.open(server.url, { width: 1440, ...looks });
}

export const press = (page: Page, name: string | RegExp): Promise<void> => page.getByRole('button', { name, exact: true }).click();

export const textOf = (page: Page, selector: string): Promise<string> => page.locator(selector).innerText();

/** Waits until the element has the text. */
export const shows = (page: Page, selector: string, text: string | RegExp): Promise<void> =>
  page.locator(selector, { hasText: text }).first().waitFor({ state: 'attached' });

export async function chooseProtocol(page: Page, name: string): Promise<void> {
  await page.getByLabel('Protocol', { exact: true }).selectOption(name);
  await page.waitForSelector(`html[data-painted="${name}"]`);
}

/** Moves the playhead by a multiple of 10 ms. */
export async function scrub(page: Page, byMs: number): Promise<void> {
  const slider = page.getByLabel('Time', { exact: true });
  const toMs = Number(await slider.inputValue()) + byMs;
  await slider.fill(String(toMs));
  await shows(page, '.clock', `${(toMs / 1000).toFixed(3)} s`);
}

/** What the page does wrong for people who see badly, use a screen reader or have a narrow screen. */
export async function complaintsOf(page: Page): Promise<readonly string[]> {
  const overflows = await page.evaluate(() => document.documentElement.scrollWidth > document.documentElement.clientWidth);
  return [
    ...(await page.evaluate(accessibilityComplaints)),
    ...(await page.evaluate(contrastComplaints)),
    ...(overflows ? ['the page scrolls sideways'] : []),
  ];
}

/** Ends the faults of the opening, kills n2, restarts it, and sees an operation through it succeed. */
export async function faultAndRecovery(openLab: OpenLab, name: string, looks: Looks): Promise<void> {
  const { page, trouble } = await openLab(looks);
  await chooseProtocol(page, name);
  expect(await complaintsOf(page)).toEqual([]);
  await press(page, 'Restore all');
  await scrub(page, 2000);
  await press(page, /^n2,/);
  await press(page, 'Kill');
  await shows(page, 'h1', 'n2 is down.');
  await scrub(page, 500);
  await press(page, /^n1,/);
  await shows(page, '.knowledge tbody tr:nth-child(2) td:last-child', 'down');
  expect(await complaintsOf(page)).toEqual([]);
  await press(page, /^n2, down/);
  await press(page, 'Restart');
  await scrub(page, 2500);
  const asked = await page.locator('.actions .primary').innerText();
  const clock = await textOf(page, '.clock');
  await page.locator('.actions .primary').click();
  await page.locator('.clock', { hasNotText: clock }).waitFor();
  // With reduced motion the playhead goes to the outcome. The newest operation is drawn first.
  const newest = page.locator('.space-time g > .label').first();
  expect(await newest.textContent(), asked).toMatch(/: (done|confirmed|decided attack)$/);
  // The quorum store opens with a stale read.
  expect(await textOf(page, '.verdict')).toBe(name === 'quorum' ? 'No promise: stale read' : 'No rule broken');
  expect([...(await complaintsOf(page)), ...trouble]).toEqual([]);
  await page.close();
}

/** Presses Tab until the focused element has this name. */
async function tabTo(page: Page, name: string): Promise<void> {
  for (let i = 0; i < 60; i++) {
    await page.keyboard.press('Tab');
    const focused = await page.evaluate(() => document.activeElement?.getAttribute('aria-label') ?? document.activeElement?.textContent);
    if (focused?.startsWith(name)) return;
  }
  throw new Error(`Tab does not reach ${name}`);
}

export async function enter(page: Page, name: string, key = 'Enter'): Promise<void> {
  await tabTo(page, name);
  await page.keyboard.press(key);
}
