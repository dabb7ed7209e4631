/** The settings of a simulated proof-of-work chain, in milliseconds and plain words. */
import type { NodeId, Random } from '../../../base/core/index.ts';
import { type Settings, settingsOf } from '../../../simulator/index.ts';
import { type ChainConfig, defaultChainConfig, type Fork, rulesOf } from '../index.ts';

export interface ChainSettings {
  /** The number of blocks that confirm a payment, including its own block. */
  readonly confirmations: number;
  /** The intended time between two blocks of the whole network. */
  readonly intervalMs: number;
  /** The time between two attempts of a node. The number of hashes in each depends on its power. */
  readonly tickMs: number;
  readonly retargetEvery: number;
  readonly announceMs: number;
  readonly attemptMs: number;
  readonly giveUpMs: number;
  /** The hash power of each node, from node 1. Nodes beyond the list have 1. */
  readonly powers: readonly number[];
  /** The difference between versions 1 and 2 of the block rules: none, soft, hard, locks. */
  readonly fork: string;
  /** The nodes up to this one follow version 2, the others version 1. */
  readonly upgraded: number;
}

export const defaultChainSettings: ChainSettings = {
  confirmations: 8,
  intervalMs: 100,
  tickMs: 25,
  retargetEvery: 40,
  announceMs: 100,
  attemptMs: 500,
  giveUpMs: 12_000,
  powers: [],
  fork: 'none',
  upgraded: 0,
};

const forks: readonly Fork[] = ['none', 'soft', 'hard', 'locks'];

/** @throws LC_USAGE naming a setting that the chain does not have or that has another type */
export const chainSettings = settingsOf('nakamoto', defaultChainSettings, { choices: { fork: forks } });

export function drawChainSettings(random: Random): Settings {
  return { retargetEvery: random.pick([10, 40, 1000]), announceMs: random.pick([50, 100]) };
}

const powerOf = ({ powers }: ChainSettings, id: NodeId): number => powers[id - 1] ?? 1;

export function chainConfigOf(settings: ChainSettings, id: NodeId, peers: readonly NodeId[]): ChainConfig {
  const { confirmations, intervalMs, tickMs, retargetEvery, announceMs, fork, upgraded } = settings;
  const total = peers.reduce((sum, peer) => sum + powerOf(settings, peer), 0);
  return {
    ...defaultChainConfig,
    rules: rulesOf(fork as Fork, id <= upgraded ? 2 : 1),
    confirmations,
    power: powerOf(settings, id),
    tickUs: tickMs * 1000,
    intervalUs: intervalMs * 1000,
    firstDifficulty: Math.max(1, Math.round((total * intervalMs) / tickMs)),
    retargetEvery,
    announceUs: announceMs * 1000,
  };
}
