/** The keys of one database with their values and their ends. */
import { Failure } from './reply.ts';

/** What a key can hold. */
export interface Kinds {
  string: string;
  list: string[];
  hash: Map<string, string>;
  set: Set<string>;
  zset: Map<string, number>;
}

interface Entry {
  readonly kind: keyof Kinds;
  readonly value: Kinds[keyof Kinds];
  /** When it expires, in milliseconds. */
  untilMs: number;
}

const isEmpty = (value: Entry['value']): boolean => typeof value !== 'string' && (Array.isArray(value) ? value.length : value.size) === 0;

const empty: { readonly [kind in keyof Kinds]: () => Kinds[kind] } = {
  string: () => '',
  list: () => [],
  hash: () => new Map(),
  set: () => new Set(),
  zset: () => new Map(),
};

export class Keyspace {
  readonly #entries = new Map<string, Entry>();
  /** How often each key was changed: what WATCH compares. */
  readonly #changes = new Map<string, number>();
  /** Null until somebody asks for them. */
  #changedNames: Set<string> | null = null;

  #live(key: string): Entry | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined || entry.untilMs > Date.now()) return entry;
    this.remove(key);
    return undefined;
  }

  get names(): readonly string[] {
    return [...this.#entries.keys()].filter((key) => this.#live(key) !== undefined);
  }

  /** The kind of what `key` holds, or `none`. */
  kindOf(key: string): keyof Kinds | 'none' {
    return this.#live(key)?.kind ?? 'none';
  }

  has(key: string): boolean {
    return this.#live(key) !== undefined;
  }

  /** Throws a Failure where `key` holds something else. */
  find<K extends keyof Kinds>(key: string, kind: K): Kinds[K] | undefined {
    const entry = this.#live(key);
    if (entry !== undefined && entry.kind !== kind) throw new Failure('WRONGTYPE Operation against a key holding the wrong kind of value');
    return entry?.value as Kinds[K] | undefined;
  }

  /** The same to read from; empty where there is nothing. */
  read<K extends keyof Kinds>(key: string, kind: K): Kinds[K] {
    return this.find(key, kind) ?? (empty[kind]() as Kinds[K]);
  }

  /**
   * Lets `edit` change the value of `key`, which is made where it is missing, and removed where nothing is left in it.
   * `edit` returns null where it changed nothing.
   */
  edit<K extends Exclude<keyof Kinds, 'string'>, R>(key: string, kind: K, edit: (value: Kinds[K]) => R | null): R | null {
    const found = this.find(key, kind);
    const value = found ?? (empty[kind]() as Kinds[K]);
    const result = edit(value);
    if (result === null) return null;
    if (isEmpty(value)) this.remove(key);
    else if (found === undefined) this.put(key, kind, value);
    else this.changed(key);
    return result;
  }

  /** Replaces whatever `key` holds. */
  put<K extends keyof Kinds>(key: string, kind: K, value: Kinds[K], untilMs = Number.POSITIVE_INFINITY): void {
    if (isEmpty(value)) this.remove(key);
    else {
      this.#entries.set(key, { kind, value, untilMs });
      this.changed(key);
    }
  }

  remove(key: string): boolean {
    const removed = this.#entries.delete(key);
    if (removed) this.changed(key);
    return removed;
  }

  /** When `key` expires, in milliseconds: infinite where it does not. Null: there is no such key. */
  endOf(key: string): number | null {
    return this.#live(key)?.untilMs ?? null;
  }

  /** An end that has passed removes the key. */
  endAt(key: string, untilMs: number): void {
    const entry = this.#live(key);
    if (entry === undefined) return;
    entry.untilMs = untilMs;
    if (this.#live(key) !== undefined) this.changed(key);
  }

  changed(key: string): void {
    this.#changes.set(key, this.changesOf(key) + 1);
    this.#changedNames?.add(key);
  }

  /** The keys that were changed since the previous call. */
  takeChangedNames(): readonly string[] {
    const names = [...(this.#changedNames ?? [])];
    this.#changedNames = new Set();
    return names;
  }

  changesOf(key: string): number {
    this.#live(key);
    return this.#changes.get(key) ?? 0;
  }

  clear(): void {
    for (const key of this.names) this.remove(key);
  }
}
