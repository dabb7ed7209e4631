/** Finds the binaries of a system, or the packages that contain them. */
import { accessSync, constants, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { attempt } from '../../base/node/attempt.ts';
import type { Requirement, System } from './system.ts';

/** Tests whether a file can be executed, or a library can be read. */
function usable(path: string): boolean {
  try {
    accessSync(path, /\.jar$|\.so(\.\d+)?$/.test(path) ? constants.R_OK : constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * `PATH`, then Debian's directories for servers, then the requirement's own. In the latter, `*` matches one directory
 * name; the newest match is last.
 */
function folders(requirement: Requirement, path: string): string[] {
  const own = (requirement.paths ?? []).flatMap((folder) => {
    const [before, after] = folder.split('*') as [string, string | undefined];
    if (after === undefined) return [folder];
    const names = attempt(() => readdirSync(before)) ?? [];
    return names.sort((a, b) => Number(b) - Number(a)).map((name) => `${before}${name}${after}`);
  });
  return [...own, ...path.split(delimiter).filter((folder) => folder !== ''), '/usr/sbin', '/usr/local/sbin'];
}

/** The full path of a required file, or null if it is not installed. */
export function findBinary(requirement: Requirement, path: string = process.env.PATH ?? ''): string | null {
  const found = folders(requirement, path)
    .map((folder) => join(folder, requirement.binary))
    .find(usable);
  return found ?? null;
}

export interface Diagnosis {
  readonly system: string;
  readonly found: readonly { readonly binary: string; readonly path: string }[];
  readonly missing: readonly Requirement[];
  /** The command that installs all missing packages on Debian, or null if none is missing. */
  readonly install: string | null;
}

/** The installed and the missing binaries of each system. */
export function doctor(systems: readonly System[]): Diagnosis[] {
  return systems.map(({ name, requires }) => {
    const looked = requires.map((requirement) => ({ requirement, path: findBinary(requirement) }));
    const missing = looked.filter(({ path }) => path === null).map(({ requirement }) => requirement);
    const packages = [...new Set(missing.map((requirement) => requirement.package))];
    return {
      system: name,
      found: looked.flatMap(({ requirement, path }) => (path === null ? [] : [{ binary: requirement.binary, path }])),
      missing,
      install: packages.length === 0 ? null : `apt-get install -y --no-install-recommends ${packages.join(' ')}`,
    };
  });
}

/** Returns the function `StartContext.binary` for a system. It throws LC_ENVIRONMENT with the name of the missing package. */
export function binariesOf(system: System): (name: string) => string {
  return (name) => {
    const requirement = system.requires.find(({ binary }) => binary === name);
    const path = requirement === undefined ? null : findBinary(requirement);
    if (path !== null) return path;
    const install = requirement === undefined ? '' : `: install Debian's package ${requirement.package}`;
    throw new LightconeError('LC_ENVIRONMENT', `${system.name} needs ${name}, which is not here${install}`, { binary: name });
  };
}
