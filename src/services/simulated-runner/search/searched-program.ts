/** A program of either form, ready for a search: with `model`, `write` and `read`, or with its own `operations`. */
import type { RunResult, Subject } from '../../../simulator/index.ts';
import {
  type CheckedProgram,
  type CheckedService,
  checkedOperations,
  checkedSetup,
  hasOwnOperations,
  type ProgramFault,
  shareRedactor,
} from '../../definition/index.ts';
import { fitToEngines } from '../databases/databases.ts';
import type { Complaints } from '../run/complaints.ts';
import { operationsSubjects, type Subjects } from '../run/operations/subject.ts';
import type { Given } from '../run/releases/previous-program.ts';
import { previousReleaseOf, type ReleaseOptions } from '../run/releases/previous-release.ts';
import type { UpgradedProgram } from '../run/releases/release.ts';
import { prepared, simulatedProgram } from '../run/simulation.ts';
import { createPlanner, type Planner } from './plans/planner.ts';
import { createRolloutPlanner, type RolloutPlanner } from './rollouts/rollout-planner.ts';

/** A key-value program has no planner: its plans come from `drawKeyValuePlan`. */
export interface SearchedProgram extends Partial<Planner> {
  readonly program: CheckedService &
    Pick<CheckedProgram, 'productionFaults' | 'hasDefaultFaults'> & { readonly faults: readonly ProgramFault[] };
  readonly subject: Subject;
  /** Of the latest run. */
  complaints?(): Complaints;
  /** Gets the run of the first seed that this thread runs. */
  readonly firstSeed?: { run?: RunResult };
  /** The subject for experiments of the serial comparison. */
  experiments?: Subjects['experiments'];
  /** Present if the program has a previous release. It then draws the seeds, and `plan` runs the new release alone. */
  readonly rollouts?: RolloutPlanner | undefined;
}

function upgradedProgram(given: Given, source: string, base: URL, release: ReleaseOptions): UpgradedProgram {
  const current = fitToEngines(checkedOperations(given, source, base));
  const previous = previousReleaseOf(given, current, source, base, release);
  if (previous === undefined) return current;
  const { migrate } = current.upgrade;
  const program: UpgradedProgram = {
    ...current,
    previous,
    ...(migrate !== undefined && { migrateSteps: checkedSetup(migrate, current.databases, source, base, 'upgradeFrom.migrate') }),
    // The question is whether the release is safe, so the rollout is the only disturbance that a program gets without asking.
    ...(current.hasDefaultFaults && { faults: [] }),
  };
  shareRedactor([program, previous.program]);
  return program;
}

/** `source`: the name of the file that exports `definition`, `base`: its address. Throws LC_RUNTIME, LC_USAGE or LC_FILE. */
export function searchedProgram(definition: unknown, source: string, base: URL, release: ReleaseOptions = {}): SearchedProgram {
  if (!hasOwnOperations(definition)) return simulatedProgram(definition, source, base);
  const program = prepared(() => upgradedProgram(definition as Given, source, base, release));
  const subjects = operationsSubjects(program);
  const { subject, experiments, currentRun } = subjects;
  const planner = createPlanner(program, subjects);
  const rollouts = program.previous && createRolloutPlanner(program, program.previous, subjects, planner);
  return { program, subject, experiments, rollouts, firstSeed: {}, complaints: () => currentRun().complaints, ...planner };
}

/** The definition of a program with its own operations. Null for a key-value program. */
export const ownOperationsOf = ({ program }: SearchedProgram): UpgradedProgram | null =>
  'operations' in program ? (program as UpgradedProgram) : null;
