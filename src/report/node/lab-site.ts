/**
 * The files of the lab. The published package contains them in `dist/lab`. A checkout builds them on first use, and again when
 * their sources are newer.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LightconeError } from '../../core/index.ts';

/** The content of each file, by its path in the site, such as `index.html`. */
export type Site = ReadonlyMap<string, Uint8Array>;

const root = fileURLToPath(new URL('../../../', import.meta.url));
const inCheckout = fileURLToPath(import.meta.url).startsWith(join(root, 'src') + sep);

const pathsIn = (parent: string): string[] => readdirSync(parent, { recursive: true, encoding: 'utf8' });

/** The site contains the simulator and the protocols, so a change of `src` outdates it too. */
function isStale(page: string): boolean {
  if (!inCheckout) return false;
  if (!existsSync(page)) return true;
  const builtMs = statSync(page).mtimeMs;
  return [join(root, 'web'), join(root, 'src')].some((sources) =>
    pathsIn(sources).some((path) => statSync(join(sources, path)).mtimeMs > builtMs),
  );
}

/**
 * `lab` is the playground with the built-in protocols, and `lab-file` the page for a user's file.
 * @throws LC_ENVIRONMENT if the site is missing and cannot be built
 */
export function labSite(name: 'lab' | 'lab-file' = 'lab'): Site {
  const folder = join(root, 'dist', name);
  const page = join(folder, 'index.html');
  let reason = '';
  if (isStale(page)) {
    const built = spawnSync(process.execPath, [join(root, 'tools', 'run.js'), join('tools', 'build-lab.ts'), name], {
      cwd: root,
      encoding: 'utf8',
    });
    if (built.status !== 0)
      reason = ` (${(built.stderr ?? '').trim().split('\n').at(-1) || built.error?.message || 'the build ended early'})`;
  }
  if (reason !== '' || !existsSync(page))
    throw new LightconeError('LC_ENVIRONMENT', `the lab is not built${reason}: run \`npm ci && npm run build:web\``, { path: folder });
  const files = pathsIn(folder).filter((path) => statSync(join(folder, path)).isFile());
  return new Map(files.map((path) => [path.split(sep).join('/'), readFileSync(join(folder, path))]));
}
