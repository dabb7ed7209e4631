/**
 * Decides whether a candidate fails in m of n runs. Runs on a real system are not deterministic: one failure by chance
 * must not count, and one pass by chance must not discard a good candidate. Runs stop as soon as the answer is certain.
 */
export interface TrialLimits {
  /** m: at least this many runs must fail ... */
  readonly wanted: number;
  /** n: ... out of this many. */
  readonly tries: number;
  /** The number of parallel runs. */
  readonly slots: number;
}

/**
 * Returns true if `wanted` of `tries` runs fail, false once that is impossible, and null if `mayRun` ended the trial
 * first. A run without an answer (null: the system did not start) is repeated, at most `tries` times in total.
 */
export async function failsOften(
  run: () => Promise<boolean | null>,
  { wanted, tries, slots }: TrialLimits,
  mayRun: () => boolean,
): Promise<boolean | null> {
  let [failed, held, mute] = [0, 0, 0];
  while (failed < wanted && tries - held >= wanted) {
    // At once only what is needed if all of them fail: the others may never have to run.
    const batch: Promise<boolean | null>[] = [];
    while (batch.length < Math.min(slots, wanted - failed) && mayRun()) batch.push(run());
    if (batch.length === 0) return null;
    for (const outcome of await Promise.all(batch)) {
      if (outcome === true) failed++;
      else if (outcome === false) held++;
      else if (++mute > tries) return null;
    }
  }
  return failed >= wanted;
}
