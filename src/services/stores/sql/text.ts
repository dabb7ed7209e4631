/** Splits SQL into tokens, and writes a statement as people want to read it: with its parameters, and without an ORM's column lists. */
import { oneLine } from '../../wire/index.ts';

export interface Token {
  /** `name` is a quoted identifier. `value` is a literal, or a parameter whose value is known. */
  readonly kind: 'word' | 'name' | 'value' | 'sign';
  /** Without quotes. Words are in lower case. */
  readonly value: string;
  readonly shown: string;
  readonly afterSpace: boolean;
}

const TOKEN =
  /(\s+|--.*|\/\*[\s\S]*?\*\/)|\$([A-Za-z_]\w*|)\$([\s\S]*?)\$\2\$|[eE]'((?:[^'\\]|\\[\s\S]|'')*)'|'((?:[^']|'')*)'|"((?:[^"]|"")*)"|\$(\d+)|(\d+(?:\.\d+)?)|([\p{L}_][\p{L}\d_$]*)|::|[<>!=]+|[\s\S]/gu;
const LONGEST_VALUE = 44;
/** A longer list of selected columns is left out. */
const LONGEST_COLUMNS = 48;

const quoteText = (text: string, most: number): string => `'${oneLine(text, most).replaceAll("'", "''")}'`;

export function valueInWords(value: string | null): string {
  if (value === null) return 'NULL';
  return /^-?\d{1,20}(\.\d{1,20})?$/.test(value) ? value : quoteText(value, LONGEST_VALUE);
}

function tokenOf(match: RegExpExecArray, parameters: readonly (string | null)[]): Omit<Token, 'afterSpace'> {
  const [shown, , , body, escaped, plain, name, parameter, number, word] = match;
  const text = body ?? (escaped ?? plain)?.replaceAll("''", "'");
  if (text !== undefined) return { kind: 'value', value: text, shown: quoteText(text, body === undefined ? LONGEST_VALUE : 200) };
  if (name !== undefined) return { kind: 'name', value: name, shown: /^\w+$/.test(name) ? name : shown };
  if (number !== undefined) return { kind: 'value', value: number, shown };
  if (word !== undefined) return { kind: 'word', value: word.toLowerCase(), shown };
  const value = parameter === undefined ? undefined : parameters[Number(parameter) - 1];
  if (value === undefined) return { kind: 'sign', value: shown, shown };
  return { kind: value === null ? 'word' : 'value', value: value ?? 'null', shown: valueInWords(value) };
}

export function tokensOf(sql: string, parameters: readonly (string | null)[] = []): readonly Token[] {
  const tokens: Token[] = [];
  let afterSpace = false;
  for (const match of sql.matchAll(TOKEN)) {
    if (match[1] === undefined) tokens.push({ ...tokenOf(match, parameters), afterSpace });
    afterSpace = match[1] !== undefined;
  }
  return tokens;
}

/** The whole text of a step and its parameters. The text is empty if it was too long to keep. */
export const sqlOf = ({ sql = '["", []]' }: { readonly sql?: string }): readonly [text: string, parameters: readonly (string | null)[]] =>
  JSON.parse(sql);

/** The string literals and parameters of a step. Returns the step's whole text if it has no SQL. */
export function valuesOfStep(step: { readonly sql?: string; readonly text: string }): readonly string[] {
  const [sql, parameters] = sqlOf(step);
  return sql === '' ? [step.text] : [...(sql.match(/'[^']*'/g) ?? []), ...parameters.map(String)];
}

/** Cuts the text after each semicolon that is outside of strings, names and comments. Joined, the pieces are the text again. */
export function splitStatements(sql: string): readonly string[] {
  const ends = [...sql.matchAll(TOKEN)].filter(([token]) => token === ';').map(({ index }) => index + 1);
  return [0, ...ends].map((start, i) => sql.slice(start, ends[i]));
}

/** Adds the clause at the end of the statement, before a semicolon. It gets its own line, because a comment may come before it. */
export const withClause = (sql: string, clause: string): string => {
  const last = [...sql.matchAll(TOKEN)].findLast((match) => match[1] === undefined);
  const end = last?.[0] === ';' ? last.index : sql.length;
  return `${sql.slice(0, end)}\n${clause}${sql.slice(end)}`;
};

export const isWord = (token: Token | undefined, ...words: readonly string[]): boolean =>
  token?.kind === 'word' && words.includes(token.value);
export const isSign = (token: Token | undefined, sign: string): boolean => token?.kind === 'sign' && token.value === sign;
const joined = (tokens: readonly Token[]): string => tokens.map(({ shown, afterSpace }) => (afterSpace ? ` ${shown}` : shown)).join('');

/** The index of the token after the list of columns that begins at `from`. */
function endOfColumns(tokens: readonly Token[], from: number): number {
  let depth = 0;
  for (let i = from; i < tokens.length; i++) {
    depth += Number(isSign(tokens[i], '(')) - Number(isSign(tokens[i], ')'));
    if (depth < 0 || (depth === 0 && (isWord(tokens[i], 'from') || isSign(tokens[i], ';')))) return i;
  }
  return tokens.length;
}

/** Leaves out the schema `public`, and the table before each column of a statement that has only one. */
function withoutQualifiers(tokens: readonly Token[]): readonly Token[] {
  const isSingle = tokens.filter((token) => isWord(token, 'from', 'join', 'into', 'set')).length === 1;
  const kept: Token[] = [];
  let afterSpace: boolean | null = null;
  for (let i = 0; i < tokens.length; i++) {
    const token = tokens[i] as Token;
    const isTable = isWord(kept.at(-1), 'from', 'into', 'update');
    if (
      token.kind !== 'value' &&
      token.kind !== 'sign' &&
      isSign(tokens[i + 1], '.') &&
      (token.value === 'public' || (isSingle && !isTable))
    ) {
      afterSpace ??= token.afterSpace;
      i++;
    } else {
      kept.push({ ...token, afterSpace: afterSpace ?? token.afterSpace });
      afterSpace = null;
    }
  }
  return kept;
}

/** A statement that is still too long loses its middle, so that its WHERE clause stays. */
export function statementInWords(all: readonly Token[], most: number, longestColumns = LONGEST_COLUMNS): string {
  const tokens = withoutQualifiers(all);
  let text = '';
  let whereAt = -1;
  for (let i = 0; i < tokens.length; i++) {
    if (whereAt < 0 && isWord(tokens[i], 'where')) whereAt = text.length;
    text += joined(tokens.slice(i, i + 1));
    if (!isWord(tokens[i], 'select', 'returning')) continue;
    const end = endOfColumns(tokens, i + 1);
    // Without FROM, the list is all that the statement does: `SELECT pg_advisory_lock(1)`.
    const isList = isWord(tokens[i], 'returning') || isWord(tokens[end], 'from');
    if (!isList || joined(tokens.slice(i + 1, end)).length <= longestColumns) continue;
    text += ' ...';
    i = end - 1;
  }
  const head = Math.max(Math.floor(most * 0.4), most - (text.length - whereAt));
  if (text.length <= most || whereAt <= head) return oneLine(text, most);
  const start = text.slice(0, head - 3);
  // An open quote is closed, so that the strings of the WHERE clause can still be found and hidden.
  const [lastMark = '.'] = /['"]/.exec(start.replace(/"[^"]*"|'[^']*'/g, '')) ?? [];
  return oneLine(`${start}..${lastMark}${text.slice(whereAt)}`, most);
}
