/** A verdict needs a run that repeats. These functions run a seed again, and say where it differs. */
import { type Plan, type RunResult, type Subject, simulate } from '../../../simulator/index.ts';
import { inTurn } from '../run/simulation.ts';
import { describeFirstDifference, RunLog } from './first-difference.ts';
import { disturbed } from './seeds/disturbance.ts';

export const KEEP_STATE = 'if the definition keeps data in variables of its module, move it into `state`';

interface LoggedRun {
  readonly result: RunResult;
  readonly log: RunLog;
}

const isSameRun = (a: RunResult, b: RunResult): boolean => a.hash === b.hash && a.violation?.invariant === b.violation?.invariant;

function simulateLogged(subject: Subject, plan: Plan): LoggedRun {
  const log = new RunLog(plan);
  return { result: simulate(subject, plan, { observer: log }), log };
}

export const notRepeated = (seed: number, where = ''): string =>
  `seed ${seed} does not repeat${where}: something in the program leaves the simulation`;

const outcomeOf = ({ violation, steps }: RunResult): string =>
  `${violation === null ? 'passed' : `failed (${violation.message.split('\n', 1)[0]})`} after ${steps} steps`;

function describeDifference(one: LoggedRun, other: LoggedRun, first: RunResult, next: RunResult): string {
  return describeFirstDifference(one.log, other.log) || `. The first run ${outcomeOf(first)}, and the next ${outcomeOf(next)}`;
}

/** Null if the seed repeats. `first` is an earlier run, which has no log: if it differs, a third run is compared with the second. */
async function differenceOf(subject: Subject, plan: () => Plan, first: RunResult): Promise<string | null> {
  const run = (): Promise<LoggedRun> => inTurn(() => simulateLogged(subject, plan()));
  const one = await run();
  return isSameRun(first, one.result) ? null : describeDifference(one, await run(), first, one.result);
}

/** Null if the seed repeats. `first` is an earlier run of it. */
export async function whyNotRepeated(subject: Subject, seed: number, plan: () => Plan, first: RunResult): Promise<string | null> {
  const difference = await differenceOf(subject, plan, first);
  return difference === null ? null : notRepeated(seed) + difference;
}

/** The same for a seed that has passed. `earlier` is the seed's own run, whose plan may have been another: it only saves a run if it is the same. */
export async function whyPassNotRepeated(subject: Subject, seed: number, plan: () => Plan, earlier?: RunResult): Promise<string | null> {
  const run = (): Promise<LoggedRun> => inTurn(() => simulateLogged(subject, plan()));
  const one = await run();
  if (earlier !== undefined && isSameRun(earlier, one.result)) return null;
  const other = await run();
  return isSameRun(one.result, other.result) ? null : notRepeated(seed) + describeDifference(one, other, one.result, other.result);
}

/** For a seed that differed when it was slowed down at random. */
export async function whyUnsteady(subject: Subject, seed: number, plan: () => Plan): Promise<string> {
  const calm = await inTurn(() => simulateLogged(subject, plan()));
  const slow = await inTurn(() => disturbed(() => simulateLogged(subject, plan())));
  return notRepeated(seed, ' in a process that is slow') + describeFirstDifference(calm.log, slow.log);
}

/** Only the very first run cannot have seen what the definition's own code kept from another run. Null if `first` still repeats. */
export async function whyStateLeaks(subject: Subject, seed: number, plan: () => Plan, first: RunResult): Promise<string | null> {
  const difference = await differenceOf(subject, plan, first);
  return difference === null ? null : `seed ${seed} does not repeat: ${KEEP_STATE}${difference}`;
}
