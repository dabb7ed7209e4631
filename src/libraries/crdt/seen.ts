/**
 * Which changes of which replicas are known. Each change has a dot: its replica and its number there. Changes may arrive
 * with gaps, so beside a number for each replica ("all up to here") there is a cloud of single dots. A gap is never taken
 * for known.
 */

import { LightconeError } from '../../base/core/index.ts';
import { checkReplicaName } from './values.ts';

/** A replica's place in `names`, and the number of the change, as one integer. */
export type Dot = number;

const RANGE = 2 ** 32;
/** Replicas that one value may have, and changes that one replica may make. */
export const MAX_REPLICAS = 2 ** 21;
export const MAX_CHANGES = RANGE - 1;

export const dotOf = (place: number, number: number): Dot => place * RANGE + number;
export const placeOf = (dot: Dot): number => Math.floor(dot / RANGE);
export const numberOf = (dot: Dot): number => dot % RANGE;

/** What is known, as plain data. Dots are numbered by these names. */
export interface Known {
  readonly names: readonly string[];
  /** All changes of each replica up to this number; what is missing is 0. */
  readonly upTo: readonly number[];
  readonly cloud: readonly Dot[];
}

export class Seen {
  readonly names: string[] = [];
  /** All changes of a replica up to this number are known. */
  readonly #upTo: number[] = [];
  /** The highest known number of each replica. */
  readonly #latest: number[] = [];
  /** Known changes after a gap. */
  readonly #cloud = new Set<Dot>();
  readonly #places = new Map<string, number>();

  /** The place of a replica; it gets one if it has none. */
  place(name: string): number {
    const known = this.#places.get(name);
    if (known !== undefined) return known;
    const place = this.names.length;
    this.names.push(name);
    this.#upTo.push(0);
    this.#latest.push(0);
    this.#places.set(name, place);
    return place;
  }

  /** The place of a replica, or NaN if it has none. */
  find(name: string): number {
    return this.#places.get(name) ?? Number.NaN;
  }

  /** The places that `place` will give to these names, in this order. Changes nothing. Throws LC_DELTA if there are too many. */
  plan(names: readonly string[]): readonly number[] {
    const added = new Map<string, number>();
    let next = this.names.length;
    for (const name of names) if (!this.#places.has(name) && !added.has(name)) added.set(name, next++);
    if (next > MAX_REPLICAS) throw new LightconeError('LC_DELTA', `more than ${MAX_REPLICAS} replicas cannot write one value`, {});
    return names.map((name) => this.#places.get(name) ?? (added.get(name) as number));
  }

  has(dot: Dot): boolean {
    return numberOf(dot) <= this.upTo(placeOf(dot)) || this.#cloud.has(dot);
  }

  /** A new dot. It comes after any gap: a replica that saved a change but not the one before must not use either number again. */
  next(place: number): Dot {
    if (this.latest(place) >= MAX_CHANGES)
      throw new LightconeError('LC_USAGE', `${this.names[place]} has made ${MAX_CHANGES} changes, the limit: use a new replica name`, {});
    const dot = dotOf(place, this.latest(place) + 1);
    this.add(dot);
    return dot;
  }

  /** Returns whether the dot was new. */
  add(dot: Dot): boolean {
    const place = placeOf(dot);
    const number = numberOf(dot);
    if (number === this.upTo(place) + 1) return this.addUpTo(place, number);
    if (this.has(dot)) return false;
    this.#cloud.add(dot);
    this.#latest[place] = Math.max(this.latest(place), number);
    return true;
  }

  /** Adds everything up to this number. Returns whether any of it was new. */
  addUpTo(place: number, number: number): boolean {
    const before = this.upTo(place);
    if (number <= before) return false;
    let upTo = number;
    const cloud = this.#cloud;
    if (cloud.size > 0) {
      // Whichever is shorter: the range or the cloud.
      if (number - before < cloud.size) for (let covered = before + 1; covered <= number; covered++) cloud.delete(dotOf(place, covered));
      else for (const dot of cloud) if (placeOf(dot) === place && numberOf(dot) <= number) cloud.delete(dot);
      while (cloud.delete(dotOf(place, upTo + 1))) upTo++;
    }
    this.#upTo[place] = upTo;
    this.#latest[place] = Math.max(this.latest(place), upTo);
    return true;
  }

  upTo(place: number): number {
    return this.#upTo[place] ?? 0;
  }

  latest(place: number): number {
    return this.#latest[place] ?? 0;
  }

  get known(): Known {
    return { names: [...this.names], upTo: [...this.#upTo], cloud: [...this.#cloud] };
  }
}

/** The causal context of a received change, translated to the places of the receiver. */
export class RemoteContext {
  readonly #names: readonly string[];
  readonly #places: readonly number[];
  readonly #upTo = new Map<number, number>();
  readonly #cloud: ReadonlySet<Dot>;
  #size: number | undefined;

  /** Does not change `seen`. Throws LC_DELTA or LC_VALUE for a context that no replica can have. */
  constructor({ names, upTo, cloud }: Known, seen: Seen) {
    const isNumber = (number: number): boolean => Number.isInteger(number) && number >= 0 && number <= MAX_CHANGES;
    const isDot = (dot: Dot): boolean => Number.isSafeInteger(dot) && numberOf(dot) > 0 && placeOf(dot) < names.length;
    names.forEach(checkReplicaName);
    if (!upTo.every(isNumber) || !cloud.every(isDot)) throw new LightconeError('LC_DELTA', 'a change has invalid change numbers', {});
    this.#names = names;
    this.#places = seen.plan(names);
    // Earlier releases may have written two names that are read as one.
    for (const [i, place] of this.#places.entries()) this.#upTo.set(place, Math.max(upTo[i] ?? 0, this.#upTo.get(place) ?? 0));
    this.#cloud = new Set(cloud.map((dot) => this.local(dot)));
  }

  /** The receiver's dot for one of the sender. NaN if the context does not name its replica. */
  local(dot: Dot): Dot {
    return dotOf(this.#places[placeOf(dot)] ?? Number.NaN, numberOf(dot));
  }

  has(dot: Dot): boolean {
    return numberOf(dot) <= (this.#upTo.get(placeOf(dot)) ?? 0) || this.#cloud.has(dot);
  }

  /** The highest number of this replica's changes. */
  latest(place: number): number {
    let latest = this.#upTo.get(place);
    if (latest === undefined) return 0;
    for (const dot of this.#cloud) if (placeOf(dot) === place) latest = Math.max(latest, numberOf(dot));
    return latest;
  }

  /** The number of dots. */
  get size(): number {
    this.#size ??= [...this.#upTo.values()].reduce((sum, number) => sum + number, this.#cloud.size);
    return this.#size;
  }

  *dots(): Iterable<Dot> {
    for (const [place, upTo] of this.#upTo) for (let number = 1; number <= upTo; number++) yield dotOf(place, number);
    yield* this.#cloud;
  }

  /** Whether `seen` has all of these dots. */
  isWithin(seen: Seen): boolean {
    for (const [place, number] of this.#upTo) if (number > seen.upTo(place)) return false;
    for (const dot of this.#cloud) if (!seen.has(dot)) return false;
    return true;
  }

  /** Returns whether `seen` has new dots. The name of a replica without changes does not count. */
  addTo(seen: Seen): boolean {
    let grew = false;
    for (const name of this.#names) seen.place(name);
    for (const [place, number] of this.#upTo) grew = seen.addUpTo(place, number) || grew;
    for (const dot of this.#cloud) grew = seen.add(dot) || grew;
    return grew;
  }
}
