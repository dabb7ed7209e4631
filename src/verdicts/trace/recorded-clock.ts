/**
 * Converts recorded times to nanoseconds of a trace. Go, Rust and Java count nanoseconds since 1970, which do not fit
 * into a double. Such times become relative to the first one. Dates in ISO 8601 are read as well. The caller orders
 * equal times.
 */
import type { Value } from '../../base/core/index.ts';

/** The unit of a recorder's times. */
export const timeUnits = ['ns', 'us', 'ms', 's'] as const;
export type TimeUnit = (typeof timeUnits)[number];

const NS = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 } as const;
const DATE = /^(\d{4})-(\d\d)-(\d\d)[T ](\d\d):(\d\d):(\d\d)(?:[.,](\d{1,9}))?\d*\s?(?:Z|([+-])(\d\d):?(\d\d))?$/;

export class RecordedClock {
  readonly #ns: number;
  /** Subtracted from every time; null before the first. */
  #start: bigint | null = null;

  constructor(unit: TimeUnit) {
    this.#ns = NS[unit];
  }

  /** Nanoseconds, below 0 for a time before the first; null: the value is no time. */
  read(value: Value): number | null {
    if (typeof value === 'number' && this.#start === null && this.#ns === 1 && Number.isSafeInteger(value)) return value < 0 ? null : value;
    const exact = exactNs(value, this.#ns);
    if (exact === null || exact < 0n) return null;
    this.#start ??= exact > BigInt(Number.MAX_SAFE_INTEGER) ? exact : 0n;
    const since = Number(exact - this.#start);
    return Number.isSafeInteger(since) ? since : null;
  }
}

/** Nanoseconds as the recorder counts them; null: no time. */
export function exactNs(value: Value, unitNs: number): bigint | null {
  if (typeof value === 'number') {
    if (Number.isSafeInteger(value)) return BigInt(value) * BigInt(unitNs);
    return unitNs === 1 || !Number.isFinite(value) ? null : parts(value, unitNs);
  }
  if (typeof value === 'string') return /^\d{1,30}$/.test(value) ? BigInt(value) * BigInt(unitNs) : dateNs(value);
  if (value === null || typeof value !== 'object' || Array.isArray(value) || value instanceof Uint8Array) return null;
  const { $integer, $tag, value: inner } = value as { readonly [key: string]: Value };
  if (typeof $integer === 'string') return BigInt($integer) * BigInt(unitNs);
  return $tag === 'inst' && typeof inner === 'string' ? dateNs(inner) : null;
}

/** Whole units are exact. The fraction is rounded. */
function parts(value: number, unitNs: number): bigint {
  const whole = Math.floor(value);
  return BigInt(whole) * BigInt(unitNs) + BigInt(Math.round((value - whole) * unitNs));
}

function dateNs(text: string): bigint | null {
  const found = DATE.exec(text);
  if (found === null) return null;
  const [year, month, day, hour, minute, second] = found.slice(1, 7).map(Number) as [number, number, number, number, number, number];
  const [fraction = '', sign, hours = '0', minutes = '0'] = found.slice(7);
  const aheadMinutes = (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  const seconds = Date.UTC(year, month - 1, day, hour, minute, second) / 1000 - aheadMinutes * 60;
  return BigInt(seconds) * 1_000_000_000n + BigInt(fraction.padEnd(9, '0'));
}
