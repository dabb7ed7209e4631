/**
 * The time as one node sees it, in microseconds: since when it waits for a leader or for its next heartbeat, to whom it
 * may owe a lease, and the timers that it has set. Timers are lazy: a message from the leader only writes a time, and a
 * timer that fires too early sets itself again. The clock may jump, in both directions.
 */
import type { Writer } from '../../base/core/index.ts';
import type { RaftConfig } from './config.ts';
import type { RaftEffects } from './raft.ts';

export const timers = { election: 0, heartbeat: 1 } as const;

const NEVER = Number.NEGATIVE_INFINITY;
const UNSET = Number.POSITIVE_INFINITY;

export class RaftClock {
  readonly #config: RaftConfig;
  /** The time of the last input. */
  now = 0;
  /** The random time-out of this election. */
  timeoutUs: number;
  /** When the election time-out last began anew. @internal */
  electionResetUs = 0;
  /** @internal */
  heartbeatResetUs = 0;
  /** When the node was restarted. @internal */
  startedUs = NEVER;
  /** @internal */
  leaderContactUs = NEVER;
  /** The latest time that this clock showed before it went back: heartbeats stamped up to here may be older than they say. */
  peakUs = NEVER;
  #electionTimerUs = UNSET;
  #heartbeatTimerUs = UNSET;
  /** Something happened that may change a timer. Not encoded: the timers are set before the end of the step. */
  timersDue = true;

  constructor(config: RaftConfig) {
    this.#config = config;
    this.timeoutUs = config.electionTimeoutUs;
  }

  /** The time since the election time-out began anew. */
  get waitedUs(): number {
    return this.now - this.electionResetUs;
  }

  get heartbeatDue(): boolean {
    return this.now - this.heartbeatResetUs >= this.#config.heartbeatUs;
  }

  /** With leases: whether a leader may still rely on an answer of this node, even one from before a restart (thesis 6.4.1). */
  get mayOweLease(): boolean {
    const { electionTimeoutUs } = this.#config;
    return this.now - this.leaderContactUs < electionTimeoutUs || this.now - this.startedUs < electionTimeoutUs;
  }

  restarted(): void {
    this.startedUs = this.now;
  }

  /** A new term or role. `timeoutUs`: the random time-out of its election. */
  startAnew(timeoutUs: number): void {
    this.timeoutUs = timeoutUs;
    this.electionResetUs = this.now;
    this.heartbeatResetUs = this.now;
    this.timersDue = true;
  }

  /** The election time-out begins anew. */
  waitAnew(): void {
    this.electionResetUs = this.now;
  }

  beatAnew(): void {
    this.heartbeatResetUs = this.now;
  }

  leaderHeard(): void {
    this.electionResetUs = this.now;
    this.leaderContactUs = this.now;
  }

  /** The clock went back. Pending deadlines must not wait for it to catch up. */
  wentBack(now: number): void {
    if (this.now > this.peakUs) this.peakUs = this.now;
    this.electionResetUs = Math.min(this.electionResetUs, now);
    this.heartbeatResetUs = Math.min(this.heartbeatResetUs, now);
    if (this.startedUs > now) this.startedUs = now;
    if (this.leaderContactUs > now) this.leaderContactUs = now;
    this.timersDue = true;
  }

  /** The clock was set by an unknown amount. A promised lease may still be running, so its time starts again. */
  wasSet(): void {
    this.wentBack(this.now);
    if (this.startedUs > NEVER) this.startedUs = this.now;
    if (this.leaderContactUs > NEVER) this.leaderContactUs = this.now;
  }

  timerFired(timer: number): void {
    if (timer === timers.election) this.#electionTimerUs = UNSET;
    else this.#heartbeatTimerUs = UNSET;
    this.timersDue = true;
  }

  setTimers(out: RaftEffects, leads: boolean, campaigns: boolean): void {
    this.timersDue = false;
    const { electionTimeoutUs, heartbeatUs, retryVotes } = this.#config;
    let electionUs = this.electionResetUs + (leads ? electionTimeoutUs : this.timeoutUs);
    // Overdue: a timer that is about to fire at this very instant stays; one that fired to no effect looks again soon.
    if (electionUs <= this.now) electionUs = this.#electionTimerUs <= this.now ? this.#electionTimerUs : this.now + heartbeatUs;
    if (electionUs !== this.#electionTimerUs) {
      this.#electionTimerUs = electionUs;
      out.timer(timers.election, electionUs);
    }
    const beats = leads || (retryVotes && campaigns);
    const beatUs = beats ? Math.max(this.heartbeatResetUs + heartbeatUs, this.now + 1) : UNSET;
    if (beatUs !== this.#heartbeatTimerUs) {
      this.#heartbeatTimerUs = beatUs;
      out.timer(timers.heartbeat, beatUs);
    }
  }

  copy(from: RaftClock): void {
    this.now = from.now;
    this.timeoutUs = from.timeoutUs;
    this.electionResetUs = from.electionResetUs;
    this.heartbeatResetUs = from.heartbeatResetUs;
    this.startedUs = from.startedUs;
    this.leaderContactUs = from.leaderContactUs;
    this.peakUs = from.peakUs;
    this.#electionTimerUs = from.#electionTimerUs;
    this.#heartbeatTimerUs = from.#heartbeatTimerUs;
    this.timersDue = from.timersDue;
  }

  /** Encodes times relative to now, because the absolute time does not affect behaviour. */
  encode(w: Writer): void {
    w.int(this.waitedUs);
    w.int(this.now - this.heartbeatResetUs);
    w.uint(this.timeoutUs);
    const { readMode, electionTimeoutUs } = this.#config;
    if (readMode !== 'lease') return;
    w.uint(Math.max(0, this.peakUs - this.now + electionTimeoutUs));
    for (const sinceUs of [this.now - this.startedUs, this.now - this.leaderContactUs]) {
      w.uint(sinceUs < electionTimeoutUs ? sinceUs + 1 : 0);
    }
  }

  encodeTimers(w: Writer): void {
    for (const atUs of [this.#electionTimerUs, this.#heartbeatTimerUs]) w.int(Number.isFinite(atUs) ? atUs - this.now : -1);
  }
}
