/** What `checkProgram` searches, from its options and from the variables of the environment. */
import { LightconeError, type OptionFields } from '../../core/index.ts';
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
}

export const SEARCH_OF_TEST_FIELDS: OptionFields<SearchOfTest> = { ...SEED_FIELDS, keepGoing: 'refuse', until: 'refuse' };

function whyRefused(hasOperations: boolean, { seeds, keepGoing, until }: SearchOfTest): string | null {
  if (keepGoing !== undefined && typeof keepGoing !== 'boolean')
    return `\`keepGoing\` must be true or false, not ${JSON.stringify(keepGoing)}`;
  if (until !== undefined && until !== 'covered') return `\`until\` must be 'covered', not ${JSON.stringify(until)}`;
  if (until !== undefined && seeds !== undefined) return '`until` and `seeds` do not go together: leave one out';
  if (hasOperations || (keepGoing === undefined && until === undefined)) return null;
  return `\`${until === undefined ? 'keepGoing' : 'until'}\` is for programs with \`operations\`: leave it out`;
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
    skipComparison: only === undefined && (repeatsSeed() || !isFirstShard()),
    only,
    untilCovered,
    limitMs: untilCovered && options.until === undefined ? timeLimitMs() : Number.POSITIVE_INFINITY,
  };
}
