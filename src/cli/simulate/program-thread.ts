/** The entry point of a thread that runs some seeds of a user's program. What the program loads goes with the thread. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import {
  adoptPreparation,
  type ReleaseOptions,
  type RunOptions,
  type SharedPreparation,
  searchedProgram,
  seedsInThisThread,
} from '../../services/simulated-runner/index.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import { serveSeeds } from './seed-threads.ts';
import { isSpent } from './spent-thread.ts';

export interface ProgramThreadData {
  readonly file: string;
  readonly options: RunOptions;
  readonly release: ReleaseOptions;
  readonly reportedDeadlockTables?: readonly string[] | undefined;
  readonly preparation: SharedPreparation;
}

await serveSeeds(async ({ file, options, release, reportedDeadlockTables, preparation }: ProgramThreadData) => {
  const simulated = searchedProgram(await defaultExportOf(file), file, pathToFileURL(resolve(file)), release);
  await adoptPreparation(simulated, preparation);
  const run = seedsInThisThread(simulated, options);
  return (seed) => run({ firstSeed: seed, seeds: 1, reportedDeadlockTables });
}, isSpent);
