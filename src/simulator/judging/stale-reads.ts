/**
 * Checks reads that may return old values. Such a read must return a value that existed. The value must not be older
 * than the revision that the read asked for (`minRevision`). If the answer names a revision, the read must return
 * exactly the value at that revision. A client that always asks for the newest revision that it has seen therefore reads
 * its own writes and never goes back. Nothing else is guaranteed.
 */
import { getOrCreate, partitionPoint } from '../../base/core/index.ts';
import { FAIL, type History, NONE, OK } from '../../verdicts/trace/index.ts';

/** A read that was allowed to be stale and was served as one. */
export interface StaleRead {
  /** The row of the read in the history. */
  readonly row: number;
  /** The oldest allowed revision. 0: any state is allowed. */
  readonly minRevision: number;
}

/** Who wrote what, key by key. Values are unique in a run. */
class Writes {
  /** By value, the row that wrote it. */
  readonly by = new Map<number, number>();
  /** By key, the acknowledged ones that name their revision, in that order. */
  readonly #ordered = new Map<number, number[]>();
  /** All of these, and when the last one up to each of them was invoked. */
  readonly #all: number[] = [];
  readonly #invokedBy: number[] = [];
  readonly #history: History;

  constructor(history: History) {
    this.#history = history;
    const { functions, f, status, result, key, revision, argument, values } = history;
    for (let row = 0; row < history.count; row++) {
      const name = functions[f[row] as number];
      if (name !== 'write' && name !== 'cas') continue;
      // A comparison that failed wrote nothing.
      const wrote = status[row] !== FAIL && !(name === 'cas' && status[row] === OK && values[result[row] as number] !== true);
      if (!wrote) continue;
      this.by.set(argument[row] as number, row);
      if (status[row] !== OK || revision[row] === NONE) continue;
      this.#all.push(row);
      getOrCreate(this.#ordered, key[row] as number, () => []).push(row);
    }
    for (const rows of [this.#all, ...this.#ordered.values()]) rows.sort((a, b) => (revision[a] as number) - (revision[b] as number));
    let latest = NONE;
    for (const row of this.#all) {
      latest = Math.max(latest, history.invoke[row] as number);
      this.#invokedBy.push(latest);
    }
  }

  /** Was everything up to this revision asked for before `seq`? What comes later cannot have a place there. */
  existed(at: number, seq: number): boolean {
    const { revision } = this.#history;
    const from = partitionPoint(this.#all.length, (i) => (revision[this.#all[i] as number] as number) <= at);
    return from === 0 || (this.#invokedBy[from - 1] as number) < seq;
  }

  /** An acknowledged write of `key` that came after revision `after` and by revision `until`; NONE: there is none. */
  between(key: number, after: number, until: number): number {
    const { revision } = this.#history;
    for (const row of this.#ordered.get(key) ?? []) {
      const at = revision[row] as number;
      if (at > until) return NONE;
      if (at > after) return row;
    }
    return NONE;
  }
}

/** Returns one sentence about the first read that broke its guarantee, or null if none did. */
export function judgeStaleReads(history: History, reads: readonly StaleRead[]): string | null {
  if (reads.length === 0) return null;
  const writes = new Writes(history);
  for (const read of reads) {
    const wrong = broken(history, writes, read);
    if (wrong !== null) return `stale-reads: ${told(history, read)} ${wrong}`;
  }
  return null;
}

function told(history: History, { row, minRevision }: StaleRead): string {
  const value = JSON.stringify(history.values[history.result[row] as number] ?? null);
  const at = history.revision[row] as number;
  const asked = minRevision > 0 ? `, asked for revision ${minRevision} or newer,` : '';
  return `p${history.process[row]} read key ${JSON.stringify(history.keys[history.key[row] as number])}${asked} and got ${value}${at === NONE ? '' : ` of revision ${at}`}:`;
}

function broken(history: History, writes: Writes, { row, minRevision }: StaleRead): string | null {
  const { key, result, revision, values, invoke, complete } = history;
  const at = revision[row] as number;
  if (at !== NONE && at < minRevision) return 'that is older than what it asked for';
  if (at !== NONE && !writes.existed(at, complete[row] as number)) return 'there was no such revision yet';
  const value = result[row] as number;
  let since = 0;
  if (values[value] !== null) {
    const write = writes.by.get(value);
    if (write === undefined || key[write] !== key[row]) return 'nobody had written that there';
    if ((invoke[write] as number) > (complete[row] as number)) return 'that was written only later';
    // When a write took effect whose outcome is unknown is not known either.
    if (history.status[write] !== OK || revision[write] === NONE) return null;
    since = revision[write] as number;
    if (at !== NONE && since > at) return `that was written at revision ${since}`;
  }
  const over = writes.between(key[row] as number, since, Math.max(at, minRevision));
  return over === NONE
    ? null
    : `${JSON.stringify(values[history.argument[over] as number])} had taken its place at revision ${revision[over]}`;
}
