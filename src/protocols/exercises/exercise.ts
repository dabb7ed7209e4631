/** An exercise is a protocol around the learner's functions, with the stages in which it is graded. */
import { fail, LightconeError, plainCopy, type Random } from '../../base/core/index.ts';
import { isProtocol, type ProtocolDefinition, type Script } from '../../simulator/index.ts';

export interface Stage {
  readonly title: string;
  /** What to think about after a failure. */
  readonly hint: string;
  readonly runs: number;
  /** The script must stay a fair test when any of its operations or faults are left out. `run` counts from 0. */
  draw(random: Random, run: number): Pick<Script, 'nodes' | 'durationMs'> & Partial<Script>;
}

export interface Exercise extends ProtocolDefinition {
  readonly stages: readonly Stage[];
}

export const isExercise = (value: unknown): value is Exercise => isProtocol(value) && 'stages' in value && Array.isArray(value.stages);

/** `simulate` loads a file without checking its types. @throws LC_USAGE */
export function requireFunctions<T>(caller: string, solution: T, names: readonly (keyof T & string)[]): void {
  for (const name of names) {
    const given: unknown = solution?.[name];
    if (typeof given !== 'function')
      throw new LightconeError('LC_USAGE', `${caller}: \`${name}\` is missing: a solution has the functions ${names.join(', ')}`, { name });
    if (given.constructor.name.startsWith('Async'))
      throw new LightconeError('LC_USAGE', `${caller}: \`${name}\` must not be async: the simulator waits for no promise`, { name });
  }
}

/** Whatever passes to or from the learner's code is copied, as a network or a disk would. */
export function copyData<T>(value: T, owner: string): T {
  try {
    return plainCopy(value, owner);
  } catch (error) {
    if (error instanceof RangeError) fail('plain-data', `${owner} contains itself, or is nested too deeply to be copied`);
    if (!(error instanceof LightconeError)) throw error;
    return fail('plain-data', error.message);
  }
}
