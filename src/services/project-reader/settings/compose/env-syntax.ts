/** Parses an env file as Docker Compose does. Unlike in dotenv, single quotes prevent expansion, and a comment needs a space before it. */
import { expandVariables, type Variables } from '../../../definition/index.ts';

const ASSIGNMENT = /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*(?:'((?:\\.|[^'\\])*)'|"((?:\\.|[^"\\])*)"|([^\n]*))/gms;
const ESCAPES: Variables = { n: '\n', r: '\r', t: '\t', $: '$$', '"': '"', '\\': '\\' };
/** References can double a value on every line. */
const MAX_VALUE_LENGTH = 65_536;

/** A reference is looked up in `environment` first, and then in the lines above it. */
export function parseComposeEnv(text: string, environment: Variables): Variables {
  const variables = new Map<string, string>();
  for (const [, name = '', single, double, bare = ''] of text.matchAll(ASSIGNMENT)) {
    const template = double?.replace(/\\(.)/g, (all, letter: string) => ESCAPES[letter] ?? all) ?? bare.replace(/ #.*/, '').trimEnd();
    const value =
      single?.replaceAll("\\'", "'") ?? expandVariables(template, (other) => environment[other] ?? variables.get(other), 'compose');
    variables.set(name, value.slice(0, MAX_VALUE_LENGTH));
  }
  return Object.fromEntries(variables);
}
