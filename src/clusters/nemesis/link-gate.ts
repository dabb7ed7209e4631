/**
 * The faults of one directed link, shared by all its connections and datagrams. The gate decides when a piece of data
 * may arrive. The pipes and datagram fronts that carry the data ask it, and are told when the link's condition changes.
 */
import type { Random } from '../../base/core/index.ts';
import type { LinkCondition } from './contract.ts';

/**
 * The first delay of a TCP connection that has lost a piece (on Linux at least 200 ms). Each further loss of the piece
 * doubles it.
 */
const FIRST_STALL_MS = 200;
/** After this many consecutive losses of one piece, the connection is reset. */
const LOSSES_UNTIL_RESET = 5;

export interface Carrier {
  /** Called when the link's condition has changed. */
  conditionChanged(): void;
}

/**
 * The time at which a piece arrives, in the worker's milliseconds. `lost` means that the connection is reset, or the
 * datagram dropped.
 */
export interface Passage {
  readonly at: number;
  readonly lost: boolean;
}

/** Shorter delays by the bandwidth limit are not counted. */
const HELD_MS = 1;
const PPM = 1_000_000;

export class LinkGate {
  readonly carriers = new Set<Carrier>();
  /** The number of bytes that passed. */
  bytes = 0;
  /**
   * How often the current condition had an effect: data lost or delayed by the bandwidth limit, an end reported late, a
   * connection silenced.
   */
  met = 0;
  /** True if no data arrive. */
  cut = false;
  /** True if the link passes data without loss, delay or limit. */
  clear = true;
  /** While true, connections of earlier generations are silent. */
  halfOpen = false;
  /** The number of times that connections were left half open. Older connections belong to an earlier generation. */
  generation = 0;
  readonly #random: Random;
  #condition: LinkCondition = {};
  /** The time at which the last piece has left, if the bandwidth is limited. */
  #busyUntil = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  set(condition: LinkCondition): void {
    const { cut = false, delayMs, lossRate = 0, bytesPerSecond, halfOpen = false, closeDelayMs } = condition;
    this.#condition = condition;
    this.met = 0;
    this.cut = cut || lossRate >= 1;
    this.clear = !this.cut && [delayMs, bytesPerSecond, closeDelayMs].every((limit) => limit === undefined) && lossRate <= 0;
    if (halfOpen && !this.halfOpen) this.generation++;
    this.halfOpen = halfOpen;
    this.#busyUntil = 0;
    for (const carrier of [...this.carriers]) carrier.conditionChanged();
  }

  /** The delay, in milliseconds, of a connection's end compared with its data. */
  get closeDelayMs(): number {
    return this.#condition.closeDelayMs ?? 0;
  }

  /** The maximum size of one piece. A slow link delivers small pieces. */
  get pieceBytes(): number {
    const { bytesPerSecond } = this.#condition;
    return bytesPerSecond === undefined ? 65_536 : Math.max(512, Math.min(65_536, Math.floor(bytesPerSecond / 50)));
  }

  /** A piece of a stream. It arrives in order, so never before `notBefore`. */
  stream(now: number, bytes: number, notBefore: number): Passage {
    const { lossRate = 0 } = this.#condition;
    let stall = 0;
    for (let losses = 0; lossRate > 0 && this.#random.chance(Math.round(lossRate * PPM)); losses++) {
      if (losses === LOSSES_UNTIL_RESET) return { at: now, lost: true };
      this.met++;
      stall += FIRST_STALL_MS << losses;
    }
    return { at: Math.max(notBefore, this.#sent(now, bytes) + this.#delay() + stall), lost: false };
  }

  /** A datagram. It is lost or delayed, and may overtake others. */
  datagram(now: number, bytes: number): Passage {
    const { lossRate = 0 } = this.#condition;
    if (this.cut || this.#random.chance(Math.round(lossRate * PPM))) {
      this.met++;
      return { at: now, lost: true };
    }
    return { at: this.#sent(now, bytes) + this.#delay(), lost: false };
  }

  #sent(now: number, bytes: number): number {
    const { bytesPerSecond } = this.#condition;
    if (bytesPerSecond === undefined) return now;
    this.#busyUntil = Math.max(now, this.#busyUntil) + (bytes * 1000) / bytesPerSecond;
    if (this.#busyUntil > now + HELD_MS) this.met++;
    return this.#busyUntil;
  }

  #delay(): number {
    const { delayMs } = this.#condition;
    if (delayMs === undefined) return 0;
    const spread = Math.max(0, delayMs.max - delayMs.min);
    return delayMs.min + (spread * this.#random.below(PPM)) / PPM;
  }
}
