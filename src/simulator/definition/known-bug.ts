/** The description of a mutant, which is a protocol with one wrong decision. */
export interface KnownBug {
  readonly id: string;
  /** The wrong behaviour, in one sentence. */
  readonly about: string;
  /** The names of the invariants or checks that should find it, joined by `, `. No verdict depends on them. */
  readonly expected: string;
  /**
   * The reason why no simulated run can show it: it only costs time or traffic, or it breaks a claim of the paper that
   * no client sees.
   */
  readonly harmless?: string;
}
