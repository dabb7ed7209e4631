import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { commandIn, runInProcess } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-lab-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('lightcone lab prints its address, serves the page, and ends on Ctrl-C', { timeout: 120_000 }, async () => {
  const { child, out, ended } = commandIn(folder).started('lab --port 0 --no-open');
  try {
    await vi.waitUntil(() => out().includes('Ctrl-C') || child.exitCode !== null, { timeout: 100_000 });
    const url = /^The lab is at (http:\/\/127\.0\.0\.1:\d+\/) /.exec(out())?.[1] as string;
    expect(await (await fetch(url)).text()).toContain('<title>Lightcone lab</title>');
  } finally {
    child.kill('SIGINT');
  }
  const { code, err } = await ended;
  expect([code, err.includes('    at ')]).toEqual([0, false]);
});

it('lightcone lab --out overwrites nothing', { timeout: 120_000 }, async () => {
  writeFileSync(join(folder, 'index.html'), 'mine');
  const { code, err } = await runInProcess(`lab --out ${folder}`);
  expect([code, err]).toEqual([2, expect.stringContaining('is not empty')]);
  expect([readdirSync(folder), readFileSync(join(folder, 'index.html'), 'utf8')]).toEqual([['index.html'], 'mine']);
});
