/** What `lightcone lab FILE` tells its page, as `file.json`. Command and page are built together, so the format may change. */
import type { Verdict } from '../checkers/index.ts';
import type { Excerpt } from './excerpt.ts';

export interface SavedRun {
  readonly kind: 'run';
  /** As the user named it. */
  readonly path: string;
  readonly verdict: Verdict;
  readonly excerpt: Excerpt;
  /** Sentences that the reader needs, such as that the run no longer repeats. */
  readonly notes: readonly string[];
}

export type LabFile = SavedRun | { readonly kind: 'protocol'; readonly path: string };
