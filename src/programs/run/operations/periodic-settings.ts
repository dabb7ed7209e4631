/** The settings of the plans of a program that has periodic work. Plans that earlier releases saved have none of them. */
import type { Settings } from '../../../simulation/index.ts';

/** Reached by each run that is aimed at a tick. */
export const TICK_GOAL = 'waited for periodic work';

export type PeriodicSettings = {
  /** How much longer than its timeout `eventually` waits, so that each job gets its ticks. Idle databases are woken less often. */
  readonly jobWaitMs: number;
  /** Present if the run is aimed at a tick: when its faults begin. Operations from then on are meant to meet the job. */
  readonly tickMs?: number;
  /** Present if only crashes count in this run: why `check`, assertions and the probe say nothing. */
  readonly notJudged?: string;
  /** Other seeds do not make up for this run, which was not judged. */
  readonly mayHideViolation?: boolean;
};

export const periodicSettingsOf = ({ periodic }: Settings): PeriodicSettings | undefined => periodic as PeriodicSettings | undefined;
