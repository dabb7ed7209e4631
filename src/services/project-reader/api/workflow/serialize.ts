/**
 * Writes values in the styles of OpenAPI 3.1.1 ("Style Examples"). The values are expressions that are evaluated later, which a library
 * for URI templates cannot take. Where the specification leaves nested values undefined, `deepObject` adds brackets, and the others use JSON.
 */
import { groupBy } from '../../../../base/core/index.ts';
import type { Parameter, Serialization } from '../source/source.ts';
import { apply, type Expression, literal, text } from './expressions.ts';
import type { Call } from './workflow.ts';

export interface NamedValue {
  readonly name: string;
  readonly value: Expression;
  readonly serialization?: Serialization | undefined;
}
export type ParameterValue = NamedValue & Pick<Parameter, 'place'>;

type Pair = readonly [name: string, value: Expression];
type Escape = (value: Expression) => Expression;

const EXPLODED: Serialization = { style: 'form', explode: true, delimiter: ',' };
/** The reserved characters that have no meaning in a query: $ , / : ; = ? @ */
const HARMLESS_RESERVED = /%(24|2C|2F|3A|3B|3D|3F|40)/g;

const unescaped: Escape = (value) => value;
const asScalar = (value: Expression): Expression => (value.kind === 'list' || value.kind === 'object' ? apply('json', value) : value);
const join = (parts: readonly Expression[], separator: string | Expression): Expression =>
  parts.length === 1 ? (parts[0] as Expression) : text(...parts.flatMap((part, i) => (i === 0 ? [part] : [separator, part])));

/** Ids and generated values need no escapes, which keeps the code short. */
function percentEncode(value: Expression, allowReserved = false): Expression {
  if (value.kind === 'text') return text(...value.parts.map((part) => percentEncode(part, allowReserved)));
  if (value.kind === 'literal') {
    const encoded = encodeURIComponent(String(value.value).replace(/\p{Surrogate}/gu, ''));
    return literal(allowReserved ? encoded.replace(HARMLESS_RESERVED, decodeURIComponent) : encoded);
  }
  const isToken = value.kind === 'reference' && /token|email/i.test(`${value.root} ${value.path.at(-1)}`);
  return isToken || (value.kind === 'function' && value.name === 'json') ? apply('encodeURIComponent', value) : value;
}

function listDeepPairs(name: string, value: Expression): Pair[] {
  if (value.kind === 'object') return value.fields.flatMap(([key, field]) => listDeepPairs(`${name}[${key}]`, field));
  return value.kind === 'list' ? value.items.flatMap((item, i) => listDeepPairs(`${name}[${i}]`, item)) : [[name, value]];
}

/** The values are escaped, and the names are not. */
function listPairs({ name, value, serialization = EXPLODED }: NamedValue, encode: Escape): Pair[] {
  const { style, explode, delimiter } = serialization;
  const write = (item: Expression): Expression => encode(asScalar(item));
  if (style === 'json') return [[name, encode(apply('json', value))]];
  if (style === 'deepObject') return listDeepPairs(name, value).map(([key, item]) => [key, write(item)]);
  if (explode && value.kind === 'object')
    return value.fields.flatMap(([key, field]) => listPairs({ name: key, value: field.kind === 'list' ? field : asScalar(field) }, encode));
  const items =
    value.kind === 'object' ? value.fields.flatMap(([key, field]) => [literal(key), field]) : value.kind === 'list' ? value.items : [value];
  if (explode) return items.map((item) => [name, write(item)]);
  return [[name, join(items.map(write), delimiter === ',' ? delimiter : encode(literal(delimiter)))]];
}

const listAssignments = (parameter: NamedValue, encode: Escape): Expression[] =>
  listPairs(parameter, encode).map(([name, value]) => text(encode(literal(name)), '=', value));

/** The value of a header, or a segment of a path. */
function writeInline(parameter: NamedValue, encode: Escape): Expression {
  const { style, explode } = parameter.serialization ?? EXPLODED;
  if (style === 'matrix') return text(';', join(listAssignments(parameter, encode), ';'));
  const hasNames = explode && parameter.value.kind === 'object';
  const parts = hasNames ? listAssignments(parameter, encode) : listPairs(parameter, encode).map(([, value]) => value);
  return style === 'label' ? text('.', join(parts, '.')) : join(parts, ',');
}

/** `path` has the names of its parameters in braces. */
export function serializeParameters(path: string, parameters: readonly ParameterValue[]): Pick<Call, 'target' | 'headers'> {
  const at = (wanted: Parameter['place']): ParameterValue[] => parameters.filter(({ place }) => place === wanted);
  const assign = (parameter: NamedValue): Expression[] =>
    listAssignments(parameter, (value) => percentEncode(value, parameter.serialization?.allowReserved));
  const pieces = path.split(/(\{[^{}]+\})/).map((piece) => {
    const parameter = at('path').find(({ name }) => `{${name}}` === piece);
    return parameter === undefined ? piece : writeInline(parameter, percentEncode);
  });
  const query = at('query').flatMap(assign);
  const cookies = at('cookie').flatMap(assign);
  const headers = at('header').map((header): Pair => [header.name, writeInline(header, unescaped)]);
  return {
    target: text(...pieces, ...(query.length === 0 ? [] : ['?', join(query, '&')])),
    headers: cookies.length === 0 ? headers : [...headers, ['cookie', join(cookies, '; ')]],
  };
}

/** An object with the fields of a form, in which a repeated field is a list. Without a style, a value with objects is JSON. */
export function serializeForm(fields: readonly NamedValue[]): Expression {
  const pairs = fields.flatMap((field): Pair[] => {
    const { name, value, serialization } = field;
    const hasObject = (value.kind === 'list' ? value.items[0] : value)?.kind === 'object';
    return serialization === undefined && hasObject ? [[name, apply('json', value)]] : listPairs(field, unescaped);
  });
  const grouped = [...groupBy(pairs, ([name]) => name)].map(
    ([name, group]): Pair => (group.length === 1 ? (group[0] as Pair) : [name, { kind: 'list', items: group.map(([, item]) => item) }]),
  );
  return { kind: 'object', fields: grouped };
}
