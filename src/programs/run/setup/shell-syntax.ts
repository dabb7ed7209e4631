/** Parses the part of the shell's language that scripts of `package.json` use. Anything else is refused, and never guessed at. */
import fs from 'node:fs';
import { CommandError } from './work.ts';

export type Operator = '&&' | '||' | ';';

export interface ListItem {
  /** What joins it to the item before. */
  readonly after: Operator;
  /** The words as they are written, or the list within parentheses. */
  readonly command: { readonly words: readonly string[] } | { readonly group: readonly ListItem[] };
}

const PWD = /\$\(pwd\)|`pwd`/g;
const WORD = /(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|\$\{[^}]*\}|[^\s'"\\;&|()<>])+/;
/** The output is kept as the log of the step wherever the command sends it. */
const DISCARDED_OUTPUT = /(?:\d?>>?|&>) *\/dev\/null|\d?>&\d/;
const TOKEN = new RegExp(`[ \\t\\r]+|\\\\\\n|#[^\\n]*|${DISCARDED_OUTPUT.source}|(&&|\\|\\||[;\\n()])|(${WORD.source})`, 'ys');
const KEYWORDS = ['if', 'for', 'while', 'until', 'case', 'function', '{', '[', '[[', '!'];
const UNSUPPORTED: { readonly [character: string]: string } = {
  '|': 'a pipe',
  '&': 'a background job',
  '<': 'a redirection',
  '>': 'a redirection',
};

const unsupported = (what: string): CommandError =>
  new CommandError(`it has ${what}, and there is no real shell`, 'write the plain commands, joined by &&, or move the logic into a script');

function tokenize(text: string): string[] {
  const tokens: string[] = [];
  for (let at = 0; at < text.length; at = TOKEN.lastIndex) {
    TOKEN.lastIndex = at;
    const found = TOKEN.exec(text);
    if (found === null) throw unsupported(UNSUPPORTED[text.charAt(at)] ?? 'a quote that is not closed');
    const token = found[1] ?? found[2];
    if (token !== undefined) tokens.push(token);
  }
  return tokens;
}

function parseList(tokens: string[], isGroup: boolean): readonly ListItem[] {
  const items: ListItem[] = [];
  let after: Operator = ';';
  for (let token = tokens.shift(); token !== undefined; token = tokens.shift()) {
    if (token === ')' && isGroup) return items;
    if (token === ')') throw unsupported('a parenthesis that was not opened');
    if (token === '&&' || token === '||') after = token;
    else if (token !== ';' && token !== '\n') {
      if (KEYWORDS.includes(token)) throw unsupported(`the shell's \`${token}\``);
      const end = tokens.findIndex((next) => /^(&&|\|\||[;\n()])$/.test(next));
      const words = token === '(' ? null : [token, ...tokens.splice(0, end < 0 ? tokens.length : end)];
      if (words !== null && tokens[0] === '(') throw unsupported('a function or a misplaced parenthesis');
      items.push({ after, command: words === null ? { group: parseList(tokens, true) } : { words } });
      after = ';';
    }
  }
  if (isGroup) throw unsupported('a parenthesis that is not closed');
  return items;
}

/** Throws a CommandError. */
export function parseScript(text: string): readonly ListItem[] {
  const plain = text.replace(PWD, () => `\${PWD}`);
  if (/\$\(|`/.test(plain.replace(/^\s*#.*|\\.|"(?:\\.|[^"\\])*"|'[^']*'/gm, (part) => (part.startsWith('"') ? part : ''))))
    throw unsupported('a command substitution');
  return parseList(tokenize(plain), false);
}

type Variables = { readonly [name: string]: string | undefined };

const VARIABLE = /\$(?:(\w+)|\{(\w+)(?:(:?)-([^{}]*))?\})/;

/** Replaces `$NAME`, `${NAME}` and `${NAME:-default}`. */
export function expandVariables(text: string, variables: Variables): string {
  return text.replace(new RegExp(VARIABLE, 'g'), (_, bare?: string, braced?: string, colon?: string, fallback?: string) => {
    const value = variables[bare ?? braced ?? ''];
    return (
      (colon === ':' && value === '' ? undefined : value) ?? expandVariables(fallback ?? '', variables).replace(/^(["'])(.*)\1$/, '$2')
    );
  });
}

/** One word without its quotes and with the values of its variables, as on the right of an assignment. */
export function expandWord(word: string, variables: Variables): string {
  const expand = (text: string, escapes: RegExp): string =>
    text
      .split(escapes)
      .map((part, i) => {
        if (i % 2 === 1) return part;
        if (part.replace(new RegExp(VARIABLE, 'g'), '').includes('${')) throw unsupported(`the expansion in ${word}`);
        return expandVariables(part, variables);
      })
      .join('');
  return word.replace(
    /'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\\.|\$\{[^}]*\}|[^'"\\])+)/gs,
    (_, single?: string, double?: string, bare = '') =>
      single ?? (double === undefined ? expand(bare, /\\(.)/s) : expand(double, /\\(["\\$`])/)),
  );
}

/** The arguments that a word stands for. Without quotes, the value of a variable is split at spaces, and `*` matches files. */
export function expandArgument(word: string, variables: Variables, cwd: string): readonly string[] {
  const text = expandWord(word, variables);
  if (/['"\\]/.test(word)) return [text];
  return text.split(/\s+/).flatMap((field) => {
    const matches = field.includes('*') ? fs.globSync(field, { cwd }).sort() : [];
    return matches.length > 0 ? matches : field === '' ? [] : [field];
  });
}

export const quoteWord = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
