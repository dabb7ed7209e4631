/** A secret that a configuration names but does not hold: the text of a file, or a variable of the environment. */
import type { JsonSchema, Validator } from '../../../verdicts/scenario/index.ts';
import type { Environment } from '../systems/watched-system.ts';

/** Where secrets come from. */
export interface Secrets {
  readonly environment: Environment;
  /** Throws LC_FILE. */
  textOf(file: string): string;
}

export const text = (description: string): JsonSchema => ({ type: 'string', pattern: '\\S', description });

/** The two fields for a secret, such as `tokenFile` and `tokenVariable`. */
export const secretFields = (name: string, what: string): { readonly [field: string]: JsonSchema } => ({
  [`${name}File`]: text(`a file that holds ${what}`),
  [`${name}Variable`]: text(`the environment variable that holds ${what}`),
});

/** Undefined if neither field is there. Throws LC_FILE, and the validator's error for a variable that is not set. */
export function secretOf(
  name: string,
  input: { readonly [field: string]: unknown },
  path: string,
  secrets: Secrets,
  validator: Validator,
): string | undefined {
  const [file, variable] = [input[`${name}File`], input[`${name}Variable`]] as readonly (string | undefined)[];
  if (file !== undefined && variable !== undefined)
    validator.refuse(`${path}.${name}Variable`, `must be absent where there is a \`${name}File\``, variable);
  if (file !== undefined) return secrets.textOf(file).trim();
  if (variable === undefined) return undefined;
  const found = secrets.environment[variable];
  if (found === undefined) validator.refuse(`${path}.${name}Variable`, `names ${variable}, which is not set in the environment`, undefined);
  return found;
}
