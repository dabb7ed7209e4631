/** Reads a file of environment variables as Docker Compose and dotenv-expand do. */
import { readFileSync, statSync } from 'node:fs';
import { parseEnv } from 'node:util';
import { LightconeError } from '../../core/index.ts';
import { decodeText } from '../../trace/index.ts';

export type Variables = { readonly [name: string]: string };

const MAX_BYTES = 1024 * 1024;
const REFERENCE = /\$\{(\w+)(?:(:?[-?])([^{}]*))?\}/g;

/** Replaces `${NAME}`, `${NAME:-default}` and `${NAME-default}`. A variable that is not set counts as empty. */
export function expandVariables(text: string, valueFor: (name: string) => string | undefined): string {
  return text.replace(REFERENCE, (_, name: string, operator?: string, fallback = '') => {
    const value = valueFor(name);
    if (operator === ':-') return value || fallback;
    return value ?? (operator === '-' ? fallback : '');
  });
}

/** The variables of the file. In `${NAME}`, those of `environment` come first. Throws LC_FILE. */
export function readEnvFile(path: string, environment: { readonly [name: string]: string | undefined } = {}): Variables {
  const tooLarge = (): Error => new LightconeError('LC_FILE', `${path} is too large for an env file (limit ${MAX_BYTES} bytes)`, { path });
  if (statSync(path).size > MAX_BYTES) throw tooLarge();
  const written = new Map(Object.entries(parseEnv(decodeText(readFileSync(path), path))));
  const expanded = new Map<string, string>();
  const expand = (name: string): string | undefined => {
    const text = written.get(name);
    if (text === undefined || expanded.has(name)) return expanded.get(name);
    // A variable that refers to itself finds nothing.
    expanded.set(name, '');
    const value = expandVariables(text, (other) => environment[other] ?? expand(other));
    if (value.length > MAX_BYTES) throw tooLarge();
    expanded.set(name, value);
    return value;
  };
  return Object.fromEntries([...written.keys()].map((name) => [name, expand(name) ?? '']));
}

/** `environment`, completed from the file if there is one. */
export const withEnvFile = (path: string | undefined, environment: Variables): Variables =>
  path === undefined ? environment : { ...readEnvFile(path, environment), ...environment };
