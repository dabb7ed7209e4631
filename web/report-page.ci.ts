import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { htmlReport } from '../src/verdicts/report/node/index.ts';
import { byLevel } from '../test/support/level.ts';
import { accessibilityComplaints, contrastComplaints } from './accessibility.ts';
import { Browser, browserMissing, type OpenPage } from './browser.ts';
import { attempts, documentOf, hostile, large, passing, violating } from './testing-reports.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-report-'));
const write = (name: string, html: string): string => {
  const path = join(folder, `${name}.html`);
  writeFileSync(path, html);
  return path;
};
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe.skipIf(browserMissing)('the report in Chromium (skipped where /usr/bin/chromium is missing)', () => {
  let browser: Browser;
  let report: string;
  beforeAll(async () => {
    report = write('violating', htmlReport(violating()));
    browser = await Browser.launch();
  });
  afterAll(() => browser?.close());
  const detail = ({ page }: OpenPage): Promise<string> => page.locator('#timeline .detail').innerText();
  const stretch = ({ page }: OpenPage): Promise<string> => page.locator('#timeline [role=toolbar] .muted').innerText();

  it('tells the verdict in words, the seed, the command and the versions, and copies the command', async () => {
    const { page, trouble } = await browser.open(report);
    expect(await page.locator('#opening .words').innerText()).toMatch(/^FAIL linearizability.*was acknowledged to/s);
    expect(await page.locator('.facts').innerText()).toMatch(/seed\s+8\s+again\s+npx lightcone simulate raft/);
    await page.getByRole('button', { name: 'Copy', exact: true }).click();
    await page.getByText('Copied').waitFor();
    expect(await page.evaluate(() => navigator.clipboard.readText())).toContain('--mutant follower-reads-alone --seed 8');
    await page.getByText('Versions, environment, scenario').click();
    expect(await page.locator('#run details').innerText()).toMatch(/lightcone\s+\d+\.\d+\.\d+\s+node\s+v\d+/);
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('counterexample mode shows its operations only, and a click goes to the timeline', async () => {
    const opened = await browser.open(report);
    const { page } = opened;
    const count = await page.locator('#counterexample .operations button').count();
    expect(count).toBeGreaterThan(1);
    expect(await page.locator('#counterexample .conclusion').innerText()).toContain('was acknowledged to');
    expect(await page.locator('#opening .label.marked').count()).toBeGreaterThanOrEqual(count);
    await page.getByLabel('Show only these operations in the timeline').check();
    expect(await page.locator('#timeline fieldset output').innerText()).toBe(`${count} operations shown`);
    await page.locator('#counterexample .operations button').first().click();
    expect(await detail(opened)).toMatch(/^#\d+ p\d+ put/);
    expect(await page.evaluate(() => document.activeElement?.getAttribute('aria-roledescription'))).toBe('timeline');
    expect(opened.trouble).toEqual([]);
    await page.close();
  });

  it('the timeline is worked by keys: zoom, move, next operation, other lane, back, logs of that moment', async () => {
    const opened = await browser.open(report);
    const { page } = opened;
    const whole = await stretch(opened);
    await page.locator('#timeline .drawing').focus();
    const first = await detail(opened);
    expect(first).toMatch(/^#\d+ p\d+ (get|put)/);
    await page.keyboard.press('+');
    expect(await stretch(opened)).not.toBe(whole);
    await page.keyboard.press('n');
    const next = await detail(opened);
    expect([next === first, next.split(' ')[1]]).toEqual([false, first.split(' ')[1]]);
    await page.keyboard.press('ArrowDown');
    expect((await detail(opened)).split(' ')[1]).not.toBe(first.split(' ')[1]);
    await page.keyboard.press('ArrowRight');
    await page.keyboard.press('Home');
    expect(await stretch(opened)).toBe(whole);
    await page.keyboard.press('Enter');
    const [, begin] = /from ([\d.]+) s/.exec(await detail(opened)) ?? [];
    expect(Number(await page.getByLabel('Around second').inputValue())).toBeCloseTo(Number(begin), 2);
    await page.close();
  });

  it('the mouse drags, zooms and points; filters and faults narrow what is shown', async () => {
    const opened = await browser.open(report);
    const { page } = opened;
    await page.getByLabel('Fault').selectOption({ index: 2 });
    const narrow = await stretch(opened);
    expect(narrow).toBe('7 s to 13 s');
    await page.locator('#timeline .drawing').scrollIntoViewIfNeeded();
    const box = await page.locator('#timeline .drawing').boundingBox();
    if (box === null) throw new Error('the timeline is not visible');
    await page.mouse.move(box.x + 600, box.y + 120);
    await page.mouse.down();
    await page.mouse.move(box.x + 500, box.y + 120, { steps: 3 });
    await page.mouse.up();
    expect(await stretch(opened)).not.toBe(narrow);
    await page.keyboard.down('Control');
    await page.mouse.wheel(0, -200);
    await page.keyboard.up('Control');
    await page.getByLabel('Process').selectOption('p3');
    await page.getByLabel('Function').selectOption('get');
    expect(await page.locator('#operations tbody td:nth-child(2)').first().innerText()).toBe('p3');
    expect(await page.locator('#operations tbody td:nth-child(3)').first().innerText()).toMatch(/^get/);
    expect(opened.trouble).toEqual([]);
    await page.close();
  });

  it('the logs around a fault name it, and beliefs say who led', async () => {
    const { page } = await browser.open(report);
    await page.getByLabel('Around second').fill('3.5');
    await page.getByLabel('Around second').press('Enter');
    expect(await page.locator('#logs table').innerText()).toMatch(/became leader at term 2/);
    await page.getByText('Changes as a table').click();
    expect(await page.locator('#beliefs table').innerText()).toMatch(/leader, term \d/);
    await page.close();
  });

  const looks = [
    ['light', 1280],
    ['dark', 360],
    ['dark', 1280],
    ['light', 360],
  ] as const;

  it.each(looks.slice(0, byLevel({ test: 2, all: 4 })))('is accessible and fits: %s, %i pixels wide', async (scheme, width) => {
    const { page, trouble } = await browser.open(report, { scheme, width });
    await page.evaluate(() => {
      for (const details of document.querySelectorAll('details')) details.open = true;
    });
    expect(await page.evaluate(accessibilityComplaints)).toEqual([]);
    expect(await page.evaluate(contrastComplaints)).toEqual([]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
    expect(await page.evaluate(() => document.documentElement.dataset.theme)).toBe(scheme);
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('the switch overrides what the system says', async () => {
    const { page } = await browser.open(report, { scheme: 'light' });
    await page.getByLabel('dark').check();
    await page.waitForSelector('html[data-theme=dark]');
    expect(await page.evaluate(() => getComputedStyle(document.body).backgroundColor)).toBe('rgb(9, 12, 19)');
    expect(await page.evaluate(contrastComplaints)).toEqual([]);
    await page.getByLabel('auto').check();
    await page.waitForSelector('html[data-theme=light]');
    await page.close();
  });

  it('texts that try to be markup stay texts, everywhere', async () => {
    const { page, trouble } = await browser.open(write('hostile', htmlReport(hostile())));
    await page.evaluate(() => {
      for (const details of document.querySelectorAll('details')) details.open = true;
    });
    expect(await page.evaluate(() => 'hacked' in window)).toBe(false);
    expect(await page.evaluate(() => document.querySelectorAll('img, iframe, script:not(:is(body > *)), [onerror], [onload]').length)).toBe(
      0,
    );
    expect(await page.evaluate(() => document.scripts.length)).toBe(2);
    const text = await page.evaluate(() => document.getElementById('app')?.textContent ?? '');
    for (const attempt of attempts.slice(0, 6)) expect(text).toContain(attempt);
    expect(await page.title()).toContain('<img src=x');
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('a policy forbids what could be slipped in: scripts, styles and requests', async () => {
    let requests = 0;
    const server = createServer((_request, response) => {
      requests++;
      response.writeHead(200, { 'access-control-allow-origin': '*' }).end('here');
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    const { page, trouble } = await browser.open(report);
    const ran = await page.evaluate(async (url) => {
      const script = document.createElement('script');
      script.textContent = 'window.slipped = 1';
      document.body.append(script);
      const asked = await fetch(url).then(
        () => 'asked',
        () => 'refused',
      );
      return ['slipped' in window, asked];
    }, `http://127.0.0.1:${port}/`);
    expect([...ran, requests]).toEqual([false, 'refused', 0]);
    expect(trouble.filter((line) => line.startsWith('request:'))).toEqual([]);
    await page.close();
    server.close();
  });

  it('a run that passes, a trace without times, and an empty one open too', async () => {
    const run = passing();
    const empty = { ...large(0), timed: false };
    const documents = [
      run,
      { ...run, view: { ...run.view, timed: false } },
      { ...documentOf(empty, 'nothing'), verdict: 'skip', checks: [] } as const,
    ];
    for (const [i, document] of documents.entries()) {
      const { page, trouble } = await browser.open(write(`other-${i}`, htmlReport(document)));
      expect([i, await page.locator('main > section').count(), trouble]).toEqual([i, [8, 8, 2][i], []]);
      await page.close();
    }
  });
});
