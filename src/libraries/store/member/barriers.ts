/**
 * The linearizable reads that wait on this member (thesis 6.4). Reads that arrive during one ReadIndex round share the next. Any
 * round that starts after a read arrived serves it, so a lost round is simply followed by another.
 */
import { nextTick, setImmediate } from '../../../base/node/real-time.ts';
import { callSafely } from './callbacks.ts';
import { MemberError, type MemberErrorReason } from './contract.ts';

export type BarrierCallback = (error: MemberError | null) => void;

const MAX_WAITING = 100_000;
/** A round without an answer is repeated after this many ticks. */
const RETRY_TICKS = 3;

interface Group {
  readonly callbacks: BarrierCallback[];
  readonly deadlineTick: number;
  /** The first round that started after all of its reads had arrived. */
  readonly round: number;
  /** The index that the machine must reach. Infinity until a round is answered. */
  index: number;
}

export interface BarrierRoute {
  /** Starts a round. It may call `confirmed`. */
  ask(round: number): void;
  appliedIndex(): number;
  whyUnanswered(): MemberErrorReason;
}

export class Barriers {
  count = 0;
  readonly #route: BarrierRoute;
  readonly #timeoutTicks: number;
  #groups: Group[] = [];
  #round = 0;
  /** When the unanswered round started. Null: there is none. */
  #askedAtTick: number | null = null;
  #ticks = 0;
  #scheduled = false;

  constructor(route: BarrierRoute, timeoutTicks: number) {
    this.#route = route;
    this.#timeoutTicks = timeoutTicks;
  }

  /** Returns false if too many are waiting. */
  add(done: BarrierCallback): boolean {
    if (this.count >= MAX_WAITING) return false;
    this.count++;
    const deadlineTick = this.#ticks + this.#timeoutTicks;
    const last = this.#groups[this.#groups.length - 1];
    if (last !== undefined && last.round > this.#round && last.deadlineTick === deadlineTick) last.callbacks.push(done);
    else this.#groups.push({ callbacks: [done], deadlineTick, round: this.#round + 1, index: Number.POSITIVE_INFINITY });
    this.#schedule();
    return true;
  }

  confirmed(round: number, index: number): void {
    if (round > this.#round) return;
    for (const group of this.#groups) if (group.round <= round && index < group.index) group.index = index;
    if (round === this.#round) this.retry();
    nextTick(this.release);
  }

  /** Gives up waiting for the present round. */
  retry(): void {
    this.#askedAtTick = null;
    this.#schedule();
  }

  /** Answers the reads whose index the machine has reached. */
  readonly release = (): void => {
    if (this.#groups.length === 0) return;
    const applied = this.#route.appliedIndex();
    this.#settle((group) => group.index <= applied, null);
  };

  /** Fails the reads that wait for an index beyond `index`. */
  failBeyond(index: number, reason: MemberErrorReason): void {
    this.#settle((group) => group.index > index && group.index !== Number.POSITIVE_INFINITY, reason);
  }

  tick(): void {
    this.#ticks++;
    if (this.#groups.length === 0) return;
    this.#settle((group) => group.deadlineTick < this.#ticks, this.#route.whyUnanswered());
    if (this.#askedAtTick !== null && this.#ticks - this.#askedAtTick >= RETRY_TICKS) this.retry();
  }

  stop(): void {
    this.#settle(() => true, 'stopped');
  }

  #settle(isDue: (group: Group) => boolean, reason: MemberErrorReason | null): void {
    const due = this.#groups.filter(isDue);
    if (due.length === 0) return;
    this.#groups = this.#groups.filter((group) => !isDue(group));
    const error = reason === null ? null : new MemberError(reason);
    for (const { callbacks } of due) {
      this.count -= callbacks.length;
      for (const done of callbacks) callSafely(done, error);
    }
  }

  #schedule(): void {
    if (this.#scheduled || this.#askedAtTick !== null || this.#groups.at(-1)?.index !== Number.POSITIVE_INFINITY) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      if (this.#groups.length === 0) return;
      this.#askedAtTick = this.#ticks;
      this.#route.ask(++this.#round);
    });
  }
}
