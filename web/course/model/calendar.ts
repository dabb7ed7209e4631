/** Days of the learner's calendar, as `2026-03-29`. They sort as texts. Sums are taken in UTC, where every day has 24 hours. */

export type Day = string;

const DAY_MS = 86_400_000;

const dayInUtc = (ms: number): Day => new Date(ms).toISOString().slice(0, 10);

/** The day that the learner's wall calendar shows at this moment. */
export const dayOf = (moment: Date): Day => dayInUtc(Date.UTC(moment.getFullYear(), moment.getMonth(), moment.getDate()));

export const addDays = (day: Day, days: number): Day => dayInUtc(Date.parse(day) + days * DAY_MS);

export const isDay = (text: string): boolean =>
  /^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text)) && addDays(text, 0) === text;

/** `today`, `tomorrow`, `in 4 days` */
export function relativeDay(day: Day, today: Day): string {
  const days = (Date.parse(day) - Date.parse(today)) / DAY_MS;
  return days <= 0 ? 'today' : days === 1 ? 'tomorrow' : `in ${days} days`;
}
