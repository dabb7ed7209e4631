/** A rollout as part of a plan: its settings, and its steps, which stand among the faults. */
import type { Plan } from '../../../../simulator/index.ts';
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import { settingsOf, withSettings } from '../settings.ts';
import type { Expectations } from './oracle/behaviour.ts';

/** `old` is the previous release, and `new` the working tree. */
export type Release = 'old' | 'new';

/** The node that runs the migrations. Only a plan with steps has it. */
export const MIGRATION_NODE = 'migration-job';

/** How a plan describes each step. `npm run docs` copies the words to `src/verdicts/report`. */
export const stepWords = {
  migrate: 'the migrations of the new release begin',
  upgrade: '{node} is replaced by the new release',
  'roll-back': '{node} is rolled back to the old release',
} as const;

export type StepName = keyof typeof stepWords;

export type RolloutStep = Fault & { readonly fault: 'action'; readonly name: StepName; readonly node: string };

export const isRolloutStep = (fault: Fault): fault is RolloutStep => fault.fault === 'action' && Object.hasOwn(stepWords, fault.name);

export interface RolloutSettings {
  /** The release that starts, on the databases of its own `setup`. A rollback returns to it. */
  readonly from: Release;
  /** The release that replaces it. In a control run it is the same. */
  readonly to: Release;
  /** The instances that run the old release from the start, whatever `from` is. */
  readonly oldInstances?: readonly string[];
  /** The new release runs its migrations although it replaces itself, which shows whether they can run twice. No control does that. */
  readonly repeatsMigrations?: boolean;
  /** Each request of an operation goes to any ready instance, as behind a load balancer. */
  readonly spreadsRequests?: boolean;
  /** The operations are those of this script, and have the same random numbers in each of its seeds. */
  readonly script?: number;
  /** What each release does alone. Absent: the run is only observed. */
  readonly expected?: Expectations;
  /** The keys of the symptoms that are no violation. */
  readonly excused?: readonly string[];
}

/** The same plan with some of the settings of its rollout changed. */
export const changeRollout = (plan: Plan, change: Partial<RolloutSettings>): Plan =>
  withSettings(plan, { rollout: { ...(settingsOf(plan).rollout as RolloutSettings), ...change } });
