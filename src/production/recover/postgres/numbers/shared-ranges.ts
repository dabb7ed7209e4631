/**
 * The numbers that a sequence gave out on both sides, whether or not a row has them. A sequence logs the end of the numbers that it
 * reserves: its cache and 32 more (SEQ_LOG_VALS in sequence.c). A promoted standby begins after the last reservation before the fork,
 * while the old primary first uses that reservation up.
 */
import type { DrawnRange, SequenceState } from '../sequences.ts';
import type { SequenceLog } from '../wal/since-fork.ts';

const LOGGED_AHEAD = 32n;

export type Range = readonly [low: bigint, high: bigint];

export interface SequenceSide {
  readonly state: Pick<SequenceState, 'last' | 'step' | 'cache' | 'start'>;
  readonly log: SequenceLog | undefined;
  readonly wasPromoted: boolean;
}

const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const max = (a: bigint, b: bigint): bigint => (a > b ? a : b);

/** The numbers that a side may have given out, multiplied by `sign` so that they ascend. */
function givenOut({ state, log, wasPromoted }: SequenceSide, sign: bigint): Range | null {
  if (log === undefined && (wasPromoted || state.last === null)) return null;
  const step = sign * BigInt(state.step);
  const reserved = (BigInt(state.cache) + LOGGED_AHEAD - 1n) * step;
  const last = state.last === null ? sign * BigInt(state.start) - step : sign * BigInt(state.last);
  if (log === undefined) return [last - reserved, last];
  const [lowest, highest] = sign > 0n ? [log.lowest, log.highest] : [-log.highest, -log.lowest];
  const wasSetBack = highest > last + reserved + step;
  return [lowest - (wasPromoted ? reserved : 2n * reserved + step), wasSetBack ? highest : last];
}

/** `drawn` are the numbers that a recovery took from the winner, which no client got. The result has no signs, like the tokens of a row. */
export function sharedRanges(loser: SequenceSide, winner: SequenceSide, drawn: readonly DrawnRange[]): readonly Range[] {
  const sign = loser.state.step.startsWith('-') ? -1n : 1n;
  const [own, other] = [givenOut(loser, sign), givenOut(winner, sign)];
  if (own === null || other === null || (loser.log === undefined && winner.log === undefined)) return [];
  const step = sign * BigInt(winner.state.step);
  const high = min(own[1], other[1]);
  let low = max(own[0], other[0]);
  const ranges: Range[] = [];
  const gaps = drawn.map(([first, last]): Range => [sign * BigInt(first), sign * BigInt(last)]).sort(([a], [b]) => Number(a - b));
  for (const [first, last] of gaps) {
    ranges.push([low, min(high, first - step)]);
    low = max(low, last + step);
  }
  ranges.push([low, high]);
  // With a step above 1, a value may stand for the block below it or above it, which a client gives out from memory.
  return ranges
    .filter(([from, to]) => from <= to)
    .map(([from, to]): Range => [from - step + 1n, to + step - 1n])
    .map(([from, to]) => (to < 0n ? [-to, -from] : [max(from, 1n), to]));
}

export const isWithin = (ranges: readonly Range[], number: bigint): boolean =>
  ranges.some(([low, high]) => low <= number && number <= high);
