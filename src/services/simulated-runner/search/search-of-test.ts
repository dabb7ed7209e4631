/** What `checkProgram` searches, from its options and from the variables of the environment. */
import { LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { PROGRAM_SEEDS, type ProgramSearch } from './search.ts';
import { ownOperationsOf, type SearchedProgram } from './searched-program.ts';
import {
  isFirstShard,
  LAST_SEED,
  repeatedFinding,
  repeatsSeed,
  SEED_FIELDS,
  type SeedsOfTest,
  seedsOfTest,
  timeLimitMs,
} from './seeds-of-test.ts';

export interface SearchOfTest extends SeedsOfTest {
  /** The search goes on after a finding, and the error lists all of them. The default is true without `check`. */
  readonly keepGoing?: boolean | undefined;
  /** `'covered'`: the search has no time limit, and ends when it has covered each pair, request and family of faults. */
  readonly until?: 'covered' | undefined;
  /** What would be listed under "To review" is a finding. */
  readonly strict?: boolean | undefined;
}

export const SEARCH_OF_TEST_FIELDS: OptionFields<SearchOfTest> = { ...SEED_FIELDS, keepGoing: 'refuse', until: 'refuse', strict: 'refuse' };

function whyRefused(hasOperations: boolean, { seeds, keepGoing, until, strict }: SearchOfTest): string | null {
  for (const [name, value] of Object.entries({ keepGoing, strict }))
    if (value !== undefined && typeof value !== 'boolean') return `\`${name}\` must be true or false, not ${JSON.stringify(value)}`;
  if (until !== undefined && until !== 'covered') return `\`until\` must be 'covered', not ${JSON.stringify(until)}`;
  if (until !== undefined && seeds !== undefined) return '`until` and `seeds` do not go together: leave one out';
  const [given] = Object.entries({ until, keepGoing, strict }).find(([, value]) => value !== undefined) ?? [];
  if (hasOperations || given === undefined) return null;
  return `\`${given}\` is for programs with \`operations\`: leave it out`;
}

/** Throws LC_USAGE. */
export function searchOfTest(simulated: SearchedProgram, options: SearchOfTest): ProgramSearch & { readonly limitMs: number } {
  const definition = ownOperationsOf(simulated);
  const refusal = whyRefused(definition !== null, options);
  if (refusal !== null) throw new LightconeError('LC_USAGE', `checkProgram: ${refusal}`);
  const { firstSeed, seeds } = seedsOfTest(options, PROGRAM_SEEDS);
  const only = definition?.compare === true && !repeatsSeed() ? repeatedFinding() : undefined;
  const untilCovered = options.seeds === undefined && !repeatsSeed() && only === undefined;
  return {
    firstSeed,
    seeds: untilCovered && definition !== null ? LAST_SEED - firstSeed + 1 : seeds,
    keepGoing: options.keepGoing,
    strict: options.strict,
    skipComparison: only === undefined && (repeatsSeed() || !isFirstShard()),
    only,
    untilCovered,
    limitMs: untilCovered && options.until === undefined ? timeLimitMs() : Number.POSITIVE_INFINITY,
  };
}
