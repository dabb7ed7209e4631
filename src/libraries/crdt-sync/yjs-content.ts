/**
 * Yjs keeps the application's own objects in a document, and sends other replicas an encoding that alters some of them: a Date
 * becomes {}, and a lone surrogate becomes U+FFFD. This file finds such content in a transaction, and replaces it with what the
 * others will read. The rules are those of `writeAny` in lib0, and of JSON for embeds and formats.
 */
import * as Y from 'yjs';

/** Is told the path and the reason for each value that other replicas would read differently. */
type Report = (path: string, problem: string) => void;

/** Far below the depth at which the recursive encoder of Yjs overflows the stack. */
const MAX_DEPTH = 500;
const LONE_SURROGATE = 'has a lone surrogate (half of a character): cut texts between characters, or call toWellFormed()';

const kindOf = (object: object): string => Object.prototype.toString.call(object).slice('[object '.length, -1);

const wellFormed = (text: string): string => text.replace(/\p{Surrogate}/gu, '\ufffd');

function copyText(text: string, path: string, report: Report): string {
  const copy = wellFormed(text);
  if (copy !== text) report(path, LONE_SURROGATE);
  return copy;
}

/** Copies values as one of the two encodings of Yjs would. */
class Copier {
  readonly #isJson: boolean;
  readonly #report: Report;
  readonly #parents = new Set<object>();

  constructor(isJson: boolean, report: Report) {
    this.#isJson = isJson;
    this.#report = report;
  }

  copy(value: unknown, path: string): unknown {
    if (typeof value === 'string') return copyText(value, path, this.#report);
    if (typeof value === 'object' && value !== null) return this.#copyObject(value, path);
    if (typeof value === 'function' || typeof value === 'symbol')
      return this.#alter(path, `is a ${typeof value}`, this.#isJson ? null : undefined);
    if (!this.#isJson)
      return typeof value === 'bigint' && BigInt.asIntN(64, value) !== value
        ? this.#alter(path, 'is a BigInt of more than 64 bits', BigInt.asIntN(64, value))
        : value;
    if (typeof value === 'bigint') return this.#alter(path, 'is a BigInt in an embed or a format', null);
    if (typeof value === 'number')
      return Number.isFinite(value) ? value + 0 : this.#alter(path, `is ${value} in an embed or a format`, null);
    return value === undefined ? this.#alter(path, 'is undefined in an embed or a format', null) : value;
  }

  #alter(path: string, problem: string, replacement: unknown): unknown {
    this.#report(path, `${problem}, which Yjs cannot send: use plain data`);
    return replacement;
  }

  #copyObject(object: object, path: string): unknown {
    if (object instanceof Uint8Array && !this.#isJson) return new Uint8Array(object);
    if (this.#parents.has(object)) return this.#alter(path, 'refers to an object that contains it', null);
    if (this.#parents.size >= MAX_DEPTH) return this.#alter(path, `is nested deeper than ${MAX_DEPTH} levels`, null);
    if (!Array.isArray(object) && kindOf(object) !== 'Object') {
      this.#alter(path, `is of type ${kindOf(object)}`, null);
      if (object instanceof Date && this.#isJson) return object.toJSON();
    }
    this.#parents.add(object);
    const copy = Array.isArray(object) ? Array.from(object, (item, i) => this.copy(item, `${path}[${i}]`)) : this.#copyFields(object, path);
    this.#parents.delete(object);
    return copy;
  }

  #copyFields(object: object, path: string): object {
    const copy: { [key: string]: unknown } = {};
    for (const [key, field] of Object.entries(object)) {
      if (key === '__proto__') this.#alter(`${path}.${key}`, 'is a field that sets a prototype', null);
      else if (field !== undefined || !this.#isJson)
        copy[copyText(key, `${path}.${wellFormed(key)}`, this.#report)] = this.copy(field, `${path}.${key}`);
    }
    return copy;
  }
}

/** The items that a local transaction has inserted so far. */
function insertedItems({ doc, beforeState }: Y.Transaction): readonly Y.Item[] {
  const start = beforeState.get(doc.clientID) ?? 0;
  if (start === Y.getState(doc.store, doc.clientID)) return [];
  const structs = doc.store.clients.get(doc.clientID) ?? [];
  return structs.slice(Y.findIndexSS(structs, start)).filter((struct) => struct instanceof Y.Item);
}

/** The names of the shared types that lead to an item, such as `board.title`. A position in a list is `[]`. */
function pathOf({ parent, parentSub }: Y.Item): string {
  const type = parent as Y.AbstractType<unknown>;
  const above = type._item === null ? Y.findRootTypeKey(type) : pathOf(type._item);
  if (parentSub !== null) return `${above}.${wellFormed(parentSub)}`;
  return type instanceof Y.Text ? above : `${above}[]`;
}

/** The fields of the item's content as other replicas will read them. */
function copyContent({ content, parentSub }: Y.Item, report: Report): object {
  if (parentSub !== null) copyText(parentSub, '', report);
  if (content instanceof Y.ContentDoc)
    report('', 'is a subdocument, whose content is neither saved nor sent: use a Y.Map or another shared type');
  if (content instanceof Y.ContentString) return { str: copyText(content.str, '', report) };
  if (content instanceof Y.ContentBinary) return { content: new Uint8Array(content.content) };
  if (content instanceof Y.ContentAny) return { arr: content.arr.map((value) => new Copier(false, report).copy(value, '')) };
  if (content instanceof Y.ContentEmbed) return { embed: new Copier(true, report).copy(content.embed, '') };
  if (!(content instanceof Y.ContentFormat)) return {};
  return { key: copyText(content.key, '', report), value: new Copier(true, report).copy(content.value ?? null, `.${content.key}`) };
}

/**
 * Replaces the new content of a transaction with what other replicas will read. With `all`, content that is not altered is copied,
 * too, so that the application cannot mutate it. Returns a sentence about the first altered value, or null.
 */
export function alignContent(transaction: Y.Transaction, which: 'all' | 'altered'): string | null {
  let first: string | null = null;
  for (const item of insertedItems(transaction)) {
    let isAltered = false;
    const copy = copyContent(item, (path, problem) => {
      isAltered = true;
      first ??= `${pathOf(item)}${path} ${problem}`;
    });
    if (isAltered || which === 'all') Object.assign(item.content, copy);
  }
  return first;
}

/** Copies the lists, plain objects and bytes in a value that was read from a document, and keeps everything else. */
export function detach(value: unknown, copies = new Map<object, object>()): unknown {
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (typeof value !== 'object' || value === null) return value;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value;
  if (copies.has(value)) return copies.get(value);
  const copy: object = Array.isArray(value) ? [...value] : { ...value };
  copies.set(value, copy);
  for (const [key, field] of Object.entries(copy)) Reflect.set(copy, key, detach(field, copies));
  return copy;
}
