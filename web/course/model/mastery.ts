/** The mastery check: one question from every entry, with the tiers in equal shares. */
import { Random } from '../../../src/base/core/index.ts';
import { type Card, cardsOf, type Entry } from './entry.ts';
import type { MasteryResult } from './progress.ts';
import { shuffled, tiers } from './question.ts';

export const PASS_PERCENT = 80;

export const hasPassed = ({ right, asked }: Omit<MasteryResult, 'day'>): boolean => right * 100 >= asked * PASS_PERCENT;

/** The entries that have questions, in the order of this check. */
export const masteryOrder = (seed: number, entries: readonly Entry[]): readonly Entry[] =>
  shuffled(
    new Random(seed, 'mastery'),
    entries.filter((entry) => 'lesson' in entry || entry.questions !== undefined),
  );

/** Loads the question for the entry at this position of the check. */
export async function masteryCard(seed: number, entry: Entry, position: number): Promise<Card> {
  const own = await cardsOf(entry);
  const ofTier = own.filter(({ question }) => question.tier === tiers[position % tiers.length]);
  return new Random(seed, `mastery ${entry.id}`).pick(ofTier.length > 0 ? ofTier : own);
}
