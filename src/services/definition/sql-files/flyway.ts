/** Which files Flyway runs on an empty database, and in which order. */
import { basename } from 'node:path';

const VERSIONED = /^([VB])(\d[\d._]*?)__/;
const CALLBACK = /^((?:before|after)[A-Z][A-Za-z]*|createSchema)(__|\.)/;
const CALLBACKS_AT_START = ['beforeValidate', 'afterValidate', 'beforeMigrate'];
const CALLBACKS_AT_END = ['afterMigrateApplied', 'afterMigrate'];

const { compare } = new Intl.Collator('en', { numeric: true });

const kindOf = (name: string): string | undefined => VERSIONED.exec(basename(name))?.[1];
/** Flyway reads `1_2` as `1.2`. */
const versionOf = (name: string): string => VERSIONED.exec(basename(name))?.[2]?.replaceAll('_', '.') ?? '';
const eventOf = (name: string): string | undefined => CALLBACK.exec(basename(name))?.[1];
export const isRepeatable = (name: string): boolean => basename(name).startsWith('R__');

export const isCallback = (name: string): boolean => eventOf(name) !== undefined;

/** Null unless these are the files of one Flyway project. The callbacks of other commands than `migrate` are left out. */
export function flywayOrderOf(names: readonly string[]): readonly string[] | null {
  const versioned = names.filter((name) => !isRepeatable(name) && eventOf(name) === undefined);
  if (versioned.length === 0 || versioned.some((name) => kindOf(name) === undefined)) return null;
  if (new Set(versioned.map((name) => kindOf(name) + versionOf(name))).size < versioned.length) return null;
  // The version decides, in whatever folder a file is.
  const sorted = versioned.toSorted((a, b) => compare(versionOf(a), versionOf(b)));
  // The latest baseline replaces the migrations up to its version.
  const baseline = sorted.findLast((name) => kindOf(name) === 'B');
  const migrations =
    baseline === undefined ? sorted : [baseline, ...sorted.filter((name) => compare(versionOf(name), versionOf(baseline)) > 0)];
  const callbacks = (event: string): readonly string[] => names.filter((name) => eventOf(name) === event);
  const withCallbacks = (name: string): readonly string[] => [...callbacks('beforeEachMigrate'), name, ...callbacks('afterEachMigrate')];
  return [
    ...CALLBACKS_AT_START.flatMap(callbacks),
    ...migrations.flatMap(withCallbacks),
    ...['afterVersioned', 'beforeRepeatables'].flatMap(callbacks),
    ...names.filter(isRepeatable).flatMap(withCallbacks),
    ...CALLBACKS_AT_END.flatMap(callbacks),
  ];
}
