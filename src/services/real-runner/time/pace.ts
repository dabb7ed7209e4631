/**
 * Chooses the size of the clock steps within one wait. The grain is the timer resolution: longer timers fire on time, and shorter
 * timers, such as polls, fire once per step. So an hour does not cost 3,600 polls. The grain grows with the wait, but stays well below
 * the period of any heartbeat.
 */
import { hasEffect, type ServiceStep } from '../../steps/index.ts';

const MINUTE_MS = 60_000;
/** With a grain of 1 s or more, steps end just after a multiple of the grain, so that cron schedulers see the start of their minute. */
const GRAINS_MS = [20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 30_000, MINUTE_MS, 5 * MINUTE_MS];
const GRID_OFFSET_MS = 100;
/** Writes that repeat faster than this come from a loop, not a heartbeat. */
const SHORTEST_HEARTBEAT_MS = 200;
const STEPS_PER_HEARTBEAT = 3;
/** A heartbeat has stopped after this many periods of silence. */
const SILENT_PERIODS = 5;

/** After this many service steps, a `by-minute` wait takes coarse steps, because stopping at every minute is too slow. */
const MOST_STEPS_BY_MINUTE = 1000;
const HOUR_MS = 60 * MINUTE_MS;

/**
 * `by-minute` and `coarse` waits ignore heartbeats, so leases may expire during them. `by-minute` is for finding periodic jobs:
 * a scheduler that wakes each minute runs a job only if the clock also stops in the minute before the job.
 */
export type Coarseness = 'fine' | 'by-minute' | 'coarse';

const timeToGrid = (dateMs: number, gridMs: number): number => gridMs - ((dateMs - GRID_OFFSET_MS + 1) % gridMs) + 1;

export class Pace {
  #coarseness: Coarseness;
  /** The latest time and shortest period of each write, by instance and statement. The times count from the start of the wait. */
  readonly #writes = new Map<string, { readonly atMs: number; readonly periodMs: number }>();
  #seenCount: number | undefined;
  readonly #mayBeHeartbeat: (step: ServiceStep) => boolean;

  /**
   * The reply of a Redis script does not show whether the script renewed a lease. So a script counts as a heartbeat, unless `isPoll`
   * says that it only polls.
   */
  constructor(coarseness: Coarseness, isPoll = (_step: ServiceStep): boolean => false) {
    this.#coarseness = coarseness;
    this.#mayBeHeartbeat = (step) => hasEffect(step) || (step.kind === 'script' && !isPoll(step));
  }

  /** Switches a `by-minute` wait to the faster `coarse` steps. */
  stopSeeingEachMinute(): void {
    if (this.#coarseness === 'by-minute') this.#coarseness = 'coarse';
  }

  #shortestHeartbeatMs(steps: readonly ServiceStep[], elapsedMs: number): number {
    for (const { node, signature } of steps.slice(this.#seenCount ?? steps.length).filter(this.#mayBeHeartbeat)) {
      const { atMs = Number.NEGATIVE_INFINITY, periodMs = Number.POSITIVE_INFINITY } = this.#writes.get(`${node} ${signature}`) ?? {};
      const pauseMs = elapsedMs - atMs;
      this.#writes.set(`${node} ${signature}`, {
        atMs: elapsedMs,
        periodMs: pauseMs < SHORTEST_HEARTBEAT_MS ? periodMs : Math.min(periodMs, pauseMs),
      });
    }
    this.#seenCount = steps.length;
    const beating = [...this.#writes.values()].filter(({ atMs, periodMs }) => elapsedMs - atMs < SILENT_PERIODS * periodMs);
    return Math.min(...beating.map(({ periodMs }) => periodMs));
  }

  /** Returns the limits for the next clock step. `steps` are the experiment's service steps so far, and `dateMs` is the services' date. */
  next(steps: readonly ServiceStep[], elapsedMs: number, dateMs: number): { readonly mostMs: number; readonly grainMs: number } {
    const fineMs = Math.min(MINUTE_MS, Math.max(elapsedMs / 50, (elapsedMs - MINUTE_MS) / 4));
    const stopsEachMinute = this.#coarseness === 'by-minute' && steps.length < MOST_STEPS_BY_MINUTE;
    const coarseMs = Math.min(elapsedMs / 2, stopsEachMinute ? MINUTE_MS : HOUR_MS);
    const wantedMs =
      this.#coarseness !== 'fine' ? coarseMs : Math.min(fineMs, this.#shortestHeartbeatMs(steps, elapsedMs) / STEPS_PER_HEARTBEAT);
    const grainMs = GRAINS_MS.findLast((ms) => ms <= wantedMs) ?? (GRAINS_MS[0] as number);
    const untilMinute59Ms = timeToGrid(dateMs + MINUTE_MS, HOUR_MS);
    return { grainMs, mostMs: grainMs < 1000 ? MINUTE_MS : Math.min(timeToGrid(dateMs, grainMs), untilMinute59Ms) };
  }
}
