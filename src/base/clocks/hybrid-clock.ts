/**
 * Hybrid logical clocks (Kulkarni et al. 2014): timestamps that respect causes and stay near the real time. 48 bits of
 * milliseconds and 16 bits that count within one.
 */
import { checkFields, LightconeError, type OptionFields } from '../core/index.ts';

export interface Timestamp {
  readonly ms: number;
  readonly count: number;
}

export interface HybridClockOptions {
  /** The wall clock, in milliseconds. It may jump. */
  readonly now: () => number;
  /** How far a received timestamp may be ahead of the local wall clock. The default is a minute. */
  readonly maxDriftMs?: number;
}

const CLOCK_FIELDS: OptionFields<HybridClockOptions> = { now: 'refuse', maxDriftMs: 'refuse' };

const MAX_MS = 2 ** 48 - 1;
const MAX_COUNT = 2 ** 16 - 1;

const OBSERVE_FIELDS: OptionFields<Parameters<HybridClock['observe']>[1]> = { saved: 'warn' };

/** A hybrid logical clock: its timestamps follow causality and stay close to the real time. */
export class HybridClock {
  readonly #now: () => number;
  readonly #maxDriftMs: number;
  #ms = 0;
  #count = 0;
  /** Gives the timestamps of `tickNearNow` while this clock is too far ahead. */
  #corrected: HybridClock | null = null;

  constructor(options: HybridClockOptions) {
    checkFields('HybridClock', options, CLOCK_FIELDS);
    const { now, maxDriftMs = 60_000 } = options;
    this.#now = now;
    this.#maxDriftMs = maxDriftMs;
  }

  /** The timestamp of a new event. */
  tick(): Timestamp {
    return this.#advance(0, 0);
  }

  /**
   * Like `tick`, but never too far ahead of the wall clock. After the wall clock was set back by more than `maxDriftMs`, the
   * timestamp is therefore lower than earlier ones.
   */
  tickNearNow(): Timestamp {
    const now = this.#now();
    const timestamp = this.#advance(0, 0, now);
    if (timestamp.ms - now <= this.#maxDriftMs) return timestamp;
    if (this.#corrected === null || this.#corrected.#ms - now > this.#maxDriftMs) this.#corrected = new HybridClock({ now: this.#now });
    return this.#corrected.#advance(0, 0, now);
  }

  /** Whether the timestamp is more than `maxDriftMs` ahead of the wall clock, so that other clocks refuse it. */
  isAhead({ ms }: Timestamp): boolean {
    return ms - this.#now() > this.#maxDriftMs;
  }

  /** Returns the timestamp for the arrival of a message with this timestamp. Throws LC_CLOCK if the message is too far ahead. */
  receive({ ms, count }: Timestamp): Timestamp {
    this.#refuseAhead(ms);
    return this.#advance(ms, count);
  }

  /**
   * Makes all later timestamps higher than this one, without counting an event. Throws LC_CLOCK like `receive`, unless the
   * timestamp is `saved`: it was accepted before a restart, and the wall clock may have been set back since.
   */
  observe({ ms, count }: Timestamp, options: { readonly saved?: boolean } = {}): void {
    checkFields('observe', options, OBSERVE_FIELDS);
    const { saved = false } = options;
    if (!saved) this.#refuseAhead(ms);
    if (ms < this.#ms || (ms === this.#ms && count <= this.#count)) return;
    this.#ms = ms;
    this.#count = count;
  }

  #refuseAhead(ms: number): void {
    const ahead = ms - this.#now();
    // A time that this clock has reached already cannot move it further ahead.
    if (ahead > this.#maxDriftMs && ms > this.#ms)
      throw new LightconeError(
        'LC_CLOCK',
        `a timestamp is ${Math.round(ahead)} ms ahead of this clock, and ${this.#maxDriftMs} ms are allowed`,
        { ms },
      );
  }

  #advance(ms: number, count: number, now = this.#now()): Timestamp {
    const wall = Math.floor(now);
    if (!Number.isFinite(wall)) throw new LightconeError('LC_CLOCK', `the wall clock returned ${wall}, not milliseconds`, {});
    let latest = Math.max(this.#ms, ms, wall);
    const counts = [latest === this.#ms ? this.#count : -1, latest === ms ? count : -1];
    // Within the same millisecond as an earlier event, the count goes on.
    let next = Math.max(...counts) + 1;
    // A wall clock that was set back may need hours to catch up, so the count carries over into the milliseconds.
    if (next > MAX_COUNT && latest > wall) [latest, next] = [latest + 1, 0];
    if (next > MAX_COUNT || latest > MAX_MS)
      throw new LightconeError('LC_CLOCK', `more than ${MAX_COUNT + 1} events have the time ${latest}`, { ms: latest });
    this.#ms = latest;
    this.#count = next;
    return { ms: latest, count: next };
  }
}

export const compareTimestamps = (a: Timestamp, b: Timestamp): number => a.ms - b.ms || a.count - b.count;

/** 8 bytes whose order is the order of the timestamps. */
export function timestampBytes({ ms, count }: Timestamp): Uint8Array {
  const bytes = new Uint8Array(8);
  for (let i = 5, rest = ms; i >= 0; i--, rest = Math.floor(rest / 256)) bytes[i] = rest % 256;
  bytes[6] = count >> 8;
  bytes[7] = count & 255;
  return bytes;
}

/** Throws LC_CODEC for anything but 8 bytes. */
export function timestampFrom(bytes: Uint8Array): Timestamp {
  if (bytes.length !== 8) throw new LightconeError('LC_CODEC', `a timestamp has 8 bytes, not ${bytes.length}`, { length: bytes.length });
  const ms = bytes.subarray(0, 6).reduce((sum, byte) => sum * 256 + byte, 0);
  return { ms, count: (bytes[6] as number) * 256 + (bytes[7] as number) };
}
