/** What the other losing sides wrote. Such a side may have deleted a key that two losers shared, or handled the same request. */
import { dirname, join } from 'node:path';
import type { Filter } from '../filter.ts';
import { EVIDENCE_FILE, readEvidence } from '../saved-files.ts';
import { findEntitiesOfWrite, quoteKey, WinnerEntities } from './entities.ts';
import type { Evidence } from './evidence.ts';
import type { SavedGroup } from './group-file.ts';
import { idOf } from './groups.ts';
import { BOTH_LOSERS } from './reasons.ts';

/** Returns a function that says why a group is held back for the sake of the saves with these group files, or gives null. */
export function readOtherLosers(groupFiles: readonly string[], filter: Filter): (group: SavedGroup) => string | null {
  const keys = groupFiles.flatMap((path) => readEvidence<Evidence>(join(dirname(path), EVIDENCE_FILE)).keys);
  const [written, entities] = [new Set(keys.map(idOf)), new WinnerEntities(filter)];
  for (const name of keys.map(({ key }) => key.toString('latin1')))
    for (const entity of findEntitiesOfWrite([name])) entities.add([name, entity, false]);
  return (group) => {
    const name = group.keys.find((key) => written.has(idOf(key)))?.key.toString('latin1') ?? entities.findKey(group.references);
    return name === undefined ? null : `${BOTH_LOSERS}: ${quoteKey(name)}`;
  };
}
