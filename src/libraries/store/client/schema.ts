/** Checks stored JSON against a Standard Schema (standardschema.dev), which Zod, Valibot, ArkType and others implement. */
import { LightconeError } from '../../../base/core/index.ts';
import type { ByteString } from '../messages/index.ts';
import { quoted, toBytes } from './entry.ts';

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}
type Validated<Output> = { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

/** A schema of any library that implements Standard Schema, version 1. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** Some libraries quote the string that they refuse, and it may be a password. */
function describeIssue({ message, path = [] }: Issue, root: unknown): string {
  const keys = Array.from(path, (part) => (typeof part === 'object' ? part.key : part));
  const found = keys.reduce((value, key) => (value as Record<PropertyKey, unknown> | null | undefined)?.[key], root);
  const forms = typeof found === 'string' ? [JSON.stringify(found), `"${found}"`, `'${found}'`] : [];
  const text = forms.reduce((rest, form) => rest.replaceAll(form, 'a string'), message);
  return keys.length === 0 ? text : `${keys.map(String).join('.')}: ${text}`;
}

/** `stored` is undefined for a missing key, which a schema with a default accepts. Throws LC_CONFIG. */
export async function parseStored<Output>(
  schema: StandardSchema<unknown, Output>,
  key: ByteString,
  stored: ByteString | undefined,
): Promise<Output> {
  const invalid = (why: string, cause?: unknown): LightconeError =>
    new LightconeError('LC_CONFIG', `the configuration ${quoted(key)} ${why}`, {}, cause);
  let input: unknown;
  try {
    input = stored === undefined ? undefined : JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(toBytes(stored)));
  } catch {
    throw invalid('is not JSON');
  }
  let result: Validated<Output>;
  try {
    result = await schema['~standard'].validate(input);
  } catch (error) {
    throw invalid('made its schema throw', error);
  }
  if (result.issues === undefined) return result.value;
  if (stored === undefined) throw invalid('is not set, and its schema has no default');
  throw invalid(`is invalid: ${Array.from(result.issues, (issue) => describeIssue(issue, input)).join('; ')}`);
}
