/** Unpacks a product into the cache. The install scripts of Debian's and npm's packages do not run, so no daemon starts. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from '../command/run-tool.ts';
import { fillOnce, folderOf } from './cache.ts';
import type { Packages, Product } from './product.ts';

type Installer = (names: readonly string[], folder: string) => void;

const INSTALLERS: Record<Packages['registry'], Installer> = {
  debian(names, folder) {
    runTool('apt-get', ['download', ...names], folder);
    for (const archive of readdirSync(folder)) {
      runTool('dpkg', ['--extract', archive, '.'], folder);
      rmSync(join(folder, archive));
    }
  },
  npm(names, folder) {
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true }));
    runTool('npm', ['install', '--save-exact', '--ignore-scripts', '--legacy-peer-deps', '--no-audit', '--no-fund', ...names], folder);
  },
  'conda-forge'(names, folder) {
    runTool('micromamba', ['create', '--yes', '--prefix', join(folder, 'env'), '--channel', 'conda-forge', ...names], folder);
  },
  maven(names, folder) {
    const options = ['--batch-mode', '--quiet', '-DoutputDirectory=.', '-Dmdep.stripVersion=true'];
    for (const name of names) runTool('mvn', ['dependency:copy', `-Dartifact=${name}`, ...options], folder);
  },
  go(names, folder) {
    runTool('go', ['mod', 'init', 'installed'], folder);
    runTool('go', ['get', '-tool', ...names], folder);
    runTool('go', ['build', '-o', 'bin/', 'tool'], folder);
  },
};

export function install(product: Product): void {
  const { registry, names } = product.packages;
  const folder = folderOf(product, 'installed');
  fillOnce(folder, names.join(' '), () => {
    console.log(`  ${product.name}: installing once, in ${folder}`);
    INSTALLERS[registry](names, folder);
  });
}
