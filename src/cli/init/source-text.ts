/** Writes the values of a definition as JavaScript. */
import { posix } from 'node:path';
import { pathToFileURL } from 'node:url';

const WIDTH = 110;

export function quote(text: string): string {
  const escaped = JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'");
  return `'${escaped.replace(/[\u2028\u2029]/g, (character) => `\\u${character.charCodeAt(0).toString(16)}`)}'`;
}

/** As a relative URL from the folder `lightcone`, which has no quotes and no spaces. */
function urlExpression({ pathname }: URL): string {
  const path = posix.relative(pathToFileURL('lightcone').pathname, pathname).replaceAll("'", '%27') || '.';
  return `new URL('${path}${pathname.endsWith('/') ? '/' : ''}', import.meta.url)`;
}

/** On one line if it fits behind `indent`. */
export function sourceOf(value: unknown, indent: string): string {
  if (typeof value === 'string') return quote(value);
  if (value instanceof URL) return urlExpression(value);
  if (typeof value !== 'object' || value === null) return String(value);
  const inner = `${indent}  `;
  const parts = Array.isArray(value)
    ? value.map((item) => sourceOf(item, inner))
    : Object.entries(value).map(([name, item]) => fieldSource(name, item, inner));
  const [open, close, space] = Array.isArray(value) ? ['[', ']', ''] : ['{', '}', ' '];
  const line = parts.length === 0 ? open + close : `${open}${space}${parts.join(', ')}${space}${close}`;
  if (!line.includes('\n') && indent.length + line.length <= WIDTH) return line;
  return `${open}\n${parts.map((part) => `${inner}${part},\n`).join('')}${indent}${close}`;
}

export const fieldSource = (name: string, value: unknown, indent: string): string =>
  `${/^[a-z]\w*$/i.test(name) ? name : `[${quote(name)}]`}: ${sourceOf(value, indent)}`;
