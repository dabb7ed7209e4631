/** Runs the generated `prepare` and each generated operation once, so that the report describes the code that was written. */
import { type OperationsDefinition, tryProgram } from '../../programs/index.ts';
import { definitionUrl, type Fields } from './draft.ts';
import { failureOf } from './exploration.ts';

export type GeneratedCode = Pick<OperationsDefinition<unknown>, 'state' | 'prepare' | 'operations'>;

export interface Rehearsal {
  /** Why the run or `prepare` failed, or null. */
  readonly failure: string | null;
  /** Why an operation was not acknowledged, by its name. */
  readonly errors: ReadonlyMap<string, string>;
  readonly origins: readonly string[];
}

/** `prepare` uses the first instance and the operations use the last, which shows whether the instances share their data. */
export async function rehearse(fields: Fields, { state = () => ({}), prepare, operations }: GeneratedCode): Promise<Rehearsal> {
  const errors = new Map<string, string>();
  const trial = await tryProgram({ ...fields, state }, definitionUrl(), async (context) => {
    await prepare?.(context);
    const url =
      Object.values(context.urls)
        .find((urls) => urls.includes(context.url))
        ?.at(-1) ?? context.url;
    for (const [name, operation] of Object.entries(operations)) {
      const error = await context.attempt(name, operation, url);
      if (error !== null) errors.set(name, error);
    }
  });
  return { failure: 'error' in trial ? failureOf(trial.error).message : null, errors, origins: trial.origins };
}
