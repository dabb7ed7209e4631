/**
 * Finds a package that users install themselves. Its peer range is `*`, so that a project's own version never blocks the installation
 * of Lightcone, and the version is checked here. A project that needs another version installs ours under an alias.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { attempt } from '../../base/node/attempt.ts';

interface WantedPackage {
  readonly name: string;
  accepts(major: number, minor: number): boolean;
}

export interface OptionalPackage extends WantedPackage {
  readonly alias: string;
}

export interface InstalledPackage {
  readonly folder: string;
  readonly version: string;
  readonly isUsable: boolean;
}

function locate({ name, accepts }: WantedPackage, specifier: string, from: string): InstalledPackage | null {
  const entry = attempt(() => createRequire(from).resolve(specifier));
  if (entry === undefined) return null;
  // Not every package exports its package.json.
  for (let folder = dirname(entry); folder !== dirname(folder); folder = dirname(folder)) {
    const file = join(folder, 'package.json');
    const manifest = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as { name?: string; version: string }) : null;
    if (manifest?.name !== name) continue;
    const [major = 0, minor = 0] = manifest.version.split('.').map(Number);
    return { folder, version: manifest.version, isUsable: accepts(major, minor) };
  }
  return null;
}

/**
 * Returns a usable copy, or else any copy, or null. It looks beside Lightcone and then in `project`, because pnpm and workspaces
 * may hide a project's packages from Lightcone.
 */
export function findOptionalPackage(wanted: OptionalPackage, project: string = process.cwd()): InstalledPackage | null {
  const places = [import.meta.url, join(project, 'package.json')];
  const copies = [wanted.name, wanted.alias].flatMap((specifier) => places.flatMap((from) => locate(wanted, specifier, from) ?? []));
  return copies.find(({ isUsable }) => isUsable) ?? copies[0] ?? null;
}

/** Returns the copy that the project in the working directory would load, or null. */
export function findProjectPackage(wanted: WantedPackage): InstalledPackage | null {
  return locate(wanted, wanted.name, join(process.cwd(), 'package.json'));
}
