/** The values in requests, as data. Learning evaluates them, and rendering turns them into JavaScript with the same meaning. */
import type { Json, Path } from '../source/json.ts';

export type FunctionName = 'encodeURIComponent' | 'letters' | 'fourDigits' | 'daysFromNow' | 'dayFromNow' | 'uuid' | 'file' | 'json';

/** Inside the steps that register or log in, and in a request, this root is the account that acts. */
export const ACCOUNT = 'account';

/** A value in `state`. `root` is the name of a fixture, or `ACCOUNT`. */
export interface Reference {
  readonly kind: 'reference';
  readonly root: string;
  readonly path: Path;
}

export type Expression =
  | { readonly kind: 'literal'; readonly value: Json }
  | { readonly kind: 'text'; readonly parts: readonly Expression[] }
  | { readonly kind: 'object'; readonly fields: readonly (readonly [string, Expression])[] }
  | { readonly kind: 'list'; readonly items: readonly Expression[] }
  /** In `prepare`, both `round` and `id` are the number of the fixture. */
  | { readonly kind: 'variable'; readonly name: 'round' | 'id' }
  | { readonly kind: 'password' }
  | { readonly kind: 'randomKey' }
  /** A cookie of the account that acts. */
  | { readonly kind: 'cookie'; readonly name: string }
  | { readonly kind: 'environment'; readonly name: string }
  | { readonly kind: 'function'; readonly name: FunctionName; readonly argument: Expression }
  | Reference;

export const ROUND: Expression = { kind: 'variable', name: 'round' };
export const ID: Expression = { kind: 'variable', name: 'id' };
export const PASSWORD: Expression = { kind: 'password' };

export const literal = (value: Json): Expression => ({ kind: 'literal', value });
export const reference = (root: string, ...path: Path): Reference => ({ kind: 'reference', root, path });
export const apply = (name: FunctionName, argument: Expression): Expression => ({ kind: 'function', name, argument });
export const object = (fields: { readonly [name: string]: Expression }): Expression => ({ kind: 'object', fields: Object.entries(fields) });

export function text(...parts: readonly (string | Expression)[]): Expression {
  const flat = parts.flatMap((part) => (typeof part === 'string' ? literal(part) : part.kind === 'text' ? part.parts : part));
  return { kind: 'text', parts: flat };
}

/** Everything of one kind in an expression, or in any data that holds expressions. */
export function listExpressions<Kind extends Expression['kind']>(data: unknown, kind: Kind): Extract<Expression, { kind: Kind }>[] {
  if (typeof data !== 'object' || data === null) return [];
  const found = (data as Expression).kind;
  if (found === kind) return [data as Extract<Expression, { kind: Kind }>];
  return found === 'literal' ? [] : Object.values(data).flatMap((part) => listExpressions(part, kind));
}

/** The names of the fixtures that the data refers to. */
export const listRoots = (data: unknown): string[] =>
  [...new Set(listExpressions(data, 'reference').map(({ root }) => root))].filter((root) => root !== ACCOUNT);

/** A copy of the data in which `replace` has had its say on each part, from the outside in. */
export function rewrite<Data>(data: Data, replace: (expression: Expression) => Expression | undefined): Data {
  if (typeof data !== 'object' || data === null) return data;
  if (Array.isArray(data)) return data.map((item) => rewrite(item, replace)) as Data;
  const replaced = replace(data as unknown as Expression);
  if (replaced !== undefined || (data as unknown as Expression).kind === 'literal') return (replaced ?? data) as Data;
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, rewrite(value, replace)])) as Data;
}

export const renameRoot = <Data>(data: Data, from: string, to: string): Data =>
  rewrite(data, (part) => (part.kind === 'reference' && part.root === from ? { ...part, root: to } : undefined));
