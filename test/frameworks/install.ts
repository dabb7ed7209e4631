/** The packages that the services of this folder are written with: installed by the first test that runs them, as locked. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LightconeError } from '../../src/base/core/index.ts';

interface Versions {
  readonly packages: { readonly [path: string]: { readonly version?: string } };
}

export const folder = new URL('./', import.meta.url);

/** Text of the packages in a lock file, without the one that it stands in. */
function locked(file: URL): string | null {
  try {
    const { packages } = JSON.parse(readFileSync(file, 'utf8')) as Versions;
    return Object.entries(packages)
      .flatMap(([path, { version }]) => (path === '' ? [] : `${path} ${version}`))
      .join();
  } catch {
    return null;
  }
}

export const installFrameworks = (): void => installLocked(folder);

export function installLocked(project: URL): void {
  if (locked(new URL('node_modules/.package-lock.json', project)) === locked(new URL('package-lock.json', project))) return;
  const env = { ...process.env, PATH: `${dirname(process.execPath)}:${process.env.PATH ?? ''}` };
  const options = { cwd: fileURLToPath(project), env, encoding: 'utf8', shell: process.platform === 'win32' } as const;
  const { status, stderr, error } = spawnSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], options);
  if (status !== 0) throw new LightconeError('LC_ENVIRONMENT', `npm ci in ${options.cwd} did not work: ${error?.message ?? stderr}`);
}
