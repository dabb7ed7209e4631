/** What a write is about, judged by names, because Redis has no schema. A wrong guess here only holds back more. */
import { type Command, membersOf } from './commands.ts';
import { findIds, findIdsInKey, findNumbersInName, findWords, isCode, isNumber } from './identifiers.ts';

const MIGRATION_MARKER = /migrat|backfill|^schema$|schema.?(v|rev|\d)|^([a-z]+[:._-])?version$|(db|data|format).?version/i;

/**
 * The names of the entity that a key belongs to: its first id, and a second segment that precedes the id. That gives 7 for
 * `account:7:v2`, and `ann` for `account:ann:v2`. A hash tag, as in `{ann}:state`, names the entity by itself.
 */
export function findEntities(key: string): readonly string[] {
  const segments = key.split(key.includes(':') ? /:+/ : /[/|.#_-]+/);
  const [first = '', second = first] = segments.filter((segment) => !/^v\d+$/i.test(segment));
  const unversioned = key.replace(/[^a-z0-9]v\d+$/i, '');
  const ids = [...findIdsInKey(unversioned), ...findNumbersInName(unversioned)].slice(0, 1);
  const isNamed = segments.length > 1 && ids.every(isNumber) && findIds(`${first}:${second}`).length === 0;
  const tag = /\{(.+?)\}/.exec(key)?.[1];
  if (tag !== undefined && ids.length === 0) return findWords(tag).slice(-1);
  return isNamed ? [...ids, ...findWords(second).slice(0, 1)] : ids;
}

/** A prefix may push a name back, as in `bank:account:ann`. A key without an entity may have it in a member, as in `SADD blocked ann`. */
export function findEntitiesOfWrite([key = '', ...members]: readonly string[]): readonly string[] {
  const segments = key.split(':').filter((segment) => !/^v\d+$/i.test(segment));
  const further = findIdsInKey(segments.join(':')).length > 0 ? [] : segments.slice(2).concat(segments.length > 1 ? [] : members);
  return [...[key, ...members].flatMap(findEntities), ...further.flatMap((name) => findWords(name).slice(0, 1))];
}

/** The name of a key. The fields and members of a key without an id are names too, as in `HSET accounts 7 closed`. */
export function listNames(command: Command, key: Buffer): readonly string[] {
  const name = key.toString('latin1');
  const members = findIdsInKey(name).length === 0 ? membersOf(command) : [];
  return [name, ...members.map((member) => member.toString('latin1')).filter(isCode)];
}

/** Returns null unless the write seems to record a migration. The backlog does not show which other writes belong to a migration. */
export function describeMigration([key = '', ...members]: readonly string[]): string | null {
  const marker = [key, ...members.map((member) => `${key}:${member}`)].find((name) => MIGRATION_MARKER.test(name));
  return marker === undefined ? null : `a migration (judging by the name ${JSON.stringify(marker.slice(0, 100))})`;
}
