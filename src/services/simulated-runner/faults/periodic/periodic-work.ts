/** The periodic work of a program, as its survey has found it. */
import type { Place } from '../survey.ts';

export const DAY_MS = 86_400_000;
/** For a job to end after its tick, and for a queue to run a stalled job again. */
export const JOB_MS = 65_000;

export interface JobPlace extends Place {
  /** When the tick began that first sent it after an operation, counted from the start of the run. */
  readonly tickMs: number;
  readonly sentMs: number;
}

/** The requests that one timer causes, or those of a job that a queue has scheduled. */
export interface Job {
  /** In the order in which they were first sent. */
  readonly places: readonly JobPlace[];
  /** The longest time between two ticks. 0: it is not known to come again. */
  readonly periodMs: number;
  /** Its next tick is beyond the budget, so no run could tell whether it makes up for a tick that has failed. `periodMs` is then 0. */
  readonly isLastTick: boolean;
}

/** Work that no run has seen, because it is due later than the survey could go. */
export interface UnreachedWork {
  /** Null: all services. */
  readonly service: string | null;
  /** The package that set the timer. Null: the service's own code. */
  readonly package: string | null;
  /** The nearest line of the service's own code, if one was on the stack. */
  readonly line: string | null;
  /** Null: only the package or the database knows when its jobs are due. */
  readonly dueMs: number | null;
  /** How far the survey went. */
  readonly reachedMs: number;
  /** What ended it: the limit of a day, its budget of steps, or a call that is not simulated. */
  readonly limit: 'day' | 'steps' | 'refusal';
  /** The message of that call's error. */
  readonly refusal?: string;
}

export interface PeriodicWork {
  readonly jobs: readonly Job[];
  readonly notReached: readonly UnreachedWork[];
  /** A time by which a process had ended by itself after the operations. Null: none did. */
  readonly crashMs: number | null;
  /** What a millisecond without operations costs, in steps. */
  readonly stepsPerMs: number;
}

export const NO_PERIODIC_WORK: PeriodicWork = { jobs: [], notReached: [], crashMs: null, stepsPerMs: 0 };

/** What is left if the survey was refused at `atMs`. No seed may go that far. */
export function withoutWorkFrom(work: PeriodicWork, atMs: number, refusal: string): PeriodicWork {
  const endsBefore = ({ places, periodMs }: Job): boolean => places.every(({ sentMs }) => sentMs + 4 * (periodMs + JOB_MS) < atMs);
  return {
    ...work,
    jobs: work.jobs.filter(endsBefore),
    crashMs: work.crashMs !== null && work.crashMs + 2 * JOB_MS < atMs ? work.crashMs : null,
    notReached: [{ service: null, package: null, line: null, dueMs: atMs, reachedMs: atMs, limit: 'refusal', refusal }],
  };
}

const UNITS = [
  ['days', DAY_MS],
  ['h', 3_600_000],
  ['min', 60_000],
] as const;

function describeTime(ms: number): string {
  const [unit, unitMs] = UNITS.find(([, each]) => ms >= 2 * each) ?? ['s', 1000];
  return `${Math.round(ms / unitMs)} ${unit}`;
}

/** Continues "not tested: ". */
export function describeUnreached({ service, package: name, line, dueMs, reachedMs, limit, refusal }: UnreachedWork): string {
  if (limit === 'refusal') return `periodic work from ${describeTime(reachedMs)} on: ${refusal}`;
  const owner = [service === 'default' ? null : service, name, line].filter((part) => part !== null).join(', ');
  const why = limit === 'day' ? 'the search looks a day ahead' : 'the budget of steps does not reach that far';
  if (dueMs === null) return `any scheduled job (${owner}) that is due later than ${describeTime(reachedMs)}: ${why}`;
  return `a timer (${owner}) that is due after ${describeTime(dueMs)}: ${why}`;
}
