/** Values and names as SQL. Each stays on one line, and means the same whatever `standard_conforming_strings` says. */

/** The control characters of ASCII. An escape of any other character fails in a database without an encoding. */
const HIDDEN = /[^ -~\u0080-\uffff]/g;
const NEEDS_ESCAPE = /[^ -&(-[\]-~\u0080-\uffff]/;
const hex = (sign: string): string => sign.charCodeAt(0).toString(16).padStart(4, '0');

export function literal(value: string | null): string {
  if (value === null) return 'NULL';
  if (!NEEDS_ESCAPE.test(value)) return `'${value}'`;
  const escaped = value.replaceAll('\\', '\\\\').replace(HIDDEN, (sign) => (sign === '\n' ? '\\n' : `\\u${hex(sign)}`));
  return `${escaped === value ? '' : 'E'}'${escaped.replaceAll("'", "''")}'`;
}

export function quoted(name: string): string {
  const doubled = name.replaceAll('"', '""');
  if (doubled.search(HIDDEN) < 0) return `"${doubled}"`;
  return `U&"${doubled.replaceAll('\\', '\\\\').replace(HIDDEN, (sign) => `\\${hex(sign)}`)}"`;
}

/** The body of a function, between tags that do not occur in it. */
export function dollarQuoted(body: string): string {
  let tag = '$body$';
  for (let n = 1; body.includes(tag); n++) tag = `$body${n}$`;
  return `${tag}${body}${tag}`;
}

/** The input form of a composite value. */
export const recordText = (values: readonly (string | null)[]): string =>
  `(${values.map((value) => (value === null ? '' : `"${value.replace(/["\\]/g, '$&$&')}"`)).join(',')})`;

/** Under these settings, the text of a value is the same on both sides, and reads back exactly. */
export const TEXT_SETTINGS: { readonly [name: string]: string } = {
  client_encoding: 'UTF8',
  search_path: 'pg_catalog',
  DateStyle: 'ISO, YMD',
  IntervalStyle: 'postgres',
  TimeZone: 'UTC',
  extra_float_digits: '3',
  bytea_output: 'hex',
  lc_monetary: 'C',
  xmloption: 'content',
  array_nulls: 'on',
  quote_all_identifiers: 'off',
  standard_conforming_strings: 'on',
  row_security: 'off',
};

/** `0/3000148` as a number of bytes. */
export function positionOf(lsn: string): number {
  const [high = '', low = ''] = lsn.split('/');
  return Number.parseInt(high, 16) * 2 ** 32 + Number.parseInt(low, 16);
}
