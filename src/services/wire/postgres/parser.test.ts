import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

const SCRIPT = `
  import { cachedDataVersionTag } from 'node:v8';
  import { parsePostgres } from ${JSON.stringify(new URL('./parser.ts', import.meta.url).href)};
  const tag = cachedDataVersionTag();
  console.log('parsing');
  const trees = Array.from({ length: 200 }, () => parsePostgres('SELECT a FROM t WHERE b = $1'));
  console.log('parsed:', !trees.includes(null), 'same flags:', cachedDataVersionTag() === tag);`;

it('V8 does not optimise the parser, and still accepts cached code afterwards', () => {
  const flags = ['--wasm-sync-tier-up', '--trace-wasm-compilation-times', '--input-type=module'];
  const { stdout, stderr } = spawnSync(process.execPath, [...flags, '-e', SCRIPT], { encoding: 'utf8', maxBuffer: 1e8 });
  const [, trace = ''] = stdout.split('parsing\n');
  expect([stderr, new Set(trace.match(/Liftoff|TurboFan/g))]).toEqual(['', new Set(['Liftoff'])]);
  expect(/parsed:.*/.exec(trace)?.[0]).toBe('parsed: true same flags: true');
});
