/** The entry point of a thread that runs some seeds of a user's program. What the program loads goes with the thread. */
import { type RunOptions, seedsInThisThread } from '../../services/simulated-runner/index.ts';
import { serveSeeds } from './seed-threads.ts';
import { isSpent } from './spent-thread.ts';
import { loadThreadProgram, type ThreadProgram } from './thread-program.ts';

export interface ProgramThreadData extends ThreadProgram {
  readonly options: RunOptions;
  readonly reportedDeadlockTables?: readonly string[] | undefined;
}

await serveSeeds(async ({ options, reportedDeadlockTables, ...program }: ProgramThreadData) => {
  const run = seedsInThisThread(await loadThreadProgram(program), options);
  return (seed) => run({ firstSeed: seed, seeds: 1, reportedDeadlockTables });
}, isSpent);
