/**
 * How `publish` tells whether a change belongs to a replica's data. It does if the data made it, or includes it, so that merging it
 * would change nothing. Content alone cannot tell a superseded change from that of a second object with the same replica name, so a
 * change also remembers the object that made it. That mark is invisible, and no copy or encoding keeps it.
 */

/** The key of a method of the built-in types. It is a symbol, so that no method of a user's own type is mistaken for it. */
export const OWNERSHIP_TEST: unique symbol = Symbol('ownership test');

/** Whether a change of the right type belongs to the data. It changes nothing. */
export type OwnershipTest<C> = (change: C) => boolean;

interface Owner<C> {
  readonly [OWNERSHIP_TEST]?: () => OwnershipTest<C>;
}

/** A user's own type has no test, so all its changes are accepted. */
export const ownershipTestOf = <C>(data: object): OwnershipTest<C> => (data as Owner<C>)[OWNERSHIP_TEST]?.() ?? (() => true);

/** Lets a subclass add a private field to an existing object. That is much faster than an entry in a WeakMap. */
class ExistingObject {
  constructor(target: object) {
    // biome-ignore lint/correctness/noConstructorReturn: the subclass initialises its field on the returned object
    return target;
  }
}

class MakerMark extends ExistingObject {
  readonly #maker: object;

  constructor(change: object, maker: object) {
    super(change);
    this.#maker = maker;
  }

  static read(change: object): object | null {
    return #maker in change ? change.#maker : null;
  }
}

/** Marks a new change, which stays a plain object. */
export const withMaker = <C extends object>(change: C, maker: object): C => new MakerMark(change, maker) as unknown as C;

/** Returns null for a change that was decoded, copied or built by hand. */
export const makerOf = (change: object): object | null => MakerMark.read(change);
