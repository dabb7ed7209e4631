/** Parses the YAML of a compose file, and merges values by the rules of the Compose specification. */
import { isMap, isNode, parseAllDocuments, type YAMLMap } from 'yaml';

export type Fields = { readonly [field: string]: unknown };
/** The keys that lead to a value. */
type KeyPath = readonly string[];

export interface ComposeDocument {
  readonly fields: Fields;
  /** The values tagged `!reset` or `!override`, which discard what they would be merged with. */
  readonly resets: readonly KeyPath[];
}

export const isMapping = (value: unknown): value is Fields => typeof value === 'object' && value !== null && !Array.isArray(value);
export const fieldsOf = (value: unknown): Fields => (isMapping(value) ? value : {});
/** Many fields take either one item or a list. */
export const listOf = (value: unknown): readonly unknown[] => [value ?? []].flat();
export const mapValues = (value: unknown, change: (item: unknown, key: string) => unknown): Fields =>
  Object.fromEntries(Object.entries(fieldsOf(value)).map(([key, item]) => [key, change(item, key)]));

/** Returns the paths of both tags, and removes the values tagged `!reset`. */
function takeResets(map: YAMLMap, parent: KeyPath): readonly KeyPath[] {
  return [...map.items].flatMap(({ key, value }) => {
    const path = [...parent, String(key)];
    const tag = isNode(value) ? value.tag : undefined;
    if (tag === '!reset') map.delete(key);
    if (tag === '!reset' || tag === '!override') return [path];
    return isMap(value) ? takeResets(value, path) : [];
  });
}

/** Throws for invalid YAML. */
export function parseCompose(text: string): readonly ComposeDocument[] {
  return parseAllDocuments(text, { merge: true, logLevel: 'error' }).map((document) => {
    if (document.errors.length > 0) throw document.errors[0];
    const resets = isMap(document.contents) ? takeResets(document.contents, []) : [];
    // The copy throws for an alias within its own anchor.
    return { fields: fieldsOf(JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: 10_000 })))), resets };
  });
}

export const resetsBelow = (resets: readonly KeyPath[], key: string): readonly KeyPath[] =>
  resets.filter(([first]) => first === key).map((path) => path.slice(1));

/** Mappings are merged and lists are appended, except that a command replaces the earlier command. */
export function mergeFields(base: Fields, override: Fields, resets: readonly KeyPath[] = []): Fields {
  const isReset = (key: string): boolean => resets.some((path) => path.length === 1 && path[0] === key);
  const kept = Object.fromEntries(Object.entries(base).filter(([key]) => !isReset(key)));
  return mapValues({ ...kept, ...override }, (value, key) => {
    const [before, after] = [kept[key], override[key]];
    if (isMapping(before)) return mergeFields(before, fieldsOf(after), resetsBelow(resets, key));
    const isAppended = Array.isArray(before) && Array.isArray(after) && key !== 'command' && key !== 'entrypoint';
    return isAppended ? [...before, ...after] : value;
  });
}
