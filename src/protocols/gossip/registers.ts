/** Values under names, of which the newest write stays: the simplest lattice. */
import type { NodeId, Value } from '../../base/core/index.ts';
import type { Lattice } from './spreading.ts';

interface Written {
  /** The time of the write, and at least one more than that of the value before (Kulkarni et al. 2014: hybrid logical clocks). */
  readonly ms: number;
  readonly by: NodeId;
  readonly value: Value;
}

/** Nobody's clock is this far ahead: such a write could not be replaced for as long. */
const MOST_AHEAD_MS = 3_600_000;

const written = (state: Value): Written => state as unknown as Written;

/** `nowMs`: the clock of this replica. Without one, the longest chain of writes wins. */
export const newestWriteBy = (nowMs: () => number): Lattice => ({
  change: (op, before, replica) => ({
    ms: Math.max(nowMs(), before === null ? 1 : written(before).ms + 1),
    by: replica,
    value: (op as { readonly value?: Value }).value ?? null,
  }),
  join(a, b) {
    const [x, y] = [written(a), written(b)];
    return x.ms > y.ms || (x.ms === y.ms && x.by >= y.by) ? a : b;
  },
  read: (state) => written(state).value,
  isState(state) {
    if (state === null || typeof state !== 'object') return false;
    const { ms, by, value } = written(state);
    return Number.isSafeInteger(ms) && ms > 0 && ms <= nowMs() + MOST_AHEAD_MS && Number.isSafeInteger(by) && value !== undefined;
  },
});

export const newestWrite = newestWriteBy(() => 0);
