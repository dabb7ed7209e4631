import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build, type Rollup } from 'vite';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Browser, browserMissing } from './browser.ts';
import type * as replicas from './testing-replicas.ts';

declare const lightcone: typeof replicas;

describe.skipIf(browserMissing)('a replica in IndexedDB, in Chromium (skipped where /usr/bin/chromium is missing)', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-replicas-'));
  const file = join(folder, 'page.html');
  let browser: Browser;
  beforeAll(async () => {
    const lib = { entry: join(import.meta.dirname, 'testing-replicas.ts'), formats: ['iife' as const], name: 'lightcone' };
    const [bundle] = (await build({ configFile: false, logLevel: 'silent', build: { write: false, lib } })) as Rollup.RollupOutput[];
    const { code } = (bundle as Rollup.RollupOutput).output[0];
    writeFileSync(file, `<!doctype html><html data-painted><script>${code}</script></html>`);
    browser = await Browser.launch();
  });
  afterAll(async () => {
    await browser?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const patience = { timeout: 30_000, interval: 20 };

  async function tab(database: string) {
    const opened = await browser.open(file);
    await opened.page.evaluate((name) => lightcone.open(name), database);
    return { ...opened, totals: () => opened.page.evaluate(() => lightcone.totals()) };
  }

  it('two tabs write at once and see each other, through snapshots, and nothing is lost when one crashes', async () => {
    const [one, two] = [await tab('shared'), await tab('shared')];
    await Promise.all([one, two].map(({ page }, i) => page.evaluate((prefix) => lightcone.add(prefix, 40, 3000), `tab ${i}`)));
    await expect.poll(() => Promise.all([one.totals(), two.totals()]), patience).toEqual(new Array(2).fill([80, 80]));
    expect(await one.page.evaluate(async () => (await lightcone.readRecords('shared')).length)).toBeLessThan(160);
    await one.page.evaluate(() => lightcone.add('before the crash', 1));
    const crashed = one.page.waitForEvent('crash');
    void (await one.page.context().newCDPSession(one.page)).send('Page.crash').catch(() => {});
    await crashed;
    await two.page.evaluate(() => lightcone.add('after the crash', 1));
    await expect.poll(two.totals, patience).toEqual([82, 82]);
    await Promise.all([one.page.close(), two.page.close()]);
    const three = await tab('shared');
    expect(await three.totals()).toEqual([82, 82]);
    expect([...one.trouble, ...two.trouble, ...three.trouble]).toEqual([]);
    await three.page.close();
  });

  it('a database that is restored from a backup and written offline loses no write', async () => {
    const { page, totals } = await tab('restored');
    const server = await page.evaluate(async () => {
      await lightcone.add('a', 1);
      await lightcone.sync();
      const backup = await lightcone.readRecords('restored');
      await lightcone.add('b', 1);
      await lightcone.sync();
      await lightcone.close();
      await lightcone.restoreRecords('restored', backup);
      await lightcone.open('restored');
      await lightcone.add('c', 2);
      return await lightcone.sync();
    });
    expect([server, await totals()]).toEqual(new Array(2).fill([4, 4]));
    await page.close();
  });

  it('after the browser deletes an open database, one write fails and the next saves everything', async () => {
    const { page, totals } = await tab('deleted');
    const code = await page.evaluate(async () => {
      await lightcone.add('a', 3);
      await lightcone.deleteDatabase('deleted');
      const failed = await lightcone.add('b', 1).catch((error) => error.code);
      await lightcone.add('c', 1);
      await lightcone.close();
      await lightcone.open('deleted');
      return failed;
    });
    expect([code, await totals()]).toEqual(['LC_FILE', [5, 5]]);
    await page.close();
  });

  it('records of version 1 open whole, also those that it could not read itself', async () => {
    const sample = JSON.parse(readFileSync(join(import.meta.dirname, '../test/released/sync-1/indexed-db.json'), 'utf8'));
    const records = (sample.records as { base64: string }[]).map(({ base64 }) => [...Buffer.from(base64, 'base64')]);
    const { page } = await browser.open(file);
    await page.evaluate((old) => lightcone.restoreRecords('old', old), records);
    expect(await page.evaluate(() => lightcone.readRegisters('old'))).toEqual([
      ['plain', 'Zoë 😀'],
      ['nan', Number.NaN],
      ['bom', '{"name":"x","\ufeffid":1}'],
      ['deep', `${'['.repeat(70)}1${']'.repeat(70)}`],
    ]);
    await page.close();
  });
});
