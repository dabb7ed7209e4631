/**
 * Builds the lab (`web/lab`) as a static site in `dist/lab`. Each protocol is a script of its own, which the page loads on demand.
 * All addresses are relative, so the site works in any folder of any server. `dist/lab-file` is the page of `lightcone lab FILE`.
 * An argument names the one site to build.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin, type Rolldown } from 'vite';
import { browserApi, browserEntries } from './browser-api.ts';
import { root } from './modules.ts';

/** What the site contains of others' work, with the file of its licence. */
const bundled = {
  preact: 'node_modules/preact/LICENSE',
  '@noble/hashes': 'node_modules/@noble/hashes/LICENSE',
  Inter: 'web/shared/fonts/inter-licence.txt',
  Newsreader: 'web/shared/fonts/newsreader-licence.txt',
};

async function buildSite(name: string, plugins: Plugin[] = [], rolldownOptions: Rolldown.RolldownOptions = {}): Promise<void> {
  const target = join(root, 'dist', name);
  // Whole or not at all: others may build at the same time.
  const temporary = join(root, 'dist', '.info', `${name}.${process.pid}`);

  await build({
    configFile: false,
    root: join(root, 'web', name),
    base: './',
    logLevel: 'warn',
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    plugins,
    build: {
      // On a busy machine the bundler would warn of its own slowness.
      rolldownOptions: { ...rolldownOptions, checks: { bundlerTimings: false } },
      outDir: temporary,
      emptyOutDir: true,
      target: 'es2023',
      modulePreload: { polyfill: false },
      assetsInlineLimit: 0,
    },
  });
  const licences = Object.entries(bundled).map(([work, file]) => `${work}\n\n${readFileSync(join(root, file), 'utf8').trim()}\n`);
  writeFileSync(join(temporary, 'licences.txt'), licences.join('\n\n'));
  rmSync(target, { recursive: true, force: true });
  try {
    renameSync(temporary, target);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOTEMPTY') throw error;
    rmSync(temporary, { recursive: true });
  }
  console.log(`dist/${name}: built`);
}

const [, , only] = process.argv;
if (only !== 'lab-file') await buildSite('lab');
if (only !== 'lab')
  await buildSite('lab-file', [browserApi], {
    input: { page: join(root, 'web', 'lab-file', 'index.html'), ...browserEntries() },
    preserveEntrySignatures: 'exports-only',
    output: { entryFileNames: ({ name }) => (name.startsWith('api/') ? '[name].js' : 'assets/[name]-[hash].js') },
  });
