/** Checks the options of a function that the code of a test calls during a run. */
import { checkFields, type FieldTable, type LightconeError } from '../../../../base/core/index.ts';
import { outside, stopRun } from './life.ts';

/** A refusal ends the run, even if the caller catches it. A warning is not part of the run, because it is given only once. */
export function checkFieldsInRun(place: string, options: unknown, fields: FieldTable): void {
  if (options === undefined || options === null) return;
  try {
    outside(() => checkFields(place, options, fields));
  } catch (error) {
    throw stopRun(error as LightconeError);
  }
}
