/** JavaScript for expressions and requests. Text from a description only ever appears escaped. */
import type { Json, Path } from '../source/json.ts';
import { ACCOUNT, type Expression, type Reference, reference } from './expressions.ts';
import type { Call } from './workflow.ts';

/** Where a piece of code stands. */
export interface Place {
  /** The code for `round` and `id`. */
  readonly variables: { readonly round: string; readonly id: string };
  /** The code that chooses the copy of a fixture that is a pair. */
  readonly copy: string;
  readonly pairs: ReadonlySet<string>;
  /** What `ACCOUNT` stands for. Null: the variable `account`. */
  readonly actor: Reference | null;
  /** Collects the arguments and definitions that the code uses. */
  readonly used: Set<string>;
}

const IDENTIFIER = /^[A-Za-z_$][\w$]*$/;

/** Escapes all but printable ASCII, which covers line separators and the characters that reverse the direction of text. */
export const escapeUnprintable = (text: string): string =>
  text.replace(/[^ -~]/g, (character) => (character === '\n' ? '\\n' : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`));

export const quote = (text: string): string => `'${escapeUnprintable(text.replace(/[\\']/g, '\\$&'))}'`;

export const renderPattern = (pattern: string): string => `/${escapeUnprintable(new RegExp(pattern).source)}/`;

export const renderPath = (path: Path): string =>
  path.map((key) => (typeof key === 'number' ? `[${key}]` : IDENTIFIER.test(key) ? `.${key}` : `[${quote(key)}]`)).join('');

export function use(place: Place, name: string): string {
  place.used.add(name);
  return name;
}

function renderFields(fields: readonly (readonly [string, string])[]): string {
  const renderKey = (name: string): string => (name === '__proto__' ? `[${quote(name)}]` : IDENTIFIER.test(name) ? name : quote(name));
  const parts = fields.map(([name, code]) => (name === code && IDENTIFIER.test(name) ? name : `${renderKey(name)}: ${code}`));
  return parts.length === 0 ? '{}' : `{ ${parts.join(', ')} }`;
}

function renderLiteral(value: Json): string {
  if (typeof value === 'string') return quote(value);
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(renderLiteral).join(', ')}]`;
  return renderFields(Object.entries(value).map(([name, item]) => [name, renderLiteral(item)]));
}

/** `start` is code that comes first in the template. */
function renderTemplate(parts: readonly Expression[], place: Place, start = ''): string {
  const pieces: (string | { readonly code: string })[] = [''];
  for (const part of parts) {
    const code = part.kind === 'literal' ? null : render(part, place);
    if (code !== null && !/^\d+$/.test(code)) pieces.push({ code }, '');
    else pieces.push(`${pieces.pop() as string}${part.kind === 'literal' ? String(part.value) : code}`);
  }
  if (pieces.length === 1 && start === '') return quote(pieces[0] as string);
  const written = pieces.map((piece) =>
    typeof piece === 'string' ? escapeUnprintable(piece.replace(/[\\`]|\$(?=\{)/g, '\\$&')) : `\${${piece.code}}`,
  );
  return `\`${start}${written.join('')}\``;
}

function renderReference({ root, path }: Reference, place: Place): string {
  if (root !== ACCOUNT)
    return use(place, 'state') + renderPath([root]) + (place.pairs.has(root) ? `[${renderCopy(place)}]` : '') + renderPath(path);
  const { actor } = place;
  return (actor === null || actor.root === ACCOUNT ? ACCOUNT : renderReference(actor, place)) + renderPath(path);
}

function renderCopy(place: Place): string {
  if (place.copy.includes('round')) use(place, 'round');
  return place.copy;
}

export function render(expression: Expression, place: Place): string {
  switch (expression.kind) {
    case 'literal':
      return renderLiteral(expression.value);
    case 'text':
      return renderTemplate(expression.parts, place);
    case 'object':
      return renderFields(expression.fields.map(([name, value]) => [name, render(value, place)]));
    case 'list':
      return `[${expression.items.map((item) => render(item, place)).join(', ')}]`;
    case 'variable':
      return use(place, place.variables[expression.name]);
    case 'password':
      return use(place, 'password');
    case 'randomKey':
      return 'crypto.randomUUID()';
    case 'cookie':
      return `${renderReference(reference(ACCOUNT), place)}.client.cookie(${quote(expression.name)})`;
    case 'environment':
      return `${use(place, 'shell')}${renderPath([expression.name])}`;
    case 'function':
      return `${use(place, expression.name)}(${render(expression.argument, place)})`;
    case 'reference':
      return renderReference(expression, place);
  }
}

function renderBody({ encoding, value }: NonNullable<Call['body']>, place: Place): string {
  const code = render(value, place);
  if (encoding === 'json' || encoding === 'raw') return code;
  if (encoding === 'multipart') return `${use(place, 'multipart')}(${code})`;
  const repeatsField = value.kind === 'object' && value.fields.some(([, field]) => field.kind === 'list');
  return `new URLSearchParams(${repeatsField ? `${use(place, 'multipart')}(${code})` : code})`;
}

/** Code that resolves to the response. */
export function renderCall({ actor, method, target, headers, body }: Call, outer: Place): string {
  const place = { ...outer, actor };
  const client = actor === null ? `${use(place, 'createClient')}()` : `${render(actor, outer)}.client`;
  const url = renderTemplate(target.kind === 'text' ? target.parts : [target], place, `\${${use(place, 'url')}}`);
  const values = [url];
  if (body !== null) values.push(renderBody(body, place));
  if (headers.length > 0 && body === null && method !== 'GET') values.push('undefined');
  if (headers.length > 0) values.push(`{ headers: ${render({ kind: 'object', fields: headers }, place)} }`);
  return `${client}.${method.toLowerCase()}(${values.join(', ')})`;
}
