/** Shortens a long statement around the columns on which two requests conflict. ORMs name every column of a row. */
import { oneLine } from '../../wire/index.ts';
import { isSign, isWord, statementInWords, type Token } from './text.ts';

/** The longest column list that an excerpt keeps, in characters. Enough for `count(*)`. */
const SHORT_COLUMNS = 20;

const sign = (value: string, afterSpace: boolean): Token => ({ kind: 'sign', value, shown: value, afterSpace });

interface List {
  readonly items: readonly (readonly Token[])[];
  /** The index of the token after the list. */
  readonly end: number;
}

/** Reads the comma-separated list that begins at `start`, up to its closing parenthesis or the next clause. */
function listAt(tokens: readonly Token[], start: number): List {
  const items: Token[][] = [[]];
  let end = start;
  for (let depth = 0; end < tokens.length; end++) {
    const token = tokens[end] as Token;
    depth += Number(isSign(token, '(')) - Number(isSign(token, ')'));
    if (depth < 0 || (depth === 0 && (isWord(token, 'where', 'from', 'returning') || isSign(token, ';')))) break;
    if (depth === 0 && isSign(token, ',')) items.push([]);
    else items.at(-1)?.push(token);
  }
  return { items, end };
}

/** The items that are kept, and one ellipsis for the others. */
function keepItems({ items }: List, isKept: readonly boolean[]): readonly Token[] {
  const kept = [...items.filter((_, i) => isKept[i]), ...(isKept.includes(false) ? [[sign('...', true)]] : [])];
  return kept.flatMap(([first = sign('', false), ...rest], i) => [
    ...(i === 0 ? [] : [sign(',', false)]),
    { ...first, afterSpace: i > 0 || items[0]?.[0]?.afterSpace === true },
    ...rest,
  ]);
}

/** Keeps the first column if the statement has none of `columns`. */
function withOnlyColumns(tokens: readonly Token[], columns: readonly string[]): readonly Token[] {
  const isUpdate = isWord(tokens[0], 'update');
  const start = tokens.findIndex((token) => (isUpdate ? isWord(token, 'set') : isSign(token, '('))) + 1;
  if (start === 0 || !(isUpdate || isWord(tokens[0], 'insert'))) return tokens;
  const names = listAt(tokens, start);
  const nameOf = (item: readonly Token[]): Token | undefined => item.find((_, i) => i === item.length - 1 || isSign(item[i + 1], '='));
  const isNamed = names.items.map((item) => columns.includes(nameOf(item)?.value.toLowerCase() ?? ''));
  const isKept = isNamed.includes(true) ? isNamed : isNamed.map((_, i) => i === 0);
  const head = [...tokens.slice(0, start), ...keepItems(names, isKept)];
  if (isUpdate) return [...head, ...tokens.slice(names.end)];
  const values = listAt(tokens, names.end + 3);
  const isOneRow = isWord(tokens[names.end + 1], 'values') && values.items.length === isKept.length && !isSign(tokens[values.end + 1], ',');
  return isOneRow
    ? [...head, ...tokens.slice(names.end, names.end + 3), ...keepItems(values, isKept), ...tokens.slice(values.end)]
    : tokens;
}

/** `columns` are in lower case. */
export function excerptOfSql(tokens: readonly Token[], columns: readonly string[], most: number): string {
  const whole = statementInWords(tokens, Number.POSITIVE_INFINITY);
  if (whole.length <= most) return whole;
  // What a statement writes matters more than the end of its WHERE clause.
  const shortened = withOnlyColumns(tokens, columns);
  return shortened === tokens
    ? statementInWords(tokens, most, SHORT_COLUMNS)
    : oneLine(statementInWords(shortened, Number.POSITIVE_INFINITY), most);
}
