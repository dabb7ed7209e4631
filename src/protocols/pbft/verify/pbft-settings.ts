/** The settings of a simulated PBFT, with times in milliseconds. Missing settings have the defaults of PBFT. */
import type { Random } from '../../../base/core/index.ts';
import { type Settings, settingsOf } from '../../../simulator/index.ts';
import { type Authentication, defaultPbftConfig, type PbftConfig } from '../index.ts';

export interface PbftSettings {
  readonly authentication: Authentication;
  readonly viewTimeoutMs: number;
  readonly maxDoublings: number;
  /** The number of status messages in one view time-out. */
  readonly statusesPerTimeout: number;
  readonly checkpointEvery: number;
  /** The number of checkpoints between the watermarks. */
  readonly windowCheckpoints: number;
  readonly maxBatchRequests: number;
  readonly maxInFlight: number;
  /** The maximum number of clients whose last request a replica remembers. It refuses all others. */
  readonly maxSessions: number;
  /** True: clients read without ordering. */
  readonly readOnly: boolean;
  readonly attemptMs: number;
  readonly giveUpMs: number;
  /** The time for which a key is valid after the next one was announced. */
  readonly keyGraceMs: number;
}

export const defaultPbftSettings: PbftSettings = {
  authentication: 'channel',
  viewTimeoutMs: 300,
  maxDoublings: 3,
  statusesPerTimeout: 4,
  checkpointEvery: 64,
  windowCheckpoints: 2,
  maxBatchRequests: 16,
  maxInFlight: 4,
  maxSessions: 10_000,
  readOnly: true,
  attemptMs: 200,
  giveUpMs: 3000,
  keyGraceMs: 2000,
};

/** @throws LC_USAGE naming a setting that PBFT does not have or that has another type */
export const pbftSettings = settingsOf('PBFT', defaultPbftSettings, {
  choices: { authentication: ['channel', 'mac', 'signature'] },
});

export function pbftConfig(settings: PbftSettings): PbftConfig {
  const { authentication, viewTimeoutMs, maxDoublings, checkpointEvery, maxBatchRequests, maxInFlight, maxSessions } = settings;
  return {
    ...defaultPbftConfig,
    authentication,
    viewTimeoutUs: viewTimeoutMs * 1000,
    maxDoublings,
    statusUs: Math.floor((viewTimeoutMs * 1000) / settings.statusesPerTimeout),
    checkpointEvery,
    window: checkpointEvery * settings.windowCheckpoints,
    maxBatchRequests,
    maxInFlight,
    maxClients: maxSessions,
  };
}

export function drawPbftSettings(random: Random): Settings {
  const viewTimeoutMs = random.pick([200, 300, 300, 600]);
  return {
    // Proofs in the normal case are other code, and four events more for each message: some runs have them.
    authentication: random.pick(['channel', 'channel', 'channel', 'channel', 'mac', 'signature']),
    viewTimeoutMs,
    maxDoublings: random.pick([1, 3, 3]),
    statusesPerTimeout: random.pick([2, 4, 8]),
    checkpointEvery: random.pick([1, 4, 16, 64]),
    windowCheckpoints: random.pick([2, 2, 4]),
    maxBatchRequests: random.pick([1, 2, 16]),
    maxInFlight: random.pick([1, 2, 8]),
    readOnly: random.below(3) > 0,
    attemptMs: Math.floor(viewTimeoutMs / random.pick([1, 2, 3])),
    keyGraceMs: random.pick([1000, 4000]),
  };
}
