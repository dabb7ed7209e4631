import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { root } from '../tools/modules.ts';
import { browserMissing } from './browser.ts';
import { fragmentOf, openFragment } from './lab/model/sharing.ts';
import { builtIn } from './lab/shelf.ts';
import { chooseProtocol, complaintsOf, enter, faultAndRecovery, labInBrowser, press, scrub, shows, textOf } from './testing-lab.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-lab-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe.skipIf(browserMissing)('the lab (needs Chromium)', { timeout: 120_000 }, () => {
  const openLab = labInBrowser();

  it('Raft recovers from a fault, in the dark and on a phone', () => faultAndRecovery(openLab, 'raft', { scheme: 'dark', width: 390 }));

  it('the first screen needs at most 300 kB gzipped, and no other protocol', async () => {
    const { page } = await openLab();
    const paths = await page.evaluate(async () => {
      await document.fonts.ready;
      return performance.getEntriesByType('resource').map(({ name }) => new URL(name).pathname.slice(1));
    });
    expect(
      paths
        .filter((path) => /raft|paxos|pbft|cart|\.woff2$/.test(path))
        .map((path) => /\/([a-z]+)/.exec(path)?.[1])
        .sort(),
    ).toEqual(['inter', 'newsreader', 'raft']);
    // From the server, because another test may have built the site anew since it started.
    const bodies = await Promise.all(['index.html', ...paths].map(async (path) => (await fetch(new URL(path, page.url()))).arrayBuffer()));
    expect(bodies.reduce((sum, body) => sum + gzipSync(body).length, 0)).toBeLessThanOrEqual(300_000);
    await page.close();
  });

  it('the verdict follows the playhead, and the command line and a link repeat the run', async () => {
    const { page, trouble } = await openLab();
    await page.getByLabel('Mutant').selectOption('stale-read-index');
    await press(page, 'Read');
    await scrub(page, 100);
    await shows(page, '.verdict', 'Broken: read-index, linearizability');
    await shows(page, '.label.marked', 'read: 1');
    expect(await complaintsOf(page)).toEqual([]);
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Export')]);
    const file = join(folder, download.suggestedFilename());
    await download.saveAs(file);
    const { hash } = JSON.parse(readFileSync(file, 'utf8'));
    await shows(page, '.notice', `Exported run ${hash}. To repeat it: npx lightcone simulate raft --scenario raft.replay.json`);
    const command = [join(root, 'bin', 'lightcone.js'), 'simulate', 'raft', '--scenario', file];
    const { status, stdout } = spawnSync(process.execPath, command, { encoding: 'utf8' });
    expect([status, stdout]).toEqual([1, expect.stringContaining('The run is the one that was saved, to the byte.')]);
    const headline = await textOf(page, 'h1');
    await press(page, 'Share');
    await shows(page, '.notice', 'Copied a link');
    expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(page.url());
    await page.reload();
    expect(await textOf(page, 'h1')).toBe(headline);
    await scrub(page, -200);
    await shows(page, '.verdict', 'No rule broken');
    await chooseProtocol(page, 'gossip');
    await page.locator('input[type=file]').setInputFiles(file);
    await shows(page, '.verdict', 'Broken: read-index, linearizability');
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('with reduced motion, the first experiment of the guide ends at the violation', async () => {
    const { page } = await openLab();
    await press(page, 'Read');
    await shows(page, '.space-time .label', 'read: no answer');
    await page.getByLabel('Mutant').selectOption('stale-read-index');
    await shows(page, '.verdict', 'Broken: read-index, linearizability');
    expect(await page.locator('#unstarted').count()).toBe(0);
    await page.close();
  });

  it('a site that is opened from a disk says why it does not start', async () => {
    const { page: served } = await openLab();
    const page = await served.context().newPage();
    await page.goto(pathToFileURL(join(root, 'dist', 'lab', 'index.html')).href);
    await page.getByText('browsers do not run it from file://').waitFor();
    await served.close();
    await page.close();
  });

  it('every gesture works by keyboard alone', async () => {
    const { page, trouble } = await openLab();
    await enter(page, 'n5, leader');
    await shows(page, 'h1', 'n5 believes it leads.');
    await enter(page, 'Cut the link between n1 and n5', 'Shift+Enter');
    await page.getByLabel('Restore the link between n1 and n5').waitFor();
    expect(await page.getByLabel('Restore the link between n1 and n5').locator('.cut').count()).toBe(1);
    await enter(page, 'heartbeat from n5 to n4');
    await enter(page, 'Rewrite');
    await shows(page, '.message-text', 'rewritten');
    await shows(page, '.verdict', 'No promise: 1 lied, 0 may');
    expect(await complaintsOf(page)).toEqual([]);
    await page.keyboard.press('Control+z');
    await shows(page, '.verdict', 'No rule broken');
    await page.keyboard.press('Escape');
    await enter(page, 'heartbeat from n5 to n4');
    await page.getByRole('button', { name: 'Drop' }).waitFor();
    await page.keyboard.press('Enter');
    await page.locator('.ray.changed').waitFor({ state: 'attached' });
    await page.keyboard.press('4');
    await enter(page, 'Pause');
    await page.getByLabel('n4, paused').waitFor();
    await enter(page, 'More');
    expect(await complaintsOf(page)).toEqual([]);
    await enter(page, 'Say nothing');
    await enter(page, 'Write x = 4');
    await shows(page, '.label', 'write 4');
    const time = await textOf(page, '.clock');
    await page.keyboard.press('ArrowLeft');
    await page.locator('.clock', { hasNotText: time }).waitFor();
    await enter(page, 'Play');
    await page.getByLabel('Stop the clock').waitFor();
    expect(trouble).toEqual([]);
    await page.close();
  });

  it('a damaged link gives a message, and text from a link stays text', async () => {
    const { page, trouble } = await openLab();
    const [home] = page.url().split('#');
    const markup = '<img src=x onerror=alert(1)>';
    const { scene } = await openFragment(builtIn, 'cart');
    await page.goto(
      `${home}#${fragmentOf({ ...scene, story: { ...scene.story, operations: [{ atMs: 2000, node: 'n3', f: 'add', key: markup }] } })}`,
    );
    await shows(page, '.label', 'add <img src=x');
    await page.goto(`${home}#${fragmentOf({ ...scene, story: { ...scene.story, protocol: markup } })}`);
    await shows(page, '.notice.error', markup);
    await page.goto(`${home}#run=abc`);
    await page.reload();
    await shows(page, '.notice.error', 'LC_SCENARIO: the link is damaged');
    await shows(page, 'h1', 'n3 believes it leads.');
    expect([await page.locator('img').count(), trouble]).toEqual([0, []]);
    await page.close();
  });
});
