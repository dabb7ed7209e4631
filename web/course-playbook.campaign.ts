import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { browserMissing } from './browser.ts';
import { type Needs, playbookOf } from './course/playbook/playbook.ts';
import { startCommand } from './testing-command.ts';
import { narrow, visit, wide } from './testing-course.ts';
import { complaintsOf, labInBrowser, press, shows } from './testing-lab.ts';
import { allNeeds } from './testing-playbook.ts';

/** The address of a server that hangs up at once. */
async function rudeServer(): Promise<string> {
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as { port: number }).port}`;
}

/** Each architecture, over regions and over zones. */
const distinct = [...new Map(allNeeds.map((needs) => [`${playbookOf(needs).title}, without a ${needs.survives}`, needs]))];

it.each(distinct)('the three commands run as printed: %s', async (_, needs) => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-playbook-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  vi.stubEnv('WATCHER_PASSWORD', 'secret');
  onTestFinished(() => void vi.unstubAllEnvs());
  const hosts = [await rudeServer(), await rudeServer(), await rudeServer()] as Needs['hosts'];
  const results = [];
  for (const { name, text, command } of playbookOf({ ...needs, hosts }).files) {
    writeFileSync(join(folder, name), text);
    const line = command.replace('npx lightcone ', '');
    const { code, out, err } = await startCommand(name === 'watch.yaml' ? `${line} --once` : line, folder).ended;
    results.push([code, out + err]);
  }
  expect(results).toEqual([
    [0, expect.stringMatching(/^orders: 3 nodes/)],
    [0, expect.stringMatching(/PASS +(split-brain|convergence)/)],
    [3, expect.stringContaining(hosts[2])],
  ]);
});

describe.skipIf(browserMissing)('the playbook’s page (needs Chromium)', { timeout: 120_000 }, () => {
  const openLab = labInBrowser();

  it.each([wide, { ...narrow, scheme: 'dark' }] as const)('leads from answers to files at $width px', async (looks) => {
    const { page, trouble } = await openLab(looks);
    await visit(page, 'playbook');
    await shows(page, '.advice h2', 'Consensus on three servers');
    expect(await complaintsOf(page)).toEqual([]);
    await page
      .getByRole('radiogroup', { name: /while it is cut off/ })
      .getByLabel('Yes')
      .check();
    await shows(page, '.conflict', 'No system gives both');
    await page
      .getByRole('radiogroup', { name: /latest write/ })
      .getByLabel('No')
      .check();
    await shows(page, '.advice h2', 'Every site writes');
    await shows(page, '.file', 'kind: cart');
    await page.getByLabel('chat', { exact: true }).check();
    await shows(page, '.file', 'kind: chat');
    await page.getByLabel('region', { exact: true }).check();
    await page.getByLabel('Region of server 2').selectOption('virginia');
    await shows(page, '.conflict', 'Choose three different regions');
    expect([await page.locator('.file').count(), ...(await complaintsOf(page))]).toEqual([0]);
    await page.getByLabel('Region of server 2').selectOption('tokyo');
    const name = '<b>shop</b>: #1';
    await page.getByLabel('The name of the system').fill(name);
    await shows(page, '.file', `name: "${name}"`);
    await page.reload();
    await shows(page, '.file', `name: "${name}"`);
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download plan.yaml')]);
    expect(readFileSync(await download.path(), 'utf8')).toBe(await page.locator('.file').first().textContent());
    await press(page, 'Copy watch.yaml');
    await shows(page, '.buttons', 'Copied.');
    expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(await page.locator('.file').last().textContent());
    expect(await complaintsOf(page)).toEqual([]);
    await visit(page, '');
    await shows(page, '.tile.done', 'From your needs');
    expect(trouble).toEqual([]);
    await page.close();
  });
});
