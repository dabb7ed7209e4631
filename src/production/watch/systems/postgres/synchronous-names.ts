/** Finds the standbys that `synchronous_standby_names` lists and that are not connected. */
import { standbysNeeded } from './commit.ts';
import { isStandbySender } from './links.ts';
import { isUnread, type Status } from './status.ts';

/** Returns the names in lower case, because PostgreSQL compares them without regard to case, even if they are quoted. */
export function parseStandbyNames(setting: string): readonly string[] {
  const list = setting.replace(/^\s*(?:(?:any|first)\s+)?\d+\s*\(/i, '');
  return [...list.matchAll(/"((?:[^"]|"")*)"|[^\s,()"]+/g)].map(([plain, quoted]) =>
    (quoted?.replaceAll('""', '"') ?? plain).toLowerCase(),
  );
}

/**
 * Servers often share one list, which then includes the primary itself. If the primary's name is unknown, one absent name is taken
 * for it, provided that a spare standby is connected and every standby is listed.
 */
export function findMissingStandbys(status: Status): readonly string[] {
  const { synchronousNames, senders, ownNames = [] } = status;
  const names = [...new Set(parseStandbyNames(synchronousNames))];
  if (names.includes('*') || isUnread(status, 'senders')) return [];
  const absent = names.filter((name) => senders.every((sender) => sender.name.toLowerCase() !== name));
  const missing = absent.filter((name) => ownNames.every((own) => own?.toLowerCase() !== name));
  const hasSpare = names.length - absent.length > standbysNeeded(synchronousNames);
  const areAllListed = senders.filter(isStandbySender).every(({ name }) => names.includes(name.toLowerCase()));
  const [, applicationName] = ownNames;
  return applicationName == null && absent.length === 1 && hasSpare && areAllListed ? [] : missing;
}
