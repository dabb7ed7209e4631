/**
 * Which writers exclude each other in PostgreSQL. All locks are advisory and end with their transaction. A writer holds its
 * stream exclusively, and shares the locks of the whole store and of its events' types and tags. A condition holds one of
 * those exclusively for each selection, so it waits only for writers whose events could match.
 */
import { crc32 } from 'node:zlib';
import type { WriteScope } from './capabilities.ts';
import { selectionsOf } from './event.ts';

/** The first half of a lock's key. The second one is a hash of what is locked. */
export const LOCK_CLASS = 0x4c434556;
export const ORDER_LOCK = `${LOCK_CLASS + 1}, 0`;
export const SET_UP_LOCK = `${LOCK_CLASS + 1}, 1`;
export const PROJECTION_CLASS = LOCK_CLASS + 2;
export const SESSION_CLASS = LOCK_CLASS + 3;

/** It sorts before all other keys. */
const WHOLE_STORE = -(2 ** 31);
/** PostgreSQL has room for about 64 locks for each connection. Beyond this many, a transaction locks the whole store instead. */
export const MAX_LOCKS = 200;

export const keyOf = (name: string): number => Math.max(crc32(name) | 0, WHOLE_STORE + 1);

/** In the order of their keys, which avoids deadlocks. */
export interface Locks {
  readonly keys: readonly number[];
  readonly exclusive: readonly boolean[];
}

export const wholeStore: Locks = { keys: [WHOLE_STORE], exclusive: [true] };

export function locksFor({ stream, events, id, reads, alone }: Omit<WriteScope, 'caller'>): Locks {
  const locks = new Map<number, boolean>([[WHOLE_STORE, alone]]);
  for (const { type, tags } of events) {
    locks.set(keyOf(`type ${type}`), false);
    for (const tag of tags ?? []) locks.set(keyOf(`tag ${tag}`), false);
  }
  const own = [`stream ${stream}`, ...(id === undefined ? [] : [`command ${id}`])];
  for (const selection of reads === undefined ? [] : selectionsOf(reads)) {
    const [tag] = selection.tags ?? [];
    if (selection.stream !== undefined) own.push(`stream ${selection.stream}`);
    else if (tag !== undefined) own.push(`tag ${tag}`);
    else if (selection.types !== undefined) own.push(...selection.types.map((type) => `type ${type}`));
    else return wholeStore;
  }
  for (const name of own) locks.set(keyOf(name), true);
  if (alone || locks.size > MAX_LOCKS) return wholeStore;
  const keys = [...locks.keys()].sort((a, b) => a - b);
  return { keys, exclusive: keys.map((key) => locks.get(key) === true) };
}

export const takeLocks = ({ keys, exclusive }: Locks): string => `SELECT lightcone.take_locks('{${keys}}', '{${exclusive}}')`;
