/** Known bugs, with which a protocol's tests are tested. */
import type { OptionFields } from '../../core/index.ts';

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

/** For the parts of a subject. A mutant is passed as such parts, together with its description. */
export const PART_FIELDS: OptionFields<KnownBug & { readonly invariants?: boolean }> = {
  invariants: 'refuse',
  id: 'warn',
  about: 'warn',
  expected: 'warn',
  harmless: 'warn',
};
