/**
 * Links between nodes, with delay, loss, duplication, reordering and cuts. The fate of a link's n-th message depends
 * only on (seed, link, n). Removing one fault from a schedule therefore leaves other messages unchanged.
 */
import { mix32, type NodeId } from '../../base/core/index.ts';

/** The properties of links. All values are integers, and shares are in parts per million. */
export interface LinkPlan {
  readonly minUs: number;
  readonly maxUs: number;
  /** The share of messages that take up to `tailUs` longer. */
  readonly tailPpm: number;
  readonly tailUs: number;
  readonly lossPpm: number;
  readonly duplicatePpm: number;
  /** The share of messages that skip the queue of their link. All others arrive in order. */
  readonly reorderPpm: number;
}

export type Queue = (earliestUs: number) => number;

const BITS_A_PPM = 4294.967296;

/** Columns of a link's row of integers and of its row of doubles: one link, one or two cache lines. */
const ROW_BITS = 3;
const KEY = 0;
const SENT = 1;
const CUT = 2;
const MIN_US = 3;
const SPAN_US = 4;
const TAIL_US = 5;
/** Shares, as bounds on 32 uniform bits. */
const LOSS = 0;
const DUPLICATE = 1;
const REORDER = 2;
const TAIL = 3;
/** When the newest queued message arrives. */
const LAST_AT = 4;

export class Network {
  readonly size: number;
  readonly #integers: Int32Array;
  readonly #doubles: Float64Array;
  #draw = 0;

  constructor(size: number, seed: number) {
    this.size = size;
    this.#integers = new Int32Array((size * size) << ROW_BITS);
    this.#doubles = new Float64Array((size * size) << ROW_BITS);
    const key = mix32(seed % 4294967296) ^ mix32(Math.floor(seed / 4294967296) + 0x51ed);
    // By names, not by place: a link keeps its luck in a smaller world.
    for (let from = 0; from < size; from++)
      for (let to = 0; to < size; to++) this.#integers[((from * size + to) << ROW_BITS) + KEY] = mix32(key ^ mix32(from * 4096 + to + 1));
  }

  /** The number of a link. */
  link(from: NodeId, to: NodeId): number {
    return (from - 1) * this.size + to - 1;
  }

  configure(link: number, plan: LinkPlan): void {
    const at = link << ROW_BITS;
    this.#integers[at + MIN_US] = plan.minUs;
    this.#integers[at + SPAN_US] = plan.maxUs - plan.minUs + 1;
    this.#integers[at + TAIL_US] = plan.tailUs;
    this.#doubles[at + LOSS] = plan.lossPpm * BITS_A_PPM;
    this.#doubles[at + DUPLICATE] = plan.duplicatePpm * BITS_A_PPM;
    this.#doubles[at + REORDER] = plan.reorderPpm * BITS_A_PPM;
    this.#doubles[at + TAIL] = plan.tailPpm * BITS_A_PPM;
  }

  /** Cuts the link, or restores it to what the plan says. */
  cut(link: number, isCut: boolean): void {
    this.#integers[(link << ROW_BITS) + CUT] = isCut ? 1 : 0;
  }

  /**
   * Sends one message at `now`. Returns its arrival time, or -1 if it is lost. After that, `copyAt` may be called once.
   * `queue` takes the place of the link's own queue: it gets the earliest arrival, and returns the actual one.
   */
  send(link: number, now: number, queue?: Queue): number {
    const at = link << ROW_BITS;
    const integers = this.#integers;
    const n = (integers[at + SENT] as number) + 1;
    integers[at + SENT] = n;
    if (integers[at + CUT] !== 0) {
      this.#draw = 0;
      return -1;
    }
    const draw = mix32((integers[at + KEY] as number) ^ Math.imul(n, 0x9e3779b1));
    this.#draw = draw | 0;
    if (draw < (this.#doubles[at + LOSS] as number)) return -1;
    return this.#arrival(at, now, mix32(draw ^ 0x68e31da4), queue);
  }

  /** Returns the arrival time of a second copy of the last message, or -1 if there is none. A copy does not keep the order. */
  copyAt(link: number, now: number): number {
    const at = link << ROW_BITS;
    const duplicate = this.#doubles[at + DUPLICATE] as number;
    if (duplicate === 0 || this.#draw === 0) return -1;
    const draw = mix32(this.#draw ^ 0x1b56c4e9);
    return draw < duplicate ? now + this.#delay(at, mix32(draw ^ 0x7feb352d)) : -1;
  }

  #delay(at: number, draw: number): number {
    const integers = this.#integers;
    // 24 random bits times the span, without leaving the integers for long.
    const delay = (integers[at + MIN_US] as number) + ((((draw >>> 8) * (integers[at + SPAN_US] as number)) / 16777216) | 0);
    const tail = this.#doubles[at + TAIL] as number;
    if (tail === 0) return delay;
    const second = mix32(draw ^ 0x2c1b3c6d);
    return second < tail ? delay + (mix32(second) % ((integers[at + TAIL_US] as number) + 1)) : delay;
  }

  #arrival(at: number, now: number, draw: number, queue: Queue | undefined): number {
    const arrival = now + this.#delay(at, draw);
    const reorder = this.#doubles[at + REORDER] as number;
    if (reorder !== 0 && mix32(draw ^ 0x297a2d39) < reorder) return arrival;
    if (queue !== undefined) return queue(arrival);
    const last = this.#doubles[at + LAST_AT] as number;
    if (arrival <= last) return last;
    this.#doubles[at + LAST_AT] = arrival;
    return arrival;
  }
}
