/** Formats the list of places for reports. */
import { groupBy } from '../../base/core/index.ts';
import { plural } from '../../verdicts/report/index.ts';
import type { Place } from '../race-search/index.ts';

const STATES = { race: 'in the findings', tried: 'tried without a race', 'not-reached': 'not reached' } as const;
const KINDS = {
  read: 'the read',
  'lock-order': 'the first lock',
  'half-done': 'the half-done work after the write',
  stall: 'a stall of the step',
  failure: 'a failure of the step',
  late: 'a late start of the job with the step',
  periodic: 'the periodic job with the step',
  instance: 'another instance after the change',
  restart: 'a restart after the change',
  eviction: 'an empty cache after the change',
  lag: 'a lagging replica after the change',
  start: 'the start of a second instance before the write',
  order: 'the late arrival of the change',
} as const;

/** Such as `pay (POST /pay): the read at shop.py:17`. */
export function describePlace({ kind, operations, request, statement, source }: Place): string {
  const [first, ...others] = operations;
  const requests = `${first}${request === null ? '' : ` (${request})`}${others.length === 0 ? '' : ` and ${others.length} more`}`;
  const where = source === null ? `\`${statement}\`` : `at ${source.file}:${source.line}`;
  return `${requests}: ${KINDS[kind]}${statement === '' ? '' : ` ${where}`}`;
}

export function describeState({ state, finding, review, obstacle }: Place): string {
  if (obstacle !== undefined) return `not reached, because ${obstacle.reason}. To reach it, ${obstacle.action}`;
  if (review !== undefined) return `tried, but see ${review} under "To review"`;
  return state === 'race' ? `has the race ${finding}` : 'tried without a race';
}

function adviseOn([action, [first, ...others]]: readonly [string | undefined, readonly Place[]]): string {
  const { request, operations, source, obstacle } = first as Place;
  const place = `${request ?? operations[0]}${source === null ? '' : ` at ${source.file}:${source.line}`}`;
  const reason = others.length === 0 ? `, because ${obstacle?.reason}` : ` and ${others.length} more`;
  return `Not reached: ${place}${reason}. To test that, ${action}.`;
}

/** The summary line, with a count for each state. Empty if there are no places. */
function countPlaces(places: readonly Place[] = []): readonly string[] {
  const states = Object.entries(STATES).flatMap(([wanted, words]) => {
    const count = places.filter(({ state }) => state === wanted).length;
    return count === 0 ? [] : `${count} ${words}`;
  });
  return places.length === 0 ? [] : [`${plural(places.length, 'place')} where a race is possible: ${states.join(', ')}`];
}

/** The summary line, then the places grouped by state and reason. A finite `most` lists only unreached places, that many per reason. */
export function placeLines(places: readonly Place[] = [], most: number): readonly string[] {
  if (most === 0) return countPlaces(places);
  const listsAll = !Number.isFinite(most);
  const unreached = places.filter(({ state }) => state === 'not-reached');
  if (most === 1)
    return [
      ...countPlaces(places),
      ...Array.from(
        groupBy(unreached, ({ obstacle }) => obstacle?.action),
        adviseOn,
      ),
    ];
  const groups = groupBy(listsAll ? places : unreached, describeState);
  const lines = [...groups].flatMap(([state, alike]) => {
    const all = [...new Set(alike.map(describePlace))];
    const named = all.slice(0, most);
    const rest = named.length < all.length ? [`and ${all.length - named.length} more (--verbose lists all)`] : [];
    return [state, ...[...named, ...rest].map((line) => `- ${line}`)];
  });
  return [...countPlaces(places), ...lines];
}
