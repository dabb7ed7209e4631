/**
 * Builds the lab (`web/lab`) as a static site in `dist/lab`. Each protocol is a script of its own, which the page loads on demand.
 * All addresses are relative, so the site works in any folder of any server.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'vite';
import { root } from './modules.ts';

/** What the site contains of others' work, with the file of its licence. */
const bundled = {
  preact: 'node_modules/preact/LICENSE',
  '@noble/hashes': 'node_modules/@noble/hashes/LICENSE',
  Inter: 'web/shared/fonts/inter-licence.txt',
  Newsreader: 'web/shared/fonts/newsreader-licence.txt',
};

const target = join(root, 'dist', 'lab');
// Whole or not at all: others may build at the same time.
const temporary = join(root, 'dist', '.info', `lab.${process.pid}`);

await build({
  configFile: false,
  root: join(root, 'web', 'lab'),
  base: './',
  logLevel: 'warn',
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  build: { outDir: temporary, emptyOutDir: true, target: 'es2023', modulePreload: { polyfill: false }, assetsInlineLimit: 0 },
});
const licences = Object.entries(bundled).map(([name, file]) => `${name}\n\n${readFileSync(join(root, file), 'utf8').trim()}\n`);
writeFileSync(join(temporary, 'licences.txt'), licences.join('\n\n'));
rmSync(target, { recursive: true, force: true });
try {
  renameSync(temporary, target);
} catch (error) {
  if ((error as NodeJS.ErrnoException).code !== 'ENOTEMPTY') throw error;
  rmSync(temporary, { recursive: true });
}
console.log('dist/lab: built');
