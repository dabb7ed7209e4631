/**
 * A replicated type as a lattice of plain states, for protocols that only join what they hear, such as gossip. A state is the
 * saved form of the data.
 */
import { LightconeError, type Value } from '../../base/core/index.ts';
import { type Change, changeBytes, changeFrom } from './bytes.ts';
import type { MergeOptions, Replicated } from './replicated.ts';

/** Of two forms of the same state every replica takes the same one, so that their bytes become equal, too. */
function first(a: Uint8Array, b: Uint8Array): Uint8Array {
  if (a.length !== b.length) return a.length < b.length ? a : b;
  const at = a.findIndex((byte, i) => byte !== b[i]);
  return at < 0 || (a[at] as number) < (b[at] as number) ? a : b;
}

export interface StateLattice {
  /** The state after an operation at this replica. `before` is null at first. */
  change(op: Value, before: Value, replica: number): Value;
  join(a: Value, b: Value): Value;
  read(state: Value): Value;
  /** Returns whether `state`, which may come from another replica, is valid for this type. */
  isState(state: Value): boolean;
}

/** `create`: an empty copy for a replica with this name. `apply`: carries out an operation on a copy. */
export function latticeOf<V, C extends Change, R extends Replicated<V, C>, Op extends Value>(
  create: (replica: string) => R,
  apply: (copy: R, op: Op) => void,
): StateLattice {
  // Only `isState` sees a state first. All others were accepted before, perhaps before the wall clock was set back.
  const saved = { saved: true };
  const opened = (state: Value, replica: string, options: MergeOptions = saved): R => {
    const copy = create(replica);
    if (state !== null) copy.merge(changeFrom<C>(state as Uint8Array), options);
    return copy;
  };
  return {
    change(op, before, replica) {
      const copy = opened(before, `n${replica}`);
      apply(copy, op as Op);
      return changeBytes(copy.state());
    },
    join(a, b) {
      const [x, y] = [a, b] as [Uint8Array, Uint8Array];
      const copy = opened(a, 'reader');
      const isNewInB = copy.merge(changeFrom<C>(y), saved);
      const isNewInA = opened(b, 'reader').merge(changeFrom<C>(x), saved);
      if (isNewInB) return isNewInA ? changeBytes(copy.state()) : b;
      return isNewInA ? a : first(x, y);
    },
    read(state) {
      const value: unknown = opened(state, 'reader').value;
      return (value instanceof Set ? [...value] : value) as Value;
    },
    isState(state) {
      if (!(state instanceof Uint8Array)) return false;
      try {
        opened(state, 'reader', {});
        return true;
      } catch (error) {
        if (error instanceof LightconeError) return false;
        throw error;
      }
    },
  };
}
