/** What the options of `simulate` ask of the search of a program. */
import { ownOperationsOf, parseShard, type SearchedProgram } from '../../services/simulated-runner/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { LAST_SEED, type SeedsAsked } from './seeds-asked.ts';

/** The time that a program with `operations` has to be covered, unless the options say otherwise. */
export const COVERAGE_LIMIT_MS = 600_000;

export interface SearchAsked extends SeedsAsked {
  readonly keepGoing: boolean;
  readonly skipComparison: boolean;
  readonly quick?: boolean;
  readonly skipSeeds?: boolean;
  readonly only: string | undefined;
  readonly untilCovered: boolean;
}

/** `what` names the protocol or the key-value program. */
export function refuseOptionsOfOperations(args: Arguments, what: string): void {
  const given = ['accept', 'keep-going', 'no-keep-going', 'no-remedies', 'only', 'quick', 'strict', 'time', 'upgrade-from'].find((name) =>
    args.has(name),
  );
  const option = args.text('until') === 'covered' ? 'until covered' : given;
  if (option !== undefined) throw usageError(`--${option} is for programs with \`operations\`, not for ${what}: leave it out`, { option });
}

function describeSeeds(seeds: SeedsAsked, untilCovered: boolean, hasComparison: boolean, isRollout: boolean): string {
  const which = untilCovered ? `seeds from ${seeds.firstSeed} on until all is covered` : seeds.which;
  if (isRollout) return `rollouts with ${which}${hasComparison ? ', then overlapping requests' : ''}`;
  return hasComparison ? `overlapping requests, then ${which}` : which;
}

export function searchAsked(file: string, simulated: SearchedProgram, seeds: SeedsAsked, args: Arguments): SearchAsked {
  const definition = ownOperationsOf(simulated);
  if (definition === null) {
    refuseOptionsOfOperations(args, file);
    return { ...seeds, keepGoing: false, skipComparison: true, only: undefined, untilCovered: seeds.isDefaultLimit };
  }
  const [only, until, shard] = [args.text('only'), args.text('until'), args.text('shard')];
  const hasComparison = definition.compare || definition.comparesRedelivery;
  if (only !== undefined && !hasComparison)
    throw usageError(
      `--only repeats a finding of the serial comparison, which ${file} does not have: add \`compare: true\`, or use --seed`,
    );
  if (until === 'covered' && args.has('seeds')) throw usageError('--until covered and --seeds do not go together: leave one out');
  const repeatsSeed = args.has('seed') && !args.has('seeds') && until === undefined;
  const skipComparison = repeatsSeed || (shard !== undefined && parseShard(shard, '--shard').index > 1);
  const untilCovered = seeds.isDefaultLimit || until === 'covered';
  const keepsGoingByDefault = definition.check === undefined && until !== 'violation' && !args.has('no-keep-going');
  // Without a database server, no statement shows a candidate. Only seeds test a `check` or a rollout.
  const quick = args.has('quick') && definition.compare && definition.databases.length > 0;
  const needsSeeds = definition.check !== undefined || simulated.rollouts !== undefined || args.has('seed') || args.has('seeds');
  return {
    ...seeds,
    ...(untilCovered && { seeds: LAST_SEED - seeds.firstSeed + 1 }),
    ...(seeds.isDefaultLimit && { limitMs: args.has('time') ? Number.POSITIVE_INFINITY : COVERAGE_LIMIT_MS }),
    which: describeSeeds(seeds, untilCovered, hasComparison && !skipComparison, simulated.rollouts !== undefined),
    skipSeeds: quick && !needsSeeds,
    quick,
    keepGoing: args.has('keep-going') || keepsGoingByDefault,
    skipComparison,
    only,
    untilCovered,
  };
}
