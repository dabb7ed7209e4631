/** What every replicated type offers. */

export interface Replicated<V, D> {
  /** A plain JavaScript value, and a copy. */
  readonly value: V;
  /** Takes a change of another replica, or its whole state: in any order, any number of times. True if something was new. */
  merge(change: D): boolean;
  /** How many values arrived while a concurrent value existed, in types where only one of them can stay. */
  readonly conflicts?: number;
  /** Everything that this replica knows, for a new replica or one that was away for long. */
  state(): D;
}
