import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { checkNodeVersion } from './node-version.ts';
import { runSelfTest } from './self-test.ts';

describe('the check of the Node.js version', () => {
  const fails = (): string => 'separate disks: expected false, got true';

  it.each(['v20.20.2', 'v21.7.0', 'v22.18.0'])('refuses %s and names the oldest version', (version) => {
    expect(() => checkNodeVersion(version, () => null)).toThrow(`needs Node.js 22.19 or newer, and this is ${version}: \`npm install`);
  });

  it('refuses an early release of a later major version', () => {
    expect(() => checkNodeVersion('v24.4.1', () => null)).toThrow('needs Node.js 24.5 or newer');
  });

  it.each(['v22.19.0', 'v24.5.0', 'v26.1.0'])('accepts %s without a self-test', (version) => {
    expect(() => checkNodeVersion(version, fails)).not.toThrow();
  });

  it.each(['v25.0.0', 'v28.0.0-nightly1'])('refuses %s only if the self-test fails, and names the item', (version) => {
    expect(() => checkNodeVersion(version, () => null)).not.toThrow();
    expect(() => checkNodeVersion(version, fails)).toThrow(`Node.js ${version} failed Lightcone's self-test (separate disks: expected`);
  });
});

describe('the self-test', () => {
  /** A script that counts its runs, with an empty cache. */
  function countingScript(body: string): { readonly script: string; runs(): number } {
    const folder = mkdtempSync(join(tmpdir(), 'lightcone-node-version-'));
    const { XDG_CACHE_HOME: before } = process.env;
    process.env.XDG_CACHE_HOME = folder;
    onTestFinished(() => {
      if (before === undefined) delete process.env.XDG_CACHE_HOME;
      else process.env.XDG_CACHE_HOME = before;
      rmSync(folder, { recursive: true });
    });
    const script = join(folder, 'script.cjs');
    writeFileSync(script, `require('node:fs').appendFileSync(__filename + '.runs', 'x'); ${body}`);
    return { script, runs: () => readFileSync(`${script}.runs`).length };
  }

  it('runs once if it passes', () => {
    const { script, runs } = countingScript('');
    expect([runSelfTest(script), runSelfTest(script), runs()]).toEqual([null, null, 1]);
  });

  it('names the item in which the process crashed, and runs again the next time', () => {
    const { script, runs } = countingScript("console.log('timers\\ndisks'); throw new TypeError('no binding');");
    const failure = 'disks: TypeError: no binding';
    expect([runSelfTest(script), runSelfTest(script), runs()]).toEqual([failure, failure, 2]);
  });
});
