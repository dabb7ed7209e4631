/** Decides when a search on real processes gets further sessions, and how many (docs/decisions/035-real-processes.md). */
import { availableParallelism } from 'node:os';
import { countWorthwhileWorkers } from '../../experiments/index.ts';
import type { Comparison } from '../../race-search/index.ts';
import type { Limits } from '../limits.ts';
import type { RealProgram } from '../program.ts';
import type { ParallelOptions } from '../results.ts';
import type { RealRunner } from '../run/runner.ts';
import type { SharedSetup } from '../run/saved-setup.ts';
import type { Session } from '../run/session.ts';
import { SessionPool } from './session-pool.ts';

const MOST_BY_DEFAULT = 4;
/** Searches of about a minute or less do without further servers, however fast these start. */
const LEAST_START_COST_MS = 15_000;
/** For the servers and all instances of a session. */
const SESSION_BYTES = 2 * 2 ** 30;

/** Null if sessions of the program can be kept apart, as far as that is known before it runs. */
export function whyOneSession({ databases, recording }: RealProgram, isFenced: boolean): string | null {
  if (!isFenced) return 'without the fence, workers would share ports and files';
  if (databases.some(({ serverUrl }) => serverUrl !== undefined)) return 'workers would share the server of --database';
  return recording?.tests === undefined ? null : "the project's tests run in one order";
}

export interface FirstSession {
  readonly session: Session;
  readonly runner: RealRunner;
  readonly limits: Limits;
  readonly sharedSetup: SharedSetup | null;
}

/** The number of workers for a search that begins now, as a function of the share that is done. */
function defaultCountOf({ startMs, launchMs }: Session, runsSetup: boolean): (share: number) => number {
  const beginMs = Date.now();
  const startCostMs = Math.max(LEAST_START_COST_MS, runsSetup ? beginMs - startMs : launchMs);
  const most = Math.min(MOST_BY_DEFAULT, availableParallelism(), 1 + Math.floor(process.availableMemory() / SESSION_BYTES));
  return (share) => Math.min(most, countWorthwhileWorkers(share, Date.now() - beginMs, startCostMs));
}

export async function compareInSessions(
  comparison: Comparison,
  { session, runner, limits, sharedSetup }: FirstSession,
  options: ParallelOptions,
  onProgress: () => boolean,
): Promise<void> {
  let isStopped = false;
  const goesOn = (): boolean => {
    isStopped ||= !onProgress();
    return !isStopped;
  };
  const isOver = (): boolean => isStopped || comparison.isFinished;
  const defaultCount = defaultCountOf(session, sharedSetup === null);
  const count = (): number => options.workers ?? defaultCount(comparison.share);
  // A replay waits for the jobs of a request only as long as its survey has shown them to take, so a recording is surveyed in its order.
  const canReplay = (): boolean => runner.states === undefined || comparison.coverage.rounds?.length !== 0;
  const wantsWorkers = (): boolean => count() > 1 && canReplay();

  await runner.run(comparison.run(wantsWorkers), goesOn);
  if (isOver()) return;
  const pool = new SessionPool(runner, options, {
    sharedSetup,
    skipsTime: session.deployment.clock.obstacle === null,
    quick: !session.watchesLonger,
  });
  const closePool = (): void => void pool.close();
  try {
    session.signal.throwIfAborted();
    session.signal.addEventListener('abort', closePool);
    await comparison.runInParallel(pool.start(count()), goesOn);
    limits.ofOtherSessions = await pool.collectLimits();
  } catch (error) {
    throw session.signal.aborted ? session.signal.reason : error;
  } finally {
    session.signal.removeEventListener('abort', closePool);
    await pool.close();
  }
  if (!isOver()) await runner.run(comparison.run(), goesOn);
}
