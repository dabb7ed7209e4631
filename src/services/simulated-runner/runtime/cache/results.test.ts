/** The log of reads stays on in its thread, so each case has a child process. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const SCRIPT = `
  import { CachedResult, readLog, startReadLog } from ${JSON.stringify(new URL('./results.ts', import.meta.url).href)};
  import { guardAddon } from ${JSON.stringify(new URL('../modules/callbacks.ts', import.meta.url).href)};
  const [, file, name] = process.argv;
  startReadLog();
  readLog().beginRuns();
  readLog().note(file, 'content');
  guardAddon({ [name]() {} }, file)[name]();
  const cached = new CachedResult('start', () => 1);
  cached.storeOfRuns('kept');
  process.stdout.write(cached.load()?.value ?? 'not kept');`;

it.each([
  ['@img/sharp-linux-x64', 'format', 'kept'],
  ['@img/sharp-linux-x64', 'metadata', 'not kept'],
  ['other', 'format', 'not kept'],
])('after the addon %s has run `%s`, the measured start is %s', (addon, name, expected) => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-results-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'node_modules', addon, 'addon.node');
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, '');
  const env = { XDG_CACHE_HOME: join(folder, 'cache') };
  expect(execFileSync(process.execPath, ['--input-type=module', '-e', SCRIPT, file, name], { env, encoding: 'utf8' })).toBe(expected);
});
