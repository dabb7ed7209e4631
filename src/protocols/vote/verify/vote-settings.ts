/** The settings of a simulated vote, in milliseconds and plain words. */
import type { NodeId, Random } from '../../../base/core/index.ts';
import { type Settings, settingsOf } from '../../../simulator/index.ts';
import { defaultVoteConfig, type VoteConfig } from '../index.ts';

export interface VoteSettings {
  /** How long an asker tries. */
  readonly timeoutMs: number;
  readonly patienceMs: number;
  readonly retryMs: number;
  /** The lifetime of a question. */
  readonly lifetimeMs: number;
  /** The maximum difference between clocks. */
  readonly skewMs: number;
  /** The number of times in eight that a service is ready. */
  readonly readyInEight: number;
  /** The time that a client waits for one node. */
  readonly attemptMs: number;
  readonly giveUpMs: number;
}

export const defaultVoteSettings: VoteSettings = {
  timeoutMs: 300,
  patienceMs: 60,
  retryMs: 40,
  lifetimeMs: 60_000,
  skewMs: 2_000,
  readyInEight: 6,
  attemptMs: 500,
  giveUpMs: 2500,
};

/** @throws LC_USAGE naming a setting that the vote does not have or that has another type */
export const voteSettings = settingsOf('vote', defaultVoteSettings);

export function drawVoteSettings(random: Random): Settings {
  const timeoutMs = random.pick([60, 100, 300]);
  return {
    timeoutMs,
    patienceMs: Math.floor(timeoutMs / random.pick([3, 5, 20])),
    retryMs: Math.floor(timeoutMs / random.pick([4, 8, 20])),
    // Short lives end while messages are under way or a clock is wrong.
    ...random.pick([
      { lifetimeMs: 3_600_000, skewMs: 3_600_000 },
      { lifetimeMs: 3_600_000, skewMs: 3_600_000 },
      { lifetimeMs: timeoutMs, skewMs: 0 },
      { lifetimeMs: 4 * timeoutMs, skewMs: 500 },
    ]),
    readyInEight: random.pick([4, 6, 6, 7, 8]),
    attemptMs: Math.floor((timeoutMs * 3) / 2),
    giveUpMs: 6 * timeoutMs,
  };
}

/** Returns the number of Byzantine voters that the group tolerates. */
export const faultsOf = (nodes: number): number => Math.floor((nodes - 1) / 3);

export function voteConfigOf(settings: Settings, voters: readonly NodeId[]): VoteConfig {
  const { timeoutMs, patienceMs, retryMs, lifetimeMs, skewMs, readyInEight } = voteSettings(settings);
  return {
    ...defaultVoteConfig,
    voters,
    faults: faultsOf(voters.length),
    timeoutUs: timeoutMs * 1000,
    patienceUs: patienceMs * 1000,
    retryUs: retryMs * 1000,
    lifetimeUs: lifetimeMs * 1000,
    skewUs: skewMs * 1000,
    readiness: { ready: readyInEight, of: 8 },
  };
}
