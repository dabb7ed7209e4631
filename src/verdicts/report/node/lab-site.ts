/** The files of the lab, which are built into `dist/lab`. */
import { readFileSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { ensureBuilt, pathsIn, root } from './checkout-build.ts';

/** The content of each file, by its path in the site, such as `index.html`. */
export type Site = ReadonlyMap<string, Uint8Array>;

/**
 * `lab` is the playground with the built-in protocols, and `lab-file` the page for a user's file.
 * @throws LC_ENVIRONMENT if the site is missing and cannot be built
 */
export function labSite(name: 'lab' | 'lab-file' = 'lab'): Site {
  const folder = join(root, 'dist', name);
  // The site contains the simulator and the protocols, so a change of `src` outdates it too.
  ensureBuilt('the lab', join(folder, 'index.html'), ['web', 'src'], ['build-lab.ts', name]);
  const files = pathsIn(folder).filter((path) => statSync(join(folder, path)).isFile());
  return new Map(files.map((path) => [path.split(sep).join('/'), readFileSync(join(folder, path))]));
}
