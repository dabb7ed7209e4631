/** Times of day in the zone that the reader chose. */
import { showDuration } from '../../shared/format.ts';

export const localZone = (): string => Intl.DateTimeFormat().resolvedOptions().timeZone ?? 'UTC';

export interface Clock {
  readonly zone: string;
  /** `14:05:09` */
  time(ms: number): string;
  /** The same, with the date unless it is that of `nowMs`. */
  moment(ms: number, nowMs: number): string;
}

export function clockIn(timeZone: string): Clock {
  const times = new Intl.DateTimeFormat('en-GB', { timeZone, timeStyle: 'medium' });
  const dates = new Intl.DateTimeFormat('en-GB', { timeZone, dateStyle: 'medium' });
  return {
    zone: timeZone,
    time: (ms) => times.format(ms),
    moment: (ms, nowMs) => `${dates.format(ms) === dates.format(nowMs) ? '' : `${dates.format(ms)}, `}${times.format(ms)}`,
  };
}

/** Whole minutes between two times, at most `most` of them. */
export function minuteMarks(fromMs: number, toMs: number, most: number): number[] {
  const step = 60_000 * ([1, 2, 5, 10, 15].find((minutes) => (toMs - fromMs) / 60_000 / minutes <= most) ?? 30);
  const marks: number[] = [];
  for (let ms = Math.ceil(fromMs / step) * step; ms <= toMs; ms += step) marks.push(ms);
  return marks;
}

export const showSeconds = (value: number | null | undefined): string =>
  value == null ? '–' : value === 0 ? '0 s' : showDuration(value * 1000);
