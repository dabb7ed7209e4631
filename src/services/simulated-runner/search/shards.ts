/** Splits a range of seeds over the jobs of a CI run. Each job takes one block, and the blocks cover each seed exactly once. */
import { LightconeError } from '../../../base/core/index.ts';

export interface Shard {
  /** From 1 to `count`. */
  readonly index: number;
  readonly count: number;
}

interface Seeds {
  readonly firstSeed: number;
  readonly seeds: number;
}

/** Reads `2/4`. `place` is the option or variable that gave it. Throws LC_USAGE. */
export function parseShard(text: string, place: string): Shard {
  const [index = 0, count = 0] = /^(\d{1,6})\/(\d{1,6})$/.exec(text)?.slice(1).map(Number) ?? [];
  if (index >= 1 && index <= count) return { index, count };
  const expected = 'the number of this job, counted from 1, and the number of jobs, such as 2/4';
  throw new LightconeError('LC_USAGE', `${place} takes ${expected}, not ${JSON.stringify(text)}`, { given: text });
}

/** The blocks differ by at most one seed. With fewer seeds than jobs, some are empty. */
export function seedsOfShard({ firstSeed, seeds }: Seeds, { index, count }: Shard): Seeds {
  const before = (job: number): number => Math.floor((seeds * (job - 1)) / count);
  return { firstSeed: firstSeed + before(index), seeds: before(index + 1) - before(index) };
}
