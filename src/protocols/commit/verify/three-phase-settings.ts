/** The settings of a simulated three-phase commit, in milliseconds and plain words. */
import type { Random } from '../../../base/core/index.ts';
import { type Settings, settingsOf } from '../../../simulator/index.ts';
import type { SiteSettings } from './commit-settings.ts';

export interface ThreePhaseSettings extends SiteSettings {
  /** A site counts as failed after this number of unanswered reminders. All delays together must be shorter. */
  readonly patience: number;
}

export const defaultThreePhaseSettings: ThreePhaseSettings = {
  retryMs: 100,
  patience: 6,
  snapshotEvery: 1000,
  votes: 'free',
  copies: 0,
  attemptMs: 400,
  giveUpMs: 4000,
  backoffMs: 30,
};

/** @throws LC_USAGE naming a setting that three-phase commit does not have or that has another type */
export const threePhaseSettings = settingsOf('3pc', defaultThreePhaseSettings);

export function drawThreePhaseSettings(random: Random): Settings {
  const votes = random.below(4) === 0 ? 'choose' : 'free';
  const [retryMs, patience] = random.pick([
    [100, 6],
    [60, 10],
    [150, 5],
  ]) as [number, number];
  return {
    retryMs,
    patience,
    snapshotEvery: random.pick([0, 50, 1000]),
    votes,
    copies: votes === 'choose' ? random.pick([1, 2, 2]) : random.pick([0, 0, 2, 3]),
    attemptMs: random.pick([100, 400]),
  };
}
