/** Writes plain data as YAML that is easy to read. Any text stays one text: whatever is not a simple word is quoted and escaped. */

const WORD = /^[a-z][a-zA-Z0-9-]*$/;
const RESERVED = /^(true|false|null|yes|no|on|off|y|n)$/i;
/** Control characters, line separators and byte order marks that JSON leaves as they are. */
const UNPRINTABLE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;
const WIDTH = 76;

function scalar(value: unknown): string {
  if (typeof value === 'string' && WORD.test(value) && !RESERVED.test(value)) return value;
  return JSON.stringify(value).replace(UNPRINTABLE, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

const isCollection = (value: unknown): value is object => typeof value === 'object' && value !== null;

function inline(value: unknown): string {
  if (!isCollection(value)) return scalar(value);
  if (Array.isArray(value)) return `[${value.map(inline).join(', ')}]`;
  return `{ ${Object.entries(value)
    .map(([key, inner]) => `${scalar(key)}: ${inline(inner)}`)
    .join(', ')} }`;
}

function block(value: object, indent: string): readonly string[] {
  if (Array.isArray(value)) return value.map((item) => `${indent}- ${inline(item)}`);
  return Object.entries(value).flatMap(([key, inner]) => {
    const line = `${indent}${scalar(key)}: ${inline(inner)}`;
    return line.length <= WIDTH || !isCollection(inner) ? [line] : [`${indent}${scalar(key)}:`, ...block(inner, `${indent}  `)];
  });
}

export const toYaml = (document: object): string => `${block(document, '').join('\n')}\n`;
