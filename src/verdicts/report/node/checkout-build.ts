/** A published package contains the built pages. A checkout builds them on first use, and again when their sources are newer. */

import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LightconeError } from '../../../base/core/index.ts';

export const root = fileURLToPath(new URL('../../../../', import.meta.url));
const inCheckout = fileURLToPath(import.meta.url).startsWith(join(root, 'src') + sep);

export const pathsIn = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: 'utf8' });

function isStale(page: string, sources: readonly string[]): boolean {
  if (!inCheckout || !sources.every(existsSync)) return false;
  const builtMs = statSync(page, { throwIfNoEntry: false })?.mtimeMs ?? Number.NEGATIVE_INFINITY;
  return sources.some((folder) => pathsIn(folder).some((path) => statSync(join(folder, path)).mtimeMs > builtMs));
}

/** Runs the script of `tools` if a file in one of `folders` is newer than the page. Throws LC_ENVIRONMENT if `what` cannot be built. */
export function ensureBuilt(
  what: string,
  page: string,
  folders: readonly string[],
  [script, ...args]: readonly [string, ...string[]],
): void {
  let reason = '';
  const sources = folders.map((folder) => join(root, folder));
  if (isStale(page, sources)) {
    const built = spawnSync(process.execPath, [join(root, 'tools', 'run.js'), join('tools', script), ...args], {
      cwd: root,
      encoding: 'utf8',
    });
    if (built.status !== 0)
      reason = ` (${(built.stderr ?? '').trim().split('\n').at(-1) || built.error?.message || 'the build ended early'})`;
  }
  if (reason !== '' || !existsSync(page))
    throw new LightconeError('LC_ENVIRONMENT', `${what} is not built${reason}: run \`npm ci && npm run build:web\``, { path: page });
}
