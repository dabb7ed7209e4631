/**
 * Runs the seeds of a user's program in this thread and in others. A thread is replaced once it is spent, because a service may leave
 * memory behind that only the end of its thread frees.
 */
import { availableParallelism } from 'node:os';
import {
  hasStayedInUtc,
  type ReleaseOptions,
  type RunOptions,
  type RunSeeds,
  type SearchedProgram,
  seedsInThisThread,
  sharePreparation,
} from '../../services/simulated-runner/index.ts';
import { noResults } from '../../simulator/index.ts';
import type { ProgramThreadData } from './program-thread.ts';
import { type SeedThreads, searchInThreads } from './seed-threads.ts';
import { restoreTimeZone, threadScript } from './simulation-pool.ts';
import { isSpent } from './spent-thread.ts';

/** Most bugs show within a few seeds, and to start a thread takes longer than those. */
const FIRST_SEEDS = 10;

export function seedsInThreads(
  file: string,
  simulated: SearchedProgram,
  options: RunOptions,
  threads = availableParallelism(),
  release: ReleaseOptions = {},
): RunSeeds {
  const here = seedsInThisThread(simulated, options);
  return async (range) => {
    const { TZ } = process.env;
    const { reportedDeadlockTables } = range;
    const pool: SeedThreads = {
      script: threadScript('program-thread'),
      data: {
        file,
        options,
        release,
        reportedDeadlockTables,
        preparation: sharePreparation(simulated),
      } satisfies ProgramThreadData,
      runHere: (seed) => here({ firstSeed: seed, seeds: 1, reportedDeadlockTables }),
      // Known only after the first seeds.
      get threads() {
        return hasStayedInUtc() ? threads : 1;
      },
      isWorthThreads(runs) {
        if (runs < FIRST_SEEDS) return false;
        // Threads share it: none may find another one, or leave another one behind.
        process.env.TZ = 'UTC';
        return true;
      },
      isSpent,
      keepGoing: options.keepGoing === true,
    };
    try {
      return await searchInThreads(pool, range, noResults(simulated.subject));
    } finally {
      restoreTimeZone(TZ);
    }
  };
}
