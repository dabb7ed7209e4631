/** The settings of a node of the proof-of-work chain. */
import { LightconeError } from '../../base/core/index.ts';
import { type Rules, rulesOf } from './rules.ts';

export interface ChainConfig {
  readonly rules: Rules;
  /** The depth at which a payment is confirmed. 1 is the block itself. */
  readonly confirmations: number;
  /** The hash power: the number of headers that this node tries in each `tickUs`. 0: it does not mine. */
  readonly power: number;
  readonly tickUs: number;
  /** The intended time between two blocks of the whole network. */
  readonly intervalUs: number;
  readonly firstDifficulty: number;
  /** The number of blocks between two changes of the difficulty. */
  readonly retargetEvery: number;
  /** A block whose time is further ahead of this node's clock must wait. */
  readonly futureUs: number;
  /** The interval at which a node announces what it has. */
  readonly announceUs: number;
  /** The maximum number of blocks that wait for their parents, and of transactions that wait to be mined. */
  readonly maxOrphans: number;
  readonly maxMempool: number;
  /** A new block template starts at a random nonce out of this many. The draw is the seed of the mining lottery. */
  readonly luck: number;
}

export const defaultChainConfig: ChainConfig = {
  rules: rulesOf('none', 1),
  confirmations: 6,
  power: 1,
  tickUs: 10_000,
  intervalUs: 100_000,
  firstDifficulty: 40,
  retargetEvery: 40,
  futureUs: 10_000_000,
  announceUs: 50_000,
  maxOrphans: 64,
  maxMempool: 256,
  luck: 1_000_000,
};

/**
 * Checks the settings.
 * @throws LC_USAGE that names the first number out of range
 */
export function checkChainConfig(config: ChainConfig): void {
  const least: { readonly [name in keyof ChainConfig]?: number } = {
    confirmations: 1,
    power: 0,
    tickUs: 1,
    intervalUs: 1,
    firstDifficulty: 1,
    retargetEvery: 1,
    futureUs: 0,
    announceUs: 1,
    maxOrphans: 1,
    maxMempool: 1,
    luck: 1,
  };
  for (const [name, min] of Object.entries(least)) {
    const given = config[name as keyof ChainConfig] as number;
    if (!Number.isSafeInteger(given) || given < min)
      throw new LightconeError('LC_USAGE', `nakamoto's ${name} is a whole number of at least ${min}, not ${given}`, { name, value: given });
  }
}
