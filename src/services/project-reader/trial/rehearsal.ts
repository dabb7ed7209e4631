/** Runs the generated `prepare` and each generated operation once, so that the report describes the code that was written. */
import type { OperationsDefinition } from '../../definition/index.ts';
import type { Fields } from './draft.ts';
import { failureOf } from './exploration.ts';
import { createSimulatedRunner } from './runners.ts';

export type GeneratedCode = Pick<OperationsDefinition<unknown>, 'state' | 'prepare' | 'operations'>;

export interface Rehearsal {
  /** Why the run or `prepare` failed, or null. */
  readonly failure: string | null;
  /** Why an operation was not acknowledged, by its name. */
  readonly errors: ReadonlyMap<string, string>;
  readonly origins: readonly string[];
}

export async function rehearse(fields: Fields, code: GeneratedCode, runner = createSimulatedRunner()): Promise<Rehearsal> {
  const trial = await runner.tryOperations({ ...fields, ...code });
  const { origins } = trial;
  return 'value' in trial
    ? { failure: null, errors: trial.value, origins }
    : { failure: failureOf(trial.error).message, errors: new Map(), origins };
}
