/**
 * How often a read finds the newest write some time after it was acknowledged, from how long messages take: the model WARS
 * of Bailis et al. 2012 (probabilistically bounded staleness), by simulation.
 */
import { checkFields, type OptionFields, Random } from '../../base/core/index.ts';

/** Draws how long a message takes, in milliseconds. */
export type MessageTime = (random: Random) => number;

export interface MessageTimes {
  readonly write: MessageTime;
  readonly acknowledgement: MessageTime;
  readonly read: MessageTime;
  readonly answer: MessageTime;
}

export interface ReadAfterWrite {
  readonly nodes: number;
  /** Answers that a read waits for, and acknowledgements that a write waits for. */
  readonly reads: number;
  readonly writes: number;
  readonly times: MessageTimes;
  /** The time from the write's acknowledgement to the start of the read. The default is 0. */
  readonly afterMs?: number;
  /**
   * A read is fresh if it finds one of this many newest writes. Each write began when the previous one was acknowledged. The
   * default is 1.
   */
  readonly versions?: number;
  readonly trials?: number;
}

const QUESTION_FIELDS: OptionFields<ReadAfterWrite> = {
  nodes: 'refuse',
  reads: 'refuse',
  writes: 'refuse',
  times: 'refuse',
  afterMs: 'refuse',
  versions: 'refuse',
  trials: 'refuse',
};

const TRIALS = 100_000;

/** Draws message times from your own measurements. */
export const measuredTime =
  (milliseconds: readonly number[]): MessageTime =>
  (random) =>
    random.pick(milliseconds);

/** A Pareto distribution for a share of the messages, and an exponential one for the others. */
const fitted =
  (share: number, leastMs: number, shape: number, rate: number): MessageTime =>
  (random) => {
    const pareto = random.chance(share * 1e6);
    const drawn = (random.u32() + 1) / 2 ** 32;
    return pareto ? leastMs * drawn ** (-1 / shape) : -Math.log(drawn) / rate;
  };

const same = (write: MessageTime, other: MessageTime): MessageTimes => ({ write, acknowledgement: other, read: other, answer: other });
const ssd = fitted(0.9122, 0.235, 10, 1.66);

/** The distributions that Bailis et al. 2012 (table 3) fitted to stores in production. */
export const publishedTimes = {
  'LinkedIn, SSDs': same(ssd, ssd),
  'LinkedIn, disks': same(fitted(0.38, 1.05, 1.51, 0.183), ssd),
  Yammer: same(fitted(0.939, 3, 3.35, 0.0028), fitted(0.982, 1.5, 3.8, 0.0217)),
} as const satisfies { readonly [name: string]: MessageTimes };

/** The share of the reads that see the newest write, or one of the newest `versions`. */
export function freshShare(question: ReadAfterWrite): number {
  checkFields('freshShare', question, QUESTION_FIELDS);
  const { trials = TRIALS } = question;
  const random = new Random(1, 'read-after-write');
  let fresh = 0;
  for (let i = 0; i < trials; i++) if (isFresh(question, random)) fresh++;
  return fresh / trials;
}

function isFresh({ nodes, reads, writes, times, afterMs = 0, versions = 1 }: ReadAfterWrite, random: Random): boolean {
  const replicas = Array.from({ length: nodes }, (_, i) => i);
  let nowMs = 0;
  const arrivals = Array.from({ length: versions }, () => {
    const arrived = replicas.map(() => nowMs + times.write(random));
    nowMs = ascending(arrived.map((at) => at + times.acknowledgement(random)))[writes - 1] as number;
    return arrived;
  });
  const asked = replicas.map((replica) => {
    const at = nowMs + afterMs + times.read(random);
    return { answered: at + times.answer(random), knows: arrivals.some((arrived) => (arrived[replica] as number) <= at) };
  });
  const first = asked.sort((a, b) => a.answered - b.answered).slice(0, reads);
  return first.some(({ knows }) => knows);
}

const ascending = (list: readonly number[]): readonly number[] => [...list].sort((a, b) => a - b);
