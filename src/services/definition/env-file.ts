/** Reads a file of environment variables as dotenv and dotenv-expand do. */
import { readFileSync, statSync } from 'node:fs';
import { LightconeError } from '../../base/core/index.ts';
import { decodeSavedText } from '../../base/node/saved-text.ts';

export type Variables = { readonly [name: string]: string };

/** The `env` of a definition may have numbers. */
export const numbersAsText = (variables: { readonly [name: string]: string | number } | undefined): Variables =>
  Object.fromEntries(Object.entries(variables ?? {}).map(([name, value]) => [name, typeof value === 'number' ? String(value) : value]));

const MAX_BYTES = 1024 * 1024;
const ASSIGNMENT =
  /^[ \t]*(?:export[ \t]+)?([\w.-]+)(?:[ \t]*=|:[ \t])[ \t]*((['"`])(?:\\\3|(?!\3)[\s\S])*\3(?=[ \t]*(?:#.*)?$)|[^#\n]*)/gm;

/** `parseEnv` of Node.js differs: it cuts a value at an inner quote, and takes the next line for a value that is only a space. */
function parseDotenv(text: string): Variables {
  const entries = Array.from(text.matchAll(ASSIGNMENT), ([, name = '', written = '']) => {
    const value = written.trim().replace(/^(['"`])(.*)\1$/s, '$2');
    return [name, written.startsWith('"') ? value.replaceAll('\\n', '\n').replaceAll('\\r', '\r') : value];
  });
  return Object.fromEntries(entries);
}

/** A default may hold further references, to a depth of three. */
const BRACED = /\$\{(?<braced>\w+)(?:(?<operator>:?[-+?])(?<word>(?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*))?\}/.source;
const BARE = /\$(?<bare>[A-Za-z_]\w*)/.source;

/** Each begins with the way to write a plain dollar sign. With `braces`, `$NAME` is text, as in Prisma. */
const SYNTAXES = {
  braces: new RegExp(`\\\\\\$|${BRACED}`, 'g'),
  'dotenv-expand': new RegExp(`\\\\\\$|${BRACED}|${BARE}`, 'g'),
  compose: new RegExp(`\\$\\$|${BRACED}|${BARE}`, 'g'),
};

export type ReferenceSyntax = keyof typeof SYNTAXES;

/** Replaces `${NAME}`, also with `:-default`, `-default`, `:+other` and `+other`. A variable that is not set counts as empty. */
export function expandVariables(text: string, valueFor: (name: string) => string | undefined, syntax: ReferenceSyntax = 'braces'): string {
  return text.replace(SYNTAXES[syntax], (...match) => {
    const { braced, bare, operator = '', word = '' } = match.at(-1) as Partial<Variables>;
    const name = braced ?? bare;
    if (name === undefined) return '$';
    const value = valueFor(name);
    const isSet = operator.startsWith(':') ? Boolean(value) : value !== undefined;
    if (operator.endsWith('+')) return isSet ? expandVariables(word, valueFor, syntax) : '';
    return !isSet && operator.endsWith('-') ? expandVariables(word, valueFor, syntax) : (value ?? '');
  });
}

/** The variables of the file as they are written. Throws LC_FILE. */
export const readDotenv = (path: string): Variables => parseDotenv(decodeSavedText(readFileSync(path)));

/** The variables of the files, of which a later one wins. In `${NAME}`, those of `environment` come first. Throws LC_FILE. */
export function readEnvFiles(
  paths: readonly string[],
  environment: Partial<Variables> = {},
  syntax: ReferenceSyntax = 'braces',
): Variables {
  const tooLarge = (path = paths.join(' with ')): Error =>
    new LightconeError('LC_FILE', `${path} is too large for an env file (limit ${MAX_BYTES} bytes)`, { path });
  for (const path of paths) if (statSync(path).size > MAX_BYTES) throw tooLarge(path);
  const written = new Map(paths.flatMap((path) => Object.entries(readDotenv(path))));
  const expanded = new Map<string, string>();
  const expand = (name: string): string | undefined => {
    const text = written.get(name);
    if (text === undefined || expanded.has(name)) return expanded.get(name);
    // A variable that refers to itself finds nothing.
    expanded.set(name, '');
    const value = expandVariables(text, (other) => environment[other] ?? expand(other), syntax);
    if (value.length > MAX_BYTES) throw tooLarge();
    expanded.set(name, value);
    return value;
  };
  return Object.fromEntries([...written.keys()].map((name) => [name, expand(name) ?? '']));
}

export const readEnvFile = (path: string, environment?: Partial<Variables>, syntax?: ReferenceSyntax): Variables =>
  readEnvFiles([path], environment, syntax);

/** `environment`, completed from the files. */
export const withEnvFiles = (paths: readonly string[], environment: Variables): Variables => ({
  ...readEnvFiles(paths, environment),
  ...environment,
});
