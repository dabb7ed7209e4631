/** What every replicated type offers. */
import type { OptionFields } from '../../base/core/index.ts';

export interface MergeOptions {
  /** The change comes from this replica's own storage. Its timestamps are accepted even if the wall clock was set back since. */
  readonly saved?: boolean;
}

export const MERGE_FIELDS: OptionFields<MergeOptions> = { saved: 'warn' };

export interface Replicated<V, D> {
  /** A copy of the data as a plain JavaScript value. */
  readonly value: V;
  /**
   * Merges a change or the whole state of another replica. Order and repetition do not matter. Returns true if the state changed,
   * so that the change must be saved and forwarded. The value may still be the same, as after a removal of an unknown element.
   */
  merge(change: D, options?: MergeOptions): boolean;
  /** How many values arrived while a concurrent value existed, in types where only one of them can stay. */
  readonly conflicts?: number;
  /** In maps and records: the fields for which data has arrived that this program does not show, such as `*.title (counter)`. */
  readonly unknownFields?: readonly string[];
  /** In types with a clock: whether the change, or by default the state, has a time so far ahead that other replicas refuse it. */
  isAhead?(change?: D): boolean;
  /** Returns the whole state, for a new replica or one that was offline for a long time. */
  state(): D;
}
