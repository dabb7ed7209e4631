/** A previous release that is given as a folder. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { namesIn } from '../../../../base/node/optional-files.ts';
import { ancestorsOf, previousPathOf } from './paths.ts';
import { homeOf, type Service } from './services.ts';

/** The share of the names in either folder that both have. */
function similarity(one: string, other: string): number {
  const names = [...namesIn(one), ...namesIn(other)];
  const different = new Set(names).size;
  return different === 0 ? 0 : (names.length - different) / different;
}

/**
 * The folder above the entry that corresponds to `previous`: one from which the same path leads to an entry there. An entry that is
 * yet to be built or has moved leaves the folders with a `package.json`. Undefined if there is none.
 */
export function currentFolderOf(previous: string, service: Service): string | undefined {
  const ancestors = ancestorsOf(homeOf(service));
  const hasEntry = (current: string): boolean => {
    const entry = previousPathOf({ previous, current }, service.entry);
    return (entry !== service.entry || current === previous) && existsSync(entry);
  };
  const isPackage = (current: string): boolean => [previous, current].every((folder) => existsSync(join(folder, 'package.json')));
  const withEntry = ancestors.filter(hasEntry);
  const others = service.previousEntry === undefined ? ancestors.filter(isPackage) : ancestors;
  // `index.js` of a package may only look like `dist/index.js`, so packages compete even if a folder has the entry.
  const candidates = [...withEntry, ...others];
  return candidates.toSorted((a, b) => similarity(previous, b) - similarity(previous, a))[0];
}
