/**
 * The basis of all types but the counter: a map whose entries carry the dots of the changes that made them (Almeida,
 * Shoker, Baquero 2018). An entry that one side lacks, although it has seen its dot, was removed there.
 */

import { compareVectors, stableVector, type VersionVector } from '../clocks/index.ts';
import { LightconeError, type Value } from '../core/index.ts';
import { type Dot, dotOf, type Known, numberOf, placeOf, Seen } from './seen.ts';

/** The key of an entry. Numbers and texts differ: 1 is not "1". */
export type Key = string | number | boolean | null;

export interface Entry<P> {
  readonly dot: Dot;
  readonly payload: P;
}

/** A change, or the whole state. Dots are numbered by `seen.names`. */
export interface Delta<P> {
  /** The type of the data: a cart refuses the change of a set. */
  readonly type: string;
  /** The changes that this delta covers. */
  readonly seen: Known;
  /** The entries of every changed key. A removed key has none. */
  readonly entries: ReadonlyMap<Key, readonly Entry<P>[]>;
  /** True for a whole state. An entry that its sender has seen and does not list was removed. */
  readonly whole: boolean;
}

/** The entries of a replicated type. They are in a store of their own, or in a map or record, which their changes then belong to. */
export interface Entries<P extends Value> {
  readonly replica: string;
  readonly keys: Iterable<Key>;
  readonly size: number;
  /** The number of entries that arrived while a concurrent entry of their key existed. */
  readonly besides: number;
  at(key: Key): readonly Entry<P>[];
  authorOf(entry: Entry<P>): string;
  isOwn(entry: Entry<P>): boolean;
  change(key: Key, payload: P | undefined, replaces?: (entry: Entry<P>) => boolean): Delta<P>;
  /** How many changes of each replica are known without a gap. */
  readonly vector: VersionVector;
  /**
   * Drops a tombstone once every replica has it and no concurrent change can still arrive. `vectors` must include every replica,
   * even offline ones. Publish the change like any other.
   */
  forget(vectors: Iterable<VersionVector>, isTombstone: (payload: P) => boolean): Delta<P>;
  merge(change: Delta<P>): boolean;
  state(): Delta<P>;
}

/** The storage of a type. `isPayload` rejects entries that are invalid for this type. */
export interface Place {
  open<P extends Value>(type: string, isPayload: (payload: unknown) => boolean): Entries<P>;
}

/** The name of a replica is a place of its own. */
export const entriesAt = <P extends Value>(place: string | Place, type: string, isPayload: (payload: unknown) => boolean): Entries<P> =>
  typeof place === 'string' ? new DotStore<P>(type, place, isPayload) : place.open<P>(type, isPayload);

const none: readonly never[] = [];
const all = (): boolean => true;

/** Throws LC_DELTA. */
export function refuseOther(type: string, own: string): void {
  if (type !== own)
    throw new LightconeError('LC_DELTA', `a change of type ${JSON.stringify(type)} cannot be merged into the type ${own}`, { type, own });
}

/** Two replicas with one name would take each other's changes for known. Throws LC_DELTA. */
export function refuseTwin(replica: string, latest: number, made: number): void {
  if (latest > made)
    throw new LightconeError(
      'LC_DELTA',
      `a delta has change ${latest} of ${replica}, which has made ${made}: do two replicas share this name?`,
      {
        replica,
        latest,
        made,
      },
    );
}

/** What a map wants to know of its store. */
export interface Watch {
  /** A key has got its first entry, or lost its last one. */
  readonly onKey?: (key: Key, isThere: boolean) => void;
  readonly onBeside?: (key: Key, count: number) => void;
}

/**
 * The newest entry of each replica. Where changes in between are still missing, an earlier one may stand beside it, and quantities
 * would count twice.
 */
export const newestOfEach = <P>(entries: readonly Entry<P>[]): readonly Entry<P>[] =>
  entries.length < 2
    ? entries
    : entries.filter(({ dot }) => !entries.some((later) => placeOf(later.dot) === placeOf(dot) && later.dot > dot));

export class DotStore<P extends Value> implements Entries<P> {
  readonly type: string;
  readonly replica: string;
  readonly #own: number;
  readonly #isPayload: (payload: unknown, key: Key) => boolean;
  readonly #watch: Watch;
  #besides = 0;
  /** It has made changes since it was created. Before that, it takes its own from where they were saved. */
  #begun = false;
  readonly #seen = new Seen();
  readonly #entries = new Map<Key, readonly Entry<P>[]>();

  constructor(type: string, replica: string, isPayload: (payload: unknown, key: Key) => boolean, watch: Watch = {}) {
    this.type = type;
    this.#watch = watch;
    this.#isPayload = isPayload;
    this.replica = replica;
    this.#own = this.#seen.place(replica);
  }

  get keys(): Iterable<Key> {
    return this.#entries.keys();
  }

  get size(): number {
    return this.#entries.size;
  }

  get besides(): number {
    return this.#besides;
  }

  at(key: Key): readonly Entry<P>[] {
    return this.#entries.get(key) ?? none;
  }

  /** The name of the replica that made an entry. */
  authorOf(entry: Entry<P>): string {
    return this.#seen.names[placeOf(entry.dot)] as string;
  }

  isOwn(entry: Entry<P>): boolean {
    return placeOf(entry.dot) === this.#own;
  }

  /** Replaces the entries that `replaces` picks by a new one, or only removes them where there is no payload. */
  change(key: Key, payload: P | undefined, replaces: (entry: Entry<P>) => boolean = all): Delta<P> {
    this.#begun = true;
    const before = this.at(key);
    const gone = before.filter(replaces);
    const made = payload === undefined ? [] : [{ dot: this.#seen.next(this.#own), payload }];
    this.#set(key, gone.length === before.length ? made : [...before.filter((entry) => !gone.includes(entry)), ...made]);
    return this.#told(gone, made, [key]);
  }

  /** Removes all entries of these keys, as one change. */
  clear(keys: readonly Key[]): Delta<P> {
    this.#begun = true;
    const gone = keys.flatMap((key) => this.at(key));
    for (const key of keys) this.#set(key, none);
    return this.#told(gone, none, keys);
  }

  /** Names only the replicas that the change is about, so that its size does not grow with theirs. */
  #told(gone: readonly Entry<P>[], made: readonly Entry<P>[], keys: readonly Key[]): Delta<P> {
    const names: string[] = [];
    const told = (dot: Dot): Dot => {
      const name = this.#seen.names[placeOf(dot)] as string;
      const place = names.indexOf(name);
      return dotOf(place < 0 ? names.push(name) - 1 : place, numberOf(dot));
    };
    const entries = made.map(({ dot, payload }) => ({ dot: told(dot), payload }));
    const cloud = [...gone.map(({ dot }) => told(dot)), ...entries.map(({ dot }) => dot)];
    return { type: this.type, seen: { names, upTo: [], cloud }, entries: new Map(keys.map((key) => [key, entries])), whole: false };
  }

  #set(key: Key, entries: readonly Entry<P>[]): void {
    const { onKey } = this.#watch;
    if (onKey !== undefined && entries.length > 0 !== this.#entries.has(key)) onKey(key, entries.length > 0);
    if (entries.length === 0) this.#entries.delete(key);
    else this.#entries.set(key, entries);
  }

  get vector(): VersionVector {
    return new Map(this.#seen.names.map((name, place) => [name, this.#seen.upTo(place)]));
  }

  forget(vectors: Iterable<VersionVector>, isTombstone: (payload: P) => boolean, keys: Iterable<Key> = this.keys): Delta<P> {
    const [own, all] = [this.vector, [...vectors]];
    // What somebody did before he knew of a removal may still be under way here, and the removal has to meet it.
    const isComplete = all.every((vector) => ['equal', 'after'].includes(compareVectors(own, vector)));
    const stable = stableVector([own, ...all]);
    const isKnown = (entry: Entry<P>): boolean => (stable.get(this.authorOf(entry)) ?? 0) >= numberOf(entry.dot);
    const isRemoved = (entries: readonly Entry<P>[]): boolean =>
      entries.some(({ payload }) => isTombstone(payload)) && entries.every(isKnown);
    return this.clear(isComplete ? [...keys].filter((key) => isRemoved(this.at(key))) : []);
  }

  /** Everything. Later changes do not change it. */
  state(): Delta<P> {
    return { type: this.type, seen: this.#seen.known, entries: new Map(this.#entries), whole: true };
  }

  /** True if something was new. Throws LC_DELTA, and changes nothing, if the delta has changes of this replica that it never made. */
  merge({ type, seen, entries, whole }: Delta<P>): boolean {
    refuseOther(type, this.type);
    this.#refuseForged(seen);
    for (const [key, list] of entries)
      for (const { payload } of list)
        if (!this.#isPayload(payload, key))
          throw new LightconeError('LC_DELTA', `${JSON.stringify(payload)} is not part of a ${type}`, { type });
    const places = seen.names.map((name) => this.#seen.place(name));
    const own = (dot: Dot): Dot => dotOf(places[placeOf(dot)] as number, numberOf(dot));
    const cloud = new Set(seen.cloud.map(own));
    const upTo = new Map(places.map((place, i) => [place, seen.upTo[i] ?? 0]));
    /** Whether they have seen one of our dots. */
    const known = (dot: Dot): boolean => numberOf(dot) <= (upTo.get(placeOf(dot)) ?? 0) || cloud.has(dot);
    let changed = false;
    for (const [key, list] of entries) changed = this.#join(key, list, own, known) || changed;
    if (whole) for (const key of this.#entries.keys()) if (!entries.has(key)) changed = this.#join(key, none, own, known) || changed;
    for (const [place, number] of upTo) this.#seen.addUpTo(place, number);
    for (const dot of cloud) this.#seen.add(dot);
    return changed;
  }

  #join(key: Key, list: readonly Entry<P>[], own: (dot: Dot) => Dot, known: (dot: Dot) => boolean): boolean {
    const before = this.at(key);
    let added: Entry<P>[] | null = null;
    for (const { dot, payload } of list) {
      const mine = own(dot);
      if (!this.#seen.has(mine)) added = [...(added ?? []), { dot: mine, payload }];
    }
    const stays = (entry: Entry<P>): boolean => !known(entry.dot) || list.some(({ dot }) => own(dot) === entry.dot);
    const kept = before.every(stays) ? before : before.filter(stays);
    if (added === null && kept === before) return false;
    const besides = added === null ? 0 : added.length - (kept.length === 0 ? 1 : 0);
    if (besides > 0) {
      this.#besides += besides;
      this.#watch.onBeside?.(key, besides);
    }
    this.#set(key, added === null ? kept : [...kept, ...added]);
    return true;
  }

  #refuseForged(seen: Known): void {
    const place = seen.names.indexOf(this.replica);
    if (place < 0) return;
    const made = this.#seen.upTo(this.#own);
    const latest = seen.cloud.reduce((most, dot) => (placeOf(dot) === place ? Math.max(most, numberOf(dot)) : most), seen.upTo[place] ?? 0);
    if (this.#begun) refuseTwin(this.replica, latest, made);
  }
}
