/** What every replicated type offers. */

export interface Replicated<V, D> {
  /** A copy of the data as a plain JavaScript value. */
  readonly value: V;
  /** Merges a change or the whole state of another replica. Order and repetition do not matter. Returns true if something was new. */
  merge(change: D): boolean;
  /** How many values arrived while a concurrent value existed, in types where only one of them can stay. */
  readonly conflicts?: number;
  /** Returns the whole state, for a new replica or one that was offline for a long time. */
  state(): D;
}
