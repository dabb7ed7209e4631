/**
 * `checkProgram`: searches for a bug of a program within a test. It works with any test runner: any verdict but a pass throws,
 * with what happened and the line that repeats it.
 */

import { pathToFileURL } from 'node:url';
import type { OptionFields } from '../../core/index.ts';
import { callersOf } from '../../runner/index.ts';
import type { JudgedCampaign } from '../../simulation/index.ts';
import { PROGRAM_FIELDS, type ProgramDefinition } from '../definition/definition.ts';
import { checkDefinitionFields } from '../definition/deployment.ts';
import { OPERATIONS_FIELDS, type OperationsDefinition } from '../definition/operations.ts';
import { deniedCalls } from '../runtime/container/denials.ts';
import { failureInWords } from './failure-message.ts';
import { PROGRAM_SEEDS, searchProgram } from './search.ts';
import { searchedProgram } from './searched-program.ts';
import {
  againInWords,
  errorAt,
  printCovered,
  printFaults,
  printPass,
  printReplicas,
  SEED_FIELDS,
  type SeedsOfTest,
  seedsOfTest,
  timeLimitMs,
  warnNotTested,
} from './seeds-of-test.ts';
import { takeTime } from './time-in-vitest.ts';

// While the file of the test is being loaded: once the test is defined, its time stands.
takeTime();

/** A relative `entry` is a path from the working directory. Each seed draws its own faults and workload. */
export interface CheckProgramOptions extends ProgramDefinition, SeedsOfTest {}

const CHECK_FIELDS: OptionFields<OperationsDefinition | CheckProgramOptions> = { ...OPERATIONS_FIELDS, ...PROGRAM_FIELDS, ...SEED_FIELDS };

/**
 * Simulates a Node.js service under the faults of many seeds, and resolves if it kept its promise. Throws an Error with a small
 * failing run if it did not, another Error if nothing was tested, and LC_NOT_SIMULATED if the program uses an API that is not
 * simulated. Without `seeds` it runs as many as fit into a minute, at most 200, and prints their number. Needs Node.js 24.
 *
 * @example
 * ```ts
 * import { checkProgram } from 'lightcone';
 * import type { ProgramDefinition } from 'lightcone/programs';
 *
 * declare const program: ProgramDefinition; // from defineProgram
 * await checkProgram({ ...program, seeds: 100 });
 * ```
 */
export function checkProgram<State = undefined>(options: OperationsDefinition<State> & SeedsOfTest): Promise<JudgedCampaign>;
/** The same for a key-value service. */
export function checkProgram(options: CheckProgramOptions): Promise<JudgedCampaign>;
export async function checkProgram(options: SeedsOfTest): Promise<JudgedCampaign> {
  checkDefinitionFields('checkProgram', '', options, CHECK_FIELDS);
  const { seed, seeds, ...definition } = options;
  const frames = callersOf(checkProgram);
  const range = seedsOfTest({ seed, seeds }, PROGRAM_SEEDS);
  const limitMs = seeds === undefined ? timeLimitMs() : Number.POSITIVE_INFINITY;
  const endMs = performance.now() + limitMs;
  const simulated = searchedProgram(definition, 'checkProgram', pathToFileURL(`${process.cwd()}/`));
  const searched = await searchProgram(simulated, { ...range, onSeed: () => performance.now() < endMs });
  const { engines } = simulated.subject;
  warnNotTested(simulated.subject.model === null && searched.verdict === 'pass' ? searched.result : simulated.subject);
  warnNotTested({ notTested: deniedCalls() });
  if (searched.verdict === 'pass') {
    if (seeds === undefined) printCovered(searched.result.runs, range.seeds, limitMs, simulated.subject);
    else printPass(searched.result.runs, simulated.subject);
    if (seeds === undefined || engines !== undefined) printFaults(searched.faultCoverage);
    printReplicas(searched.faultCoverage);
    return engines === undefined ? searched.result : { ...searched.result, engines };
  }
  const again = againInWords(searched.seed, frames, simulated.subject);
  const told =
    searched.verdict === 'unknown' ? `Nothing was tested: ${searched.reason}` : await failureInWords(simulated, searched.failure, again);
  throw errorAt(frames, `${told}\n\n${again}`);
}
