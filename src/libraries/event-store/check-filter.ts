/** Refuses filters that would select more than their author meant: a misspelt or undefined field limits nothing. */
import { inspect } from 'node:util';
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import type { Filter, Selection } from './event.ts';

const SELECTION_FIELDS: OptionFields<Selection> = { stream: 'refuse', types: 'refuse', tags: 'refuse' };

const isName = (value: unknown): boolean => ['string', 'number', 'bigint'].includes(typeof value);

function refuse(path: string, value: unknown, advice: string): never {
  throw new LightconeError('LC_USAGE', `${path} is ${inspect(value, { breakLength: Infinity, maxStringLength: 100 })}: ${advice}`, {
    path,
  });
}

function checkSelection(selection: unknown, path: string): void {
  // A promise or a Map has no fields either.
  if (Object.prototype.toString.call(selection) !== '[object Object]')
    refuse(path, selection, 'use an object with stream, types or tags, or {} for all events');
  const fields = selection as { readonly [field: string]: unknown };
  checkFields('a filter', fields, SELECTION_FIELDS, { unknown: 'refuse' }, `${path}.`);
  if ('stream' in fields && !isName(fields.stream)) refuse(`${path}.stream`, fields.stream, 'use a text, or leave the field out');
  for (const field of ['types', 'tags']) {
    const list = fields[field];
    if (field in fields && !(Array.isArray(list) && Array.from(list).every(isName)))
      refuse(`${path}.${field}`, list, 'use a list of texts, or leave the field out');
  }
}

/** Throws LC_USAGE. `path` names the argument. */
export function checkFilter(filter: Filter, path = 'filter'): void {
  if (!Array.isArray(filter)) checkSelection(filter, path);
  else for (const [i, selection] of filter.entries()) checkSelection(selection, `${path}[${i}]`);
}

/** For options whose filter is the field `reads`. */
export const MISPLACED_READS = {
  stream: 'write { reads: { stream } }',
  types: 'write { reads: { types } }',
  tags: 'write { reads: { tags } }',
};

/** For a field whose absence selects all events. */
export function checkFilterField<Name extends string>(options: { readonly [name in Name]?: Filter }, name: Name): void {
  if (name in options) checkFilter(options[name] as Filter, name);
}
