/** Spaced repetition. A question comes back 1, 3, 7, 14 and 30 days after its lesson, and starts again when it is missed. */
import { addDays, type Day, dayOf } from './calendar.ts';
import { type CardState, MOST_COUNT, merge, noProgress, type Progress } from './progress.ts';

export const REVIEW_DAYS = [1, 3, 7, 14, 30] as const;

export const isLearned = ({ streak }: CardState): boolean => streak >= REVIEW_DAYS.length;

/** The days until the next review. A late review keeps the gaps, and so moves the later ones. */
const gapAfter = (streak: number): number =>
  (REVIEW_DAYS[streak] ?? 0) - (streak < REVIEW_DAYS.length ? (REVIEW_DAYS[streak - 1] ?? 0) : 0);

/** A day further ahead than any schedule allows was set by a wrong clock, so the question is due. Two days allow for time zones. */
export const isDue = (card: CardState, today: Day): boolean =>
  !isLearned(card) && (card.due <= today || card.due > addDays(today, gapAfter(card.streak) + 2));

/** Finishing an entry again changes nothing. */
export function finishEntry(progress: Progress, entryId: string, cardIds: readonly string[], now: Date): Progress {
  const today = dayOf(now);
  const fresh: CardState = { streak: 0, due: addDays(today, gapAfter(0)), answeredMs: 0 };
  return merge(progress, { ...noProgress, done: new Map([[entryId, today]]), cards: new Map(cardIds.map((id) => [id, fresh])) });
}

/** A right answer counts only when the question is due. A wrong one always brings it back tomorrow. */
export function recordAnswer(progress: Progress, cardId: string, isRight: boolean, now: Date): Progress {
  const today = dayOf(now);
  const card = progress.cards.get(cardId);
  if (isRight && (card === undefined || !isDue(card, today))) return progress;
  const streak = isRight ? (card?.streak ?? 0) + 1 : 0;
  // The answer must win the merge even if the clock was set back.
  const answeredMs = Math.min(MOST_COUNT, Math.max(now.getTime(), (card?.answeredMs ?? 0) + 1));
  return { ...progress, cards: new Map(progress.cards).set(cardId, { streak, due: addDays(today, gapAfter(streak)), answeredMs }) };
}
