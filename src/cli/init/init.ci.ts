/** It changes the working directory, and so it needs its own process. */
import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { enterProject } from '../../project/testing.ts';
import { Arguments } from '../shell/arguments.ts';
import { initVerb } from './init.ts';

/** What `init program` prints, and the definition that it writes. */
async function init(options: { readonly [name: string]: string } = {}): Promise<readonly [string, string]> {
  const lines: string[] = [];
  const io = { out: (line: string) => lines.push(line), progress: () => undefined, breathe: () => undefined };
  await initVerb.run(new Arguments(['program'], new Map(Object.entries(options).map(([name, value]) => [name, [value]]))), io as never);
  return [lines.join('\n'), readFileSync('lightcone/program.mjs', 'utf8')];
}

it.each([[{ 'better-sqlite3': '12' }], [{}]])(
  'init writes the start command as source text, with the dependencies %j',
  async (dependencies) => {
    const start = `tsc && NAME="it's" node --import ./instrument.js server.js "a'b"`;
    enterProject({ scripts: { start }, dependencies }, ['server.js', 'instrument.js']);
    const [printed, definition] = await init();
    expect(printed).toContain('Left out of the start command: `tsc`.');
    expect(definition).toMatch(
      /cwd: new URL\('\.\.\/', import\.meta\.url\),\s+execArgv: \['--import', '\.\/instrument\.js'\],\s+args: \['a\\'b'\],/,
    );
    expect(definition).toContain("{ NAME: 'it\\'s'");
  },
);

it('init names the standalone server of Next.js, and says how to build it', async () => {
  enterProject({ scripts: { start: 'next start' }, dependencies: { next: '16' } }, []);
  const [printed, definition] = await init();
  expect(definition).toContain("entry: new URL('../.next/standalone/server.js', import.meta.url)");
  expect(printed).toContain("Set `output: 'standalone'` in its configuration, and run `next build`.");
});

it.each([
  [{ scripts: { start: 'strapi start' } }, 'the start script runs `strapi start`, which names no file that exists: name the file'],
  [{ dependencies: { pg: '8' } }, 'package.json has no start script: name the file'],
])('init asks for the entry of %j, and writes no example', async (manifest, text) => {
  enterProject(manifest, []);
  await expect(init()).rejects.toThrow(text);
  expect(existsSync('lightcone')).toBe(false);
});

it('init keeps an edited file, and says how to start again', async () => {
  enterProject({}, [['lightcone/cart.ts', '// My work.']]);
  await expect(initVerb.run(new Arguments(['exercise', 'cart'], new Map()), {} as never)).rejects.toMatchObject({
    code: 'LC_FILE_EXISTS',
    message: expect.stringContaining('move it away and run this command again'),
  });
  expect(readFileSync('lightcone/cart.ts', 'utf8')).toBe('// My work.');
});
