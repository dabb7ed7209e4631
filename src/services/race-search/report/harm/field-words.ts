/** Names rows and fields, and shows their values. A long value is cut around the part that differs. */

import { plural } from '../../../../verdicts/report/index.ts';
import { hasKeys, hasRows, nounOfStore } from '../../../stores/index.ts';
import { oneLine, SEND_MAIL } from '../../../wire/index.ts';
import type { Line } from '../../effects/difference.ts';
import type { Fact } from '../../effects/facts.ts';
import { isNumber, leavesOf } from '../../effects/values.ts';
import { type FieldDifference, isTime, valuesOf } from './discrepancies.ts';

const LONGEST_VALUE = 44;
const CHARACTERS_BEFORE_DIFFERENCE = 12;
const MOST_ITEMS = 4;
/** Matches the placeholder that replaces a generated value. Generated values are not compared. */
const PLACEHOLDER = /^<(number|name)>$/;

export const isRow = ({ store }: Fact): boolean => hasRows(store);

export function nameOfField(fact: Fact, path: string): string {
  const name = path.slice(fact.scope.length + 1);
  return isRow(fact) ? name : name.replace(/^(value|body)\./, '');
}

function textInWords(text: string, other = ''): string {
  if (text.length <= LONGEST_VALUE) return isNumber(text) || text === 'true' || text === 'false' ? text : JSON.stringify(text);
  let common = 0;
  while (common < text.length && text[common] === other[common]) common++;
  const start = Math.max(0, common - CHARACTERS_BEFORE_DIFFERENCE);
  const end = start + LONGEST_VALUE;
  return JSON.stringify(`${start > 0 ? '...' : ''}${text.slice(start, end)}${end < text.length ? '...' : ''}`);
}

/** `others` are the items with which these are contrasted. */
export function valueInWords(items: readonly string[], others: readonly string[] = []): string {
  if (items.length === 0) return others.length > 1 ? '[]' : 'null';
  if (items.length === 1 && others.length <= 1) return textInWords(items[0] as string, others[0]);
  if (Math.max(items.length, others.length) <= MOST_ITEMS) return `[${items.map((item) => textInWords(item)).join(', ')}]`;
  const shared = new Set(others);
  const own = items.filter((item) => !shared.has(item)).slice(0, MOST_ITEMS);
  return `${plural(items.length, 'item')}${own.length === 0 ? '' : ` (with ${own.map((item) => textInWords(item)).join(', ')})`}`;
}

export function contrastValues({ actual, expected, isObject }: FieldDifference): string {
  const show = (items: readonly string[], others: readonly string[]): string =>
    isObject && items.length === 0 ? 'an object' : valueInWords(items, others);
  return `${show(actual, expected)} instead of ${show(expected, actual)}`;
}

export function contrastField(fact: Fact, field: FieldDifference, verb: '=' | 'is'): string {
  const name = nameOfField(fact, field.path);
  const isAbsent = field.actual.length === 0 && !field.isObject;
  return isAbsent ? `no ${name} (instead of ${valueInWords(field.expected)})` : `${name} ${verb} ${contrastValues(field)}`;
}

export const listFields = (fields: readonly string[], most: number): string =>
  [...fields.slice(0, most), ...(fields.length > most ? [`and ${plural(fields.length - most, 'more field')}`] : [])].join(', ');

/** The fields that say what a row or call is about: no generated values, no times, and nothing that its title has. */
export function tellingPathsOf(line: Line): readonly string[] {
  const { fact, leaves } = line;
  const isContent = (path: string): boolean => isRow(fact) || /^(value|body)(\.|$)/.test(path.slice(fact.scope.length + 1));
  return [...valuesOf(line)].flatMap(([path, texts]) =>
    isContent(path) &&
    leaves.get(path) === texts.toSorted().join() &&
    texts.some((text) => text !== '' && !isTime(text) && !PLACEHOLDER.test(text))
      ? path
      : [],
  );
}

export function fieldsInWords(line: Line, paths: readonly string[]): readonly string[] {
  const values = valuesOf(line);
  return paths.map((path) => `${nameOfField(line.fact, path)} = ${valueInWords(values.get(path) ?? [])}`);
}

/** Such as `wallets row 1`, `the key cart:1` or `POST payments.example/charges`. */
export function subjectOf(fact: Fact): string {
  const { store, place, title, value, keyColumns } = fact;
  if (title === SEND_MAIL) return 'a mail';
  if (store === 'host') return `${value.method} ${place}${oneLine(String(value.path).replace(/\?.*/s, ''), 2 * LONGEST_VALUE)}`;
  if (store === 'probe') return `the answer to a later ${title}`;
  if (store === 'answer') return `the answer to ${title}`;
  if (store === 'stub') return `the stub's ${title}`;
  if (hasKeys(store)) return `the key ${oneLine(title, 2 * LONGEST_VALUE)}`;
  const columns = keyColumns.filter((name) => Object.hasOwn(value, name) && !PLACEHOLDER.test(String(value[name])));
  const keys = columns.map((name) => valueInWords([...leavesOf(value[name] ?? null, '').values()].flat()));
  if (keys.length === 0) return `a ${nounOfStore(fact.store)} of ${title}`;
  return `${title} ${nounOfStore(fact.store)} ${/^_?id$/i.test(columns.join()) ? keys[0] : `(${columns.map((name, i) => `${name} = ${keys[i]}`).join(', ')})`}`;
}
