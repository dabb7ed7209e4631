/** How many replicas a request waits for. */
import { LightconeError, type Value } from '../../base/core/index.ts';

export interface Level {
  /** Servers that are asked: the first ones on the ring. */
  readonly copies: number;
  /** Answers that a read waits for. */
  readonly reads: number;
  /** Replicas that have a write on disk before it is acknowledged. */
  readonly writes: number;
  /** Only the servers that keep the key count, and none that stands in for them. */
  readonly strict: boolean;
}

export const levelNames = ['strong', 'read-optimised', 'write-optimised', 'balanced', 'fast'] as const;
export type LevelName = (typeof levelNames)[number];

/**
 * The level for `copies` replicas of each key. Of the first three, a read sees every acknowledged write of the same level.
 * @throws LC_USAGE
 */
export function levelOf(level: Value, copies: number): Level {
  const majority = Math.floor(copies / 2) + 1;
  switch (level) {
    case 'strong':
      return { copies, reads: majority, writes: majority, strict: true };
    case 'read-optimised':
      return { copies, reads: 1, writes: copies, strict: true };
    case 'write-optimised':
      return { copies, reads: copies, writes: 1, strict: true };
    case 'balanced':
      return { copies, reads: majority, writes: majority, strict: false };
    case 'fast':
      return { copies, reads: 1, writes: 1, strict: false };
  }
  const { reads, writes, strict = true } = (level ?? {}) as { readonly [name: string]: Value };
  const fits = (count: Value | undefined): count is number =>
    Number.isInteger(count) && (count as number) >= 1 && (count as number) <= copies;
  if (fits(reads) && fits(writes) && typeof strict === 'boolean') return { copies, reads, writes, strict };
  throw new LightconeError(
    'LC_USAGE',
    `there is no level ${JSON.stringify(level)}: use ${levelNames.join(', ')}, or { reads, writes } with numbers from 1 to ${copies}`,
    { level },
  );
}

/** Whether such a read sees every write that was acknowledged at the other level. */
export const sees = (read: Level, write: Level): boolean =>
  read.strict && write.strict && read.reads + write.writes > Math.max(read.copies, write.copies);
