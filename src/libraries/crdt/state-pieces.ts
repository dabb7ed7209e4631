/**
 * Splits a state that is too large for one message into changes that every release can merge. The entries come first, each with
 * only its own dot as context, so that an overwritten key is never empty. The dots of removed entries follow, as states without
 * entries. Entries that a tombstone would hide come last: the transfer may stop after any piece, and beside a tombstone that they
 * have replaced, they would be dropped with it.
 */
import { encodeValue, type Value } from '../../base/core/index.ts';
import { type Change, changeBytes, changeFrom } from './bytes.ts';
import type { Delta, Entry, Key } from './dot-store.ts';
import type { ReplicationMessage } from './messages.ts';
import { type Dot, dotOf, numberOf, placeOf } from './seen.ts';
import { tombstoneAt } from './tombstones.ts';

export type ChangeMessage = Extract<ReplicationMessage, { kind: 'change' }>;

/** The most that a dot, or a length, takes. */
const DOT_BYTES = 8;
/** Removed dots are listed one by one, and the receiver may have to keep them all in one Set. */
const MAX_REMOVED = 2 ** 23;

/** Collects pieces, each of which names only the writers that it mentions. */
class Pieces {
  readonly done: Uint8Array[] = [];
  readonly #state: Delta<Value>;
  readonly #maxBytes: number;
  readonly #places = new Map<number, number>();
  readonly #entries = new Map<Key, Entry<Value>[]>();
  #upTo: number[] = [];
  #cloud: Dot[] = [];
  #bytes = 0;

  constructor(state: Delta<Value>, maxBytes: number) {
    this.#state = state;
    this.#maxBytes = maxBytes;
  }

  addEntry(key: Key, { dot, payload }: Entry<Value>): void {
    const local = this.#reserve(dot, encodeValue(key).length + encodeValue(payload).length + 3 * DOT_BYTES);
    const list = this.#entries.get(key) ?? [];
    list.push({ dot: local, payload });
    this.#entries.set(key, list);
    this.#cloud.push(local);
  }

  addRemoved(dot: Dot): void {
    const local = this.#reserve(dot, DOT_BYTES);
    this.#cloud.push(local);
  }

  /** All entries of the dot's writer up to this one were removed. */
  addRemovedUpTo(dot: Dot): void {
    const local = this.#reserve(dot, DOT_BYTES);
    this.#upTo[placeOf(local)] = numberOf(local);
  }

  finishPiece(): void {
    if (this.#bytes === 0) return;
    const { type, seen } = this.#state;
    const names = [...this.#places.keys()].map((place) => seen.names[place] as string);
    const entries = this.#entries;
    this.done.push(changeBytes({ type, seen: { names, upTo: this.#upTo, cloud: this.#cloud }, entries, whole: entries.size === 0 }));
    this.#places.clear();
    this.#entries.clear();
    this.#upTo = [];
    this.#cloud = [];
    this.#bytes = 0;
  }

  /** Begins a new piece if these bytes do not fit. Returns the dot as the current piece numbers it. */
  #reserve(dot: Dot, bytes: number): Dot {
    const place = placeOf(dot);
    const nameBytes = 3 * (this.#state.seen.names[place] as string).length + DOT_BYTES;
    if (this.#bytes + bytes + nameBytes > this.#maxBytes) this.finishPiece();
    this.#bytes += bytes + (this.#places.has(place) ? 0 : nameBytes);
    const local = this.#places.get(place) ?? this.#places.size;
    this.#places.set(place, local);
    return dotOf(local, numberOf(dot));
  }
}

/** Empty if too many entries were removed, or if it is no state and removes any. So a piece can be split again. */
function splitState(state: Delta<Value>, maxBytes: number): readonly Uint8Array[] {
  const { upTo, cloud } = state.seen;
  const live = new Set([...state.entries.values()].flatMap((list) => list.map(({ dot }) => dot)));
  if (!state.whole && (upTo.some((last) => last > 0) || cloud.some((dot) => !live.has(dot)))) return [];
  const removedUpTo = [...upTo];
  for (const dot of live) removedUpTo[placeOf(dot)] = Math.min(removedUpTo[placeOf(dot)] ?? 0, numberOf(dot) - 1);
  if (upTo.reduce((sum, last, place) => sum + last - (removedUpTo[place] ?? 0), -live.size) > MAX_REMOVED) return [];
  const pieces = new Pieces(state, maxBytes);
  const afterRemovals: [Key, Entry<Value>][] = [];
  for (const [key, list] of state.entries) {
    const tombstone = state.whole ? tombstoneAt(state.type, key) : undefined;
    for (const entry of list)
      if (tombstone === undefined || entry.payload === tombstone) pieces.addEntry(key, entry);
      else afterRemovals.push([key, entry]);
  }
  pieces.finishPiece();
  for (const [place, last] of upTo.entries()) {
    const first = removedUpTo[place] ?? 0;
    if (first > 0) pieces.addRemovedUpTo(dotOf(place, first));
    for (let number = first + 1; number <= last; number++) if (!live.has(dotOf(place, number))) pieces.addRemoved(dotOf(place, number));
  }
  for (const dot of cloud) if (!live.has(dot)) pieces.addRemoved(dot);
  pieces.finishPiece();
  for (const [key, entry] of afterRemovals) pieces.addEntry(key, entry);
  pieces.finishPiece();
  return pieces.done;
}

/**
 * Messages of about `maxBytes` with the same effect. Only the last one moves the receiver's cursor; the others repeat the base.
 * A single entry, a change that removes entries, a counter and a Yjs document stay as large as they are.
 */
export function splitMessage(message: ChangeMessage, maxBytes: number): readonly ChangeMessage[] {
  if (message.change.length <= maxBytes) return [message];
  const state = changeFrom<Change>(message.change, message.change.length);
  const pieces = 'seen' in state ? splitState(state, maxBytes) : [];
  if (pieces.length < 2) return [message];
  return pieces.map((change, i) => ({ ...message, change, number: i === pieces.length - 1 ? message.number : message.base }));
}
