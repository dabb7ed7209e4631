/** Replaces the variables and patterns in the words of a shell. Other expansions are refused, and never guessed at. */
import fs from 'node:fs';
import { unquote } from '../../../../base/node/shell-syntax.ts';
import { CommandError } from './work.ts';

export const unsupported = (what: string): CommandError =>
  new CommandError(`it has ${what}, and there is no real shell`, 'write the plain commands, joined by &&, or move the logic into a script');

type Variables = { readonly [name: string]: string | undefined };

const VARIABLE = /\$(?:(\w+)|\{(\w+)(?:(:?)-([^{}]*))?\})/g;

/** Replaces `$NAME`, `${NAME}` and `${NAME:-default}`. */
export function expandVariables(text: string, variables: Variables): string {
  return text.replace(VARIABLE, (_, bare?: string, braced?: string, colon?: string, fallback?: string) => {
    const value = variables[bare ?? braced ?? ''];
    return (
      (colon === ':' && value === '' ? undefined : value) ?? expandVariables(fallback ?? '', variables).replace(/^(["'])(.*)\1$/, '$2')
    );
  });
}

/** One word without its quotes and with the values of its variables, as on the right of an assignment. */
export const expandWord = (word: string, variables: Variables): string =>
  unquote(word, (part) => {
    if (part.replace(VARIABLE, '').includes('${')) throw unsupported(`the expansion in ${word}`);
    return expandVariables(part, variables);
  });

/** The arguments that a word stands for. Without quotes, the value of a variable is split at spaces, and `*` matches files. */
export function expandArgument(word: string, variables: Variables, cwd: string): readonly string[] {
  const text = expandWord(word, variables);
  if (/['"\\]/.test(word)) return [text];
  return text.split(/\s+/).flatMap((field) => {
    const matches = field.includes('*') ? fs.globSync(field, { cwd }).sort() : [];
    return matches.length > 0 ? matches : field === '' ? [] : [field];
  });
}
