/** Which seeds `simulate` runs, for how long, and in how many threads. */
import { availableParallelism } from 'node:os';
import { parseShard, seedsOfShard } from '../../services/simulated-runner/index.ts';
import { untilMs } from '../findings/search-options.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';

export const LAST_SEED = 4_294_967_295;
/** The time after which a search ends that was given neither a number of seeds nor a time. */
export const DEFAULT_LIMIT_MS = 15_000;

export interface SeedsAsked {
  readonly firstSeed: number;
  readonly seeds: number;
  /** The seeds in words. */
  readonly which: string;
  readonly limitMs: number;
  /** The limit is the default one, so a search that reaches it says so. */
  readonly isDefaultLimit: boolean;
  readonly threads: number;
}

/** The part of the seeds that `--shard` asks for, or all of them. */
function shardAsked(args: Arguments, all: Pick<SeedsAsked, 'firstSeed' | 'seeds'>): typeof all {
  const text = args.text('shard');
  if (text === undefined) return all;
  const shard = parseShard(text, '--shard');
  if (!args.has('seeds')) throw usageError(`--shard ${text} splits the seeds of all jobs: add their number, such as --seeds 1000`);
  if (all.seeds < shard.count)
    throw usageError(`--seeds ${all.seeds} leave a job of --shard ${text} without a seed: take at least ${shard.count}`, { given: text });
  return seedsOfShard(all, shard);
}

/** `--seed` is the first one, and the only one unless `--seeds` or `--until` ask for more. Without all three, `preset` seeds run. */
export function seedsAsked(args: Arguments, preset: number, hasDefaultLimit = true): SeedsAsked {
  const first = args.integer('seed') ?? 1;
  const until = args.text('until');
  const left = LAST_SEED - first + 1;
  const count = args.integer('seeds') ?? (until !== undefined ? left : args.has('seed') ? 1 : preset);
  if (count > left)
    throw usageError(`--seeds ${count} from --seed ${first} on go beyond the last seed, ${LAST_SEED}: take fewer`, { asked: count });
  const { firstSeed, seeds } = shardAsked(args, { firstSeed: first, seeds: count });
  const isDefaultLimit = hasDefaultLimit && !['seed', 'seeds', 'until', 'only'].some((name) => args.has(name));
  const limitMs =
    until !== undefined && until !== 'covered' ? untilMs(until) : isDefaultLimit ? DEFAULT_LIMIT_MS : Number.POSITIVE_INFINITY;
  const range = until !== undefined && !args.has('seeds') ? `from ${firstSeed} on` : `${firstSeed} to ${firstSeed + seeds - 1}`;
  const which = seeds === 1 ? `seed ${firstSeed}` : `seeds ${range}`;
  return { firstSeed, seeds, which, limitMs, isDefaultLimit, threads: args.integer('parallel') ?? availableParallelism() };
}
