import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { answersOf, createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

it('the addon of microtime reads the simulated clock', async () => {
  const addon = new URL('node_modules/microtime/prebuilds/node.napi.node', folder);
  mkdirSync(new URL('.', addon), { recursive: true });
  writeFileSync(addon, '');
  const start = `const microtime = (await import('node:module')).createRequire(import.meta.url)('${addon.pathname}');`;
  const body = `const [seconds, us] = microtime.nowStruct();
    return [microtime.now() / 1000, microtime.nowDouble() * 1000, seconds * 1000 + us / 1000].map((ms) => Math.abs(ms - Date.now()) <= 1);`;
  expect(await answersOf(start, body)).toEqual([[true, true, true]]);
});
