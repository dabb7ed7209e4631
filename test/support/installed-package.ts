/** For tests: the package as npm publishes it, installed into an empty project without a network. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { root } from '../../tools/modules.ts';
import { byLevel } from './level.ts';

/** Without what `npm test` itself put into the environment (its npm_config_local_prefix would lead back here). */
export const environment = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(npm_|INIT_CWD|VITEST|LIGHTCONE_|NODE_ENV)/.test(name)),
);

export const systemNode =
  (environment.PATH ?? '')
    .split(':')
    .filter((path) => !path.includes('node_modules'))
    .map((path) => join(path, 'node'))
    .find((file) => existsSync(file)) ?? process.execPath;

export interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

export function command(program: string, args: readonly string[], cwd: string, more: object = {}): Ended {
  const path = `${dirname(process.execPath)}:${environment.PATH ?? ''}`;
  const env = { ...environment, PATH: path, ...more };
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, encoding: 'utf8', env, stdio: ['ignore', 'pipe', 'pipe'] });
  return { code: status, out: stdout, err: stderr };
}

/** Builds and packs the package into `folder`, with its dependencies bundled from node_modules. Returns the path of the tarball. */
export function packInto(folder: string): string {
  const { code, err } = command('npm', ['pack', '--loglevel=error', '--pack-destination', folder], root);
  expect([code, err]).toEqual([0, '']);
  return join(folder, readdirSync(folder).find((name) => name.endsWith('.tgz')) ?? 'no tarball');
}

function installWithNpm(tarball: string, home: string): void {
  const { code, err } = command('npm', ['install', '--offline', '--no-audit', '--no-fund', '--loglevel=error', tarball], home);
  expect([code, err]).toEqual([0, '']);
}

/** Gives the same files as npm, because the dependencies are bundled, in a small part of its time. */
function unpack(tarball: string, home: string): void {
  const modules = join(home, 'node_modules');
  for (const name of ['lightcone', '.bin']) mkdirSync(join(modules, name), { recursive: true });
  const { code, err } = command('tar', ['-xzf', tarball, '--strip-components=1'], join(modules, 'lightcone'));
  expect([code, err]).toEqual([0, '']);
  const { bin } = JSON.parse(readFileSync(join(modules, 'lightcone', 'package.json'), 'utf8'));
  symlinkSync(join('..', 'lightcone', bin.lightcone), join(modules, '.bin', 'lightcone'));
}

/** Installed before the first test of the file, and removed after the last. */
export function installedPackage(): { readonly folder: string; readonly home: string; readonly installed: string } {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-pack-'));
  const home = join(folder, 'home');
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  beforeAll(() => {
    const tarball = packInto(folder);
    mkdirSync(home);
    // As `npm init` of npm 11 writes it.
    writeFileSync(join(home, 'package.json'), '{ "private": true, "type": "commonjs" }');
    byLevel({ test: unpack, all: installWithNpm })(tarball, home);
  });
  return { folder, home, installed: join(home, 'node_modules', 'lightcone') };
}
