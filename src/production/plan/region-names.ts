/** Gives each region of a plan one name, so that a place is one failure domain however it is spelled. */
import { isSameDomain, isSameRegion, keyOf, placeOf } from './places.ts';

export class RegionNames {
  /** The names so far that are cities or cloud regions. */
  readonly #names: string[] = [];
  readonly #bySpelling = new Map<string, string>();
  /** The keys of the names that the plan defines under `regions`. They are not the cities that they may look like. */
  readonly #defined: ReadonlySet<string>;

  constructor(defined: readonly string[]) {
    this.#defined = new Set(defined.map(keyOf));
  }

  /** The name of the region of a node: that of the first node in the same failure domain. */
  ofNode(spelling: string): string {
    return this.#nameOf(spelling, isSameDomain);
  }

  /** The name of any other region. Call it after `ofNode` has seen all nodes. */
  of(spelling: string): string {
    return this.#nameOf(spelling, isSameRegion);
  }

  #nameOf(spelling: string, isSame: (a: string, b: string) => boolean): string {
    const key = keyOf(spelling);
    const known = this.#bySpelling.get(key);
    if (known !== undefined) return known;
    const isDefined = this.#defined.has(key);
    const hasAliases = !isDefined && placeOf(spelling) !== null;
    const name = (hasAliases ? this.#names.find((other) => isSame(other, spelling)) : undefined) ?? spelling;
    if (hasAliases && name === spelling) this.#names.push(name);
    this.#bySpelling.set(key, name);
    return name;
  }
}
