/** The clients with which `setup` and `sql` reach a database. They come with Lightcone. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { findProjectPackage } from '../../../clusters/adapters/index.ts';
import { outside } from '../runtime/process/life.ts';

const MYSQL2 = { name: 'mysql2', accepts: (major: number, minor: number) => major === 3 && minor >= 11 };

/**
 * A project's own mysql2 is preferred if it is new enough. Its version is part of each handshake, and so of the runs that earlier
 * releases saved, which had no other.
 */
export function libraryPath(specifier: string): string {
  return outside(() => {
    const own = specifier.startsWith(`${MYSQL2.name}/`) ? findProjectPackage(MYSQL2) : null;
    return createRequire(own?.isUsable === true ? join(own.folder, 'package.json') : import.meta.url).resolve(specifier);
  });
}
