/**
 * Values with the time of their write. Other replicas refuse a time that is far ahead of their clock, so a replica whose clock
 * was wrong has to find such values, and write them again with the corrected time.
 */
import { compareTimestamps, type HybridClock, type Timestamp } from '../../base/clocks/index.ts';
import type { Value } from '../../base/core/index.ts';
import type { Admit, Delta, Entries, Key } from './dot-store.ts';

/** A value with the time at which it was written. */
export type Stamped = readonly [ms: number, count: number, value: Value];
type Timed = readonly [ms: number, count: number, ...rest: Value[]];

/** The clock that stamps the entries of a key, if there is one. */
type ClockOf = (key: Key) => HybridClock | undefined;

export const isStamped = (payload: unknown): boolean =>
  Array.isArray(payload) && payload.length === 3 && payload.slice(0, 2).every((part) => Number.isSafeInteger(part) && part >= 0);

const timeOf = (payload: Value): Timestamp => ({ ms: (payload as Timed)[0], count: (payload as Timed)[1] });

/** Advances the clock to the latest of the new values. Throws LC_CLOCK, with the clock unchanged, if that is too far in the future. */
export function observeWith(clock: HybridClock): Admit<Timed> {
  const admit: Admit<Timed> = (payloads, options) => {
    let latest: Timestamp = { ms: 0, count: 0 };
    for (const [ms, count] of payloads) if (compareTimestamps({ ms, count }, latest) > 0) latest = { ms, count };
    clock.observe(latest, options);
  };
  return Object.assign(admit, { clock });
}

export function hasTimeAhead({ entries }: Delta<Value>, clockOf: ClockOf): boolean {
  for (const [key, list] of entries) {
    const clock = clockOf(key);
    if (clock !== undefined && list.some(({ payload }) => Array.isArray(payload) && clock.isAhead(timeOf(payload)))) return true;
  }
  return false;
}

/** Replaces each entry whose time is too far ahead with one that has the same value and a time from `next`, oldest first. */
export function restamp<P extends Value>(
  store: Entries<P>,
  clockOf: ClockOf,
  next = (clock: HybridClock): Timestamp => clock.tickNearNow(),
): void {
  const ahead = [...store.keys].flatMap((key) => {
    const clock = clockOf(key);
    if (clock === undefined) return [];
    return store.at(key).flatMap((entry) => (clock.isAhead(timeOf(entry.payload)) ? [{ key, entry, clock }] : []));
  });
  ahead.sort((a, b) => compareTimestamps(timeOf(a.entry.payload), timeOf(b.entry.payload)));
  for (const { key, entry, clock } of ahead) {
    const { ms, count } = next(clock);
    store.change(key, [ms, count, ...(entry.payload as Timed).slice(2)] as Value as P, ({ dot }) => dot === entry.dot);
  }
}
