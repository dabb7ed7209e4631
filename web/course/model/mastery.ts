/** The mastery check: one question from every entry, with the tiers in equal shares. */
import type { Random } from '../../../src/core/index.ts';
import type { Card } from './entry.ts';
import type { MasteryResult } from './progress.ts';
import { shuffled, tiers } from './question.ts';

export const PASS_PERCENT = 80;

export const hasPassed = ({ right, asked }: Omit<MasteryResult, 'day'>): boolean => right * 100 >= asked * PASS_PERCENT;

export function drawMasteryCheck(random: Random, cards: readonly Card[]): readonly Card[] {
  const byEntry = shuffled(random, [...Map.groupBy(cards, ({ entry }) => entry.id).values()]);
  return byEntry.map((own, i) => {
    const ofTier = own.filter(({ question }) => question.tier === tiers[i % tiers.length]);
    return random.pick(ofTier.length > 0 ? ofTier : own);
  });
}
