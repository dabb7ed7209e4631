/** Events in memory: for tests, and for what needs no yesterday. It behaves like the other engines, JSON included. */
import { type Event, type Filter, type Recorded, type Selection, type Span, selectionsOf } from './event.ts';
import { encodeDocument } from './json-value.ts';
import type { Connection } from './serial-engine.ts';
import { encode, placed, recorded, type StoredRow } from './stored-row.ts';

interface Entry {
  readonly row: StoredRow;
  readonly tags: readonly string[];
}

const within = ({ row: [position, , version, , time] }: Entry, span: Span): boolean =>
  position > (span.after ?? 0) &&
  position <= (span.upTo ?? Number.POSITIVE_INFINITY) &&
  version > (span.afterVersion ?? 0) &&
  version <= (span.upToVersion ?? Number.POSITIVE_INFINITY) &&
  time <= (span.until?.getTime() ?? Number.POSITIVE_INFINITY);

const fits = ({ row, tags: own }: Entry, { stream, types, tags }: Selection): boolean =>
  (stream === undefined || row[1] === stream) &&
  (types === undefined || types.includes(row[3])) &&
  (tags === undefined || tags.every((tag) => own.includes(tag)));

export class MemoryConnection implements Connection {
  readonly #now: () => number;
  readonly #entries: Entry[] = [];
  readonly #versions = new Map<string, number>();
  readonly #documents = new Map<string, Map<string, string>>();
  /** What takes the writes of the open transaction back, the latest last. */
  readonly #undo: (() => void)[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  async read(filter: Filter, span: Span, limit: number): Promise<readonly Recorded[]> {
    const selections = selectionsOf(filter);
    const found: Recorded[] = [];
    const end = Math.min(this.#entries.length, span.upTo ?? Number.POSITIVE_INFINITY);
    for (let at = Math.max(0, Math.floor(span.after ?? 0)); at < end && found.length < limit; at++) {
      const entry = this.#entries[at] as Entry;
      if (within(entry, span) && selections.some((selection) => fits(entry, selection))) found.push(recorded(entry.row));
    }
    return found;
  }

  async version(stream: string): Promise<number> {
    return this.#versions.get(stream) ?? 0;
  }

  async head(): Promise<number> {
    return this.#entries.length;
  }

  async countAfter(position: number, limit: number): Promise<number> {
    return Math.max(0, Math.min(limit, this.#entries.length - position));
  }

  async document(collection: string, name: string): Promise<unknown> {
    const text = this.#documents.get(collection)?.get(name);
    return text === undefined ? undefined : JSON.parse(text);
  }

  async documents(collection: string, after: string, limit: number): Promise<readonly (readonly [string, unknown])[]> {
    const names = [...(this.#documents.get(collection)?.keys() ?? [])].filter((name) => name > after).sort();
    return Promise.all(names.slice(0, limit).map(async (name) => [name, await this.document(collection, name)] as const));
  }

  async append(stream: string, version: number, events: readonly Event[]): Promise<readonly Recorded[]> {
    const first = this.#entries.length;
    const time = Math.max(this.#now(), this.#entries.at(-1)?.row[4] ?? 0);
    const entries = events.map((event, i): Entry => {
      const row: StoredRow = [first + i + 1, stream, version + i + 1, event.type, time, ...encode(event)];
      return { row, tags: [...(event.tags ?? [])] };
    });
    for (const entry of entries) this.#entries.push(entry);
    this.#versions.set(stream, version + events.length);
    this.#undo.push(() => {
      this.#entries.length = first;
      this.#versions.set(stream, version);
    });
    return events.map((event, i) => placed(event, first + i + 1, stream, version + i + 1, time));
  }

  async put(collection: string, name: string, document: unknown): Promise<void> {
    const documents = this.#documents.get(collection) ?? new Map<string, string>();
    this.#documents.set(collection, documents);
    const before = documents.get(name);
    const write = (text: string | undefined): void => void (text === undefined ? documents.delete(name) : documents.set(name, text));
    write(document === undefined ? undefined : encodeDocument(name, document).text);
    this.#undo.push(() => write(before));
  }

  async clear(collection: string): Promise<void> {
    const before = this.#documents.get(collection);
    this.#documents.delete(collection);
    if (before !== undefined) this.#undo.push(() => this.#documents.set(collection, before));
  }

  begin(): void {}

  commit(): void {
    this.#undo.length = 0;
  }

  rollback(): void {
    for (let undo = this.#undo.pop(); undo !== undefined; undo = this.#undo.pop()) undo();
  }

  async claim(): Promise<boolean> {
    return true;
  }

  async release(): Promise<void> {}

  /** There are no other processes. */
  watch(): () => void {
    return () => {};
  }

  close(): void {}
}
