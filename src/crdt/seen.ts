/**
 * Which changes of which replicas are known. Each change has a dot: its replica and its number there. Changes may arrive
 * with gaps, so beside a number for each replica ("all up to here") there is a cloud of single dots. A gap is never taken
 * for known.
 */

import { LightconeError } from '../core/index.ts';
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
  /** The numbers of known changes after a gap, for each replica that has a gap. */
  readonly #clouds = new Map<number, Set<number>>();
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

  /** The places that `place` will give to these names, in this order. Changes nothing. Throws LC_DELTA if there are too many. */
  plan(names: readonly string[]): ReadonlyMap<string, number> {
    const places = new Map<string, number>();
    let next = this.names.length;
    for (const name of names) if (!places.has(name)) places.set(name, this.#places.get(name) ?? next++);
    if (next > MAX_REPLICAS) throw new LightconeError('LC_DELTA', `more than ${MAX_REPLICAS} replicas cannot write one value`, {});
    return places;
  }

  has(dot: Dot): boolean {
    const place = placeOf(dot);
    return numberOf(dot) <= this.upTo(place) || this.#clouds.get(place)?.has(numberOf(dot)) === true;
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
    this.#clouds.set(place, (this.#clouds.get(place) ?? new Set<number>()).add(number));
    this.#latest[place] = Math.max(this.latest(place), number);
    return true;
  }

  /** Adds everything up to this number. Returns whether any of it was new. */
  addUpTo(place: number, number: number): boolean {
    const before = this.upTo(place);
    if (number <= before) return false;
    let upTo = number;
    const cloud = this.#clouds.get(place);
    if (cloud !== undefined) {
      if (number - before < cloud.size) for (let covered = before + 1; covered <= number; covered++) cloud.delete(covered);
      else for (const known of cloud) if (known <= number) cloud.delete(known);
      while (cloud.delete(upTo + 1)) upTo++;
      if (cloud.size === 0) this.#clouds.delete(place);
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
    const cloud = [...this.#clouds].flatMap(([place, numbers]) => Array.from(numbers, (number) => dotOf(place, number)));
    return { names: [...this.names], upTo: [...this.#upTo], cloud };
  }
}

/** The causal context of a received change, translated to the places of the receiver. */
export class RemoteContext {
  /** The places of the replicas that have changes in the context. */
  readonly #places: ReadonlyMap<string, number>;
  readonly #placeByIndex: readonly (number | undefined)[];
  readonly #upTo = new Map<number, number>();
  readonly #cloud: ReadonlySet<Dot>;

  /** Does not change `seen`. Throws LC_DELTA or LC_VALUE for a context that no replica can have. */
  constructor({ names, upTo, cloud }: Known, seen: Seen) {
    const isNumber = (number: number): boolean => Number.isInteger(number) && number >= 0 && number <= MAX_CHANGES;
    const isDot = (dot: Dot): boolean => Number.isSafeInteger(dot) && numberOf(dot) > 0 && placeOf(dot) < names.length;
    names.forEach(checkReplicaName);
    if (!upTo.every(isNumber) || !cloud.every(isDot)) throw new LightconeError('LC_DELTA', 'a change has invalid change numbers', {});
    // A replica that has only read is left out, or every reader would add its name to every state.
    const inCloud = new Set(cloud.map(placeOf));
    this.#places = seen.plan(names.filter((_, i) => (upTo[i] ?? 0) > 0 || inCloud.has(i)));
    this.#placeByIndex = names.map((name) => this.#places.get(name));
    this.#placeByIndex.forEach((place, i) => {
      if (place !== undefined) this.#upTo.set(place, Math.max(upTo[i] ?? 0, this.#upTo.get(place) ?? 0));
    });
    this.#cloud = new Set(cloud.map((dot) => this.local(dot)));
  }

  /** The receiver's dot for one of the sender. NaN if the context has no change of its replica. */
  local(dot: Dot): Dot {
    return dotOf(this.#placeByIndex[placeOf(dot)] ?? Number.NaN, numberOf(dot));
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
    return [...this.#upTo.values()].reduce((sum, number) => sum + number, this.#cloud.size);
  }

  *dots(): Iterable<Dot> {
    for (const [place, upTo] of this.#upTo) for (let number = 1; number <= upTo; number++) yield dotOf(place, number);
    yield* this.#cloud;
  }

  /** Returns whether `seen` grew. */
  addTo(seen: Seen): boolean {
    let grew = false;
    for (const name of this.#places.keys()) seen.place(name);
    for (const [place, number] of this.#upTo) grew = seen.addUpTo(place, number) || grew;
    for (const dot of this.#cloud) grew = seen.add(dot) || grew;
    return grew;
  }
}
