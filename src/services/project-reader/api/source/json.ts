/** Walks over JSON of unknown structure. */
import { isObject } from '../../../../base/core/index.ts';

export type Json = string | number | boolean | null | readonly Json[] | { readonly [key: string]: Json };
export type Fields = { readonly [key: string]: unknown };
export type Path = readonly (string | number)[];

export interface Member<Value = unknown> {
  readonly path: Path;
  /** The last key of the path that is no array index. */
  readonly key: string;
  readonly value: Value;
}

const MAX_DEPTH = 8;

export const asObject = (value: unknown): Fields => (isObject(value) ? value : {});
export const asArray = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const asString = (value: unknown): string => (typeof value === 'string' ? value : '');

export function valueAt(root: unknown, path: Path): unknown {
  let value = root;
  for (const key of path) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, key)) return undefined;
    value = (value as Fields)[key];
  }
  return value;
}

/** The root and everything in it, the shallowest first. */
export function listMembers(root: unknown): Member[] {
  const members: Member[] = [{ path: [], key: '', value: root }];
  for (const { path, key, value } of members) {
    if (path.length === MAX_DEPTH) continue;
    for (const [index, item] of asArray(value).entries()) members.push({ path: [...path, index], key, value: item });
    for (const [name, item] of Object.entries(asObject(value))) members.push({ path: [...path, name], key: name, value: item });
  }
  return members;
}

/** The strings and numbers in a value, the shallowest first. */
export const listScalars = (root: unknown): Member<string | number>[] =>
  listMembers(root).filter((member): member is Member<string | number> => ['string', 'number'].includes(typeof member.value));

/** Every object in a document, at any depth. YAML aliases can make the document cyclic. */
export function listObjects(document: unknown): Fields[] {
  const objects = new Set<unknown>([document]);
  for (const object of objects) for (const value of Object.values(object ?? {})) if (typeof value === 'object') objects.add(value);
  return [...objects].filter(isObject);
}
