/** The entry point of a thread that runs some seeds of a user's program. What the program loads goes with the thread. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type RunOptions, searchedProgram, seedsInThisThread } from '../../programs/index.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import { serveSeeds } from './seed-threads.ts';

export interface ProgramThreadData {
  readonly file: string;
  readonly options: RunOptions;
}

await serveSeeds(async ({ file, options }: ProgramThreadData) => {
  const run = seedsInThisThread(searchedProgram(await defaultExportOf(file), file, pathToFileURL(resolve(file))), options);
  return (seed) => run({ firstSeed: seed, seeds: 1 });
});
