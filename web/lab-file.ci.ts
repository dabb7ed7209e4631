import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { browserMissing } from './browser.ts';
import { startCommand } from './testing-command.ts';
import { labFileInBrowser } from './testing-lab-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-lab-file-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const example = (name: string): string => fileURLToPath(new URL(`../examples/${name}`, import.meta.url));

function write(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const staleRead = [
  { type: 'header', trace: 1, nodes: ['a', 'b'], model: 'register' },
  ...[
    ['write', 1, 'a'],
    ['write', 2, 'a'],
    ['read', 1, 'b'],
  ].flatMap(([f, value, node], process) =>
    ['invoke', 'ok'].map((phase, i) => ({
      type: 'op',
      seq: 2 * process + i,
      timeNs: (2 * process + i) * 1e6,
      phase,
      process,
      f,
      value,
      node,
    })),
  ),
]
  .map((record) => `${JSON.stringify(record)}\n`)
  .join('');

describe.skipIf(browserMissing)('lightcone lab FILE in Chromium (skipped where /usr/bin/chromium is missing)', { timeout: 180_000 }, () => {
  const { opened, saved } = labFileInBrowser(folder);

  it('plays a protocol in TypeScript with its own imports and a CommonJS package, and serves nothing else', async () => {
    write('node_modules/half/index.js', "exports.half = (count) => count / require('./two.json');");
    write('node_modules/half/two.json', '2');
    write('majority.ts', "import { half } from 'half';\nexport const isMost = (some: number, all: number): boolean => some > half(all);");
    write('secret.js', 'export {};');
    const source = readFileSync(example('my-protocol/my-protocol.ts'), 'utf8')
      .replace("'lightcone/simulation';", "'lightcone';\nimport { isMost } from './majority.ts';")
      .replace('nodes.length * 2 > this.peers.length', 'isMost(nodes.length, this.peers.length)');
    write('mine.ts', source);
    const page = await opened('lab ./mine.ts');
    await page.getByLabel('Time', { exact: true }).fill('1500');
    await page.getByRole('button', { name: 'Read', exact: true }).click();
    await page.getByLabel('Time', { exact: true }).fill('1800');
    await page.locator('.space-time .label', { hasText: 'read: 1' }).waitFor();
    await page.getByRole('button', { name: 'Export' }).click();
    expect(await page.locator('.notice code').innerText()).toContain('simulate ./mine.ts --scenario');
    for (const name of ['secret.js', 'mine.ts', 'node_modules/half/index.js'])
      expect((await fetch(new URL(name, page.url()))).status).toBe(404);
  });

  it('steps back and forth through a saved split brain', async () => {
    const page = await opened(await saved('simulate raft --mutant double-vote --nodes 3 --black-box --save split.json'));
    expect(await page.locator('h1').innerText()).toMatch(/believes it leads\.\s+n\d and n\d both lead epoch 1\./);
    await page.keyboard.press('ArrowLeft');
    await page.getByText('Breaks later: election-safety').waitFor();
    await page.keyboard.press('ArrowRight');
    await page.getByText('Broken: election-safety').waitFor();
    expect(await page.locator('.events button').first().innerText()).toContain('vote');
  });

  it('shows the folder of a run with the verdict of its report, and no light cone without messages', async () => {
    const trace = write('run/trace.jsonl', staleRead);
    write(
      'run/report.json',
      (await startCommand(`check --history ${trace} --json`, folder).ended).out.replaceAll('linearizability', 'own-check'),
    );
    const page = await opened('lab run');
    expect(await page.locator('header .verdict').innerText()).toBe('Broken: own-check');
    expect(await page.locator('.space-time .label.marked').allTextContents()).toContain('✕ read: 1');
    expect(await page.locator('.rim').count()).toBe(0);
  });
});
