/** The voters, the number of Byzantine voters that the vote tolerates, and its time-outs and limits. */
import { LightconeError, type NodeId } from '../../base/core/index.ts';

export interface Electorate {
  /** The voters, ascending, without duplicates. */
  readonly voters: readonly NodeId[];
  /** The number of voters that may be Byzantine or silent. It must be less than a third (`voters.length >= 3 * faults + 1`). */
  readonly faults: number;
}

export interface VoteConfig extends Electorate {
  /** The time for which an asker waits for missing answers once it has enough. */
  readonly patienceUs: number;
  /** The time between two reminders. */
  readonly retryUs: number;
  /** The time after which an asker gives up. The question is then undecided. */
  readonly timeoutUs: number;
  /** The lifetime that an asker gives its question, by its own clock. Voters do not answer an expired question. */
  readonly lifetimeUs: number;
  /** The maximum difference between the clocks of askers and voters. */
  readonly skewUs: number;
  /**
   * The source of a voter's answer. `load`: the voter asks its host, `{ f: 'ready', question }`. `choose`: the answer is
   * drawn, and `ready` of `of` answers are yes.
   */
  readonly readiness: 'load' | { readonly ready: number; readonly of: number };
  /** Keep the statements of other nodes, to convict voters that contradict themselves. */
  readonly convicts: boolean;
  /**
   * The maximum number of questions that a voter remembers and answers. A voter must not forget a question, because it
   * could then contradict itself.
   */
  readonly maxQuestions: number;
  /** The maximum number of askers whose question, set or vote a node handles at the same time. */
  readonly maxPending: number;
}

export const defaultVoteConfig: Omit<VoteConfig, 'voters'> = {
  faults: 0,
  patienceUs: 500_000,
  retryUs: 200_000,
  timeoutUs: 3_000_000,
  lifetimeUs: 60_000_000,
  skewUs: 0,
  readiness: 'load',
  convicts: true,
  maxQuestions: 100_000,
  maxPending: 1000,
};

/**
 * The number of equal votes that decide. Any two sets of this size have an honest voter in common. It is 2f + 1 if n =
 * 3f + 1. With more voters, 2f + 1 would not be enough (Malkhi, Reiter 1998: masking needs (n + f + 1) / 2, rounded up).
 */
export const quorumOf = ({ voters, faults }: Electorate): number => Math.floor((voters.length + faults) / 2) + 1;

/** The number of voters that answer whatever the others do. */
export const expectedOf = ({ voters, faults }: Electorate): number => voters.length - faults;

/**
 * Checks an electorate.
 * @throws LC_USAGE that names the problem
 */
export function checkElectorate({ voters, faults }: Electorate): void {
  if (!Number.isInteger(faults) || faults < 0)
    throw new LightconeError('LC_USAGE', `f is a whole number from 0 on, not ${faults}`, { faults });
  if (voters.length < 3 * faults + 1)
    throw new LightconeError('LC_USAGE', `${faults} liars among ${voters.length} voters: at least ${3 * faults + 1} voters are needed`, {
      faults,
      voters: voters.length,
    });
  if (voters.some((voter, i) => i > 0 && voter <= (voters[i - 1] as NodeId)))
    throw new LightconeError('LC_USAGE', `voters must ascend, each named once: ${voters.join(', ')}`, { voters });
}
