/** The settings of a program's plan. Saved runs contain them, so a key keeps its name, and its absence keeps its meaning. */

import type { Plan, Settings } from '../../../simulator/index.ts';
import type { Experiment } from '../../experiments/index.ts';
import type { WrongOutcome } from './experiments/subject.ts';
import type { PlannedRedelivery } from './redelivery/planned-redelivery.ts';
import type { RolloutSettings } from './rollout/settings.ts';

/** New plans turn these switches on where they apply. A run that was saved before a switch existed lacks it, and runs as it did then. */
const AS_IN_EARLIER_RELEASES = {
  /** The run has a supervisor, middleboxes and incidents. */
  production: false,
  tcpResets: false,
  relativeStacks: false,
  compilesAsTsx: false,
  acceptsMail: false,
  containerVariables: false,
  databaseRoutes: false,
  afterSetup: false,
  masksRandomValues: false,
  quietServers: false,
  lazyServers: false,
  rollingStart: false,
  computesVirtualColumns: false,
  /** A first start lasts until the instance listens, or has no more statements to send. */
  awaitsStartUp: false,
  /** No `check` waits for the services at the end of the run. */
  awaitsRecovery: false,
};

export const PRODUCTION = { production: true, masksRandomValues: true, quietServers: true } as const;

export interface PeriodicSettings {
  /** How much longer than its timeout `eventually` waits, so that each job gets its ticks. Idle databases are woken less often. */
  readonly jobWaitMs: number;
  /** Present if the run is aimed at a tick: when its faults begin. Operations from then on are meant to meet the job. */
  readonly tickMs?: number;
  /** Present if only crashes count in this run: why `check`, assertions and the probe say nothing. */
  readonly notJudged?: string;
  /** Other seeds do not make up for this run, which was not judged. */
  readonly mayHideViolation?: boolean;
}

/** What became of the work that a deadlock ended. `unclear`: a fault or the end of the run may have prevented a retry. */
export type DeadlockEnding = 'failed' | 'unclear' | 'retried';

export interface ProgramSettings extends Readonly<typeof AS_IN_EARLIER_RELEASES> {
  /** Gives the operations their random numbers, also in a control with other timing. */
  readonly seed: number;
  readonly startMs: number;
  readonly settleMs: number;
  /** This round waits for the heal if no operation has succeeded before it. */
  readonly lastRound?: number;
  readonly burst?: boolean;
  /** Present if some services need others in order to start. Each then waits for those before it. */
  readonly serviceOrder?: readonly string[];
  readonly clusterWorkers?: boolean;
  readonly periodic?: PeriodicSettings;
  /** Present if the run ends with the probe. `excused` are the operations that also fail without any fault. */
  readonly probe?: { readonly excused: readonly string[] };
  /** A server error of one of these operations is a violation, because a control has blamed the edge of the calendar. */
  readonly failAtEdge?: readonly string[];
  /** Present if the run watches for deadlocks. One with any of these endings is a violation at the end of the run. */
  readonly failsAtDeadlocks?: readonly DeadlockEnding[];
  readonly redeliveries: readonly PlannedRedelivery[];
  /** The run goes on after each violation that it can survive, except the one that `endsAt` names. */
  readonly survives?: boolean;
  readonly endsAt?: string;
  readonly rollout?: RolloutSettings;
  /** The commit or the folder of the previous release. */
  readonly upgradeFrom?: string;
  readonly experiment?: Experiment;
  readonly wrongOutcome?: WrongOutcome;
}

const WHEN_ABSENT: ProgramSettings = { ...AS_IN_EARLIER_RELEASES, seed: 0, startMs: 0, settleMs: 0, redeliveries: [] };

export function settingsOf(plan: Pick<Plan, 'settings'>): ProgramSettings {
  const settings: ProgramSettings = { ...WHEN_ABSENT, ...plan.settings };
  const { rollout } = settings;
  if (rollout?.expected?.script === undefined || rollout.expected.script.places !== undefined) return settings;
  // Earlier releases saved only the names of effects, whose last word is the place.
  const { script } = rollout.expected;
  const places = Object.fromEntries(Object.keys(script.effects).map((name) => [name, name.split(' ').at(-1) as string]));
  return { ...settings, rollout: { ...rollout, expected: { ...rollout.expected, script: { ...script, places } } } };
}

/** Undefined removes a setting. */
type Change = { readonly [name in keyof ProgramSettings]?: ProgramSettings[name] | undefined };

export const changeSettings = (settings: Settings, change: Change): Settings =>
  Object.fromEntries(Object.entries({ ...settings, ...change }).filter(([, value]) => value !== undefined)) as Settings;

export const withSettings = (plan: Plan, change: Change): Plan => ({ ...plan, settings: changeSettings(plan.settings, change) });
