/** Moves the dates of an old request forward, for a service that refuses a booking in the past or a stale timestamp. */
import type { Entry, RequestMessage } from '../entry.ts';
import type { Visit } from '../values/place.ts';
import { rewriteRequest } from '../values/request-values.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const WEEK_MS = 7 * DAY_MS;
/** A larger number is no date. */
const FURTHEST_MS = 3650 * DAY_MS;
const ISO_DATE = /^(\d{4}-\d\d-\d\d)([T ]\d\d:\d\d[\d:.]*(?:Z|[+-][\d:]+)?)?$/;

const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/**
 * Undefined unless the value is a date from the day of the recording on. "Now" and "today" stay so. A later date moves by whole weeks,
 * which keeps its weekday and its time.
 */
function shiftDate(value: string, recordedMs: number, nowMs: number): { readonly text: string; readonly hasPassed: boolean } | undefined {
  const [, day, time = ''] = ISO_DATE.exec(value) ?? [];
  const unitMs = /^\d{10}$/.test(value) ? 1000 : /^\d{13}$/.test(value) ? 1 : Number.NaN;
  const ms = day === undefined ? Number(value) * unitMs : Date.parse(/[Z+-]/.test(time) ? value : day);
  if (!(ms > recordedMs - DAY_MS && ms < recordedMs + FURTHEST_MS)) return undefined;
  const isNow = Math.abs(ms - recordedMs) < MINUTE_MS || value === dayOf(recordedMs);
  const shiftMs = Math.ceil((nowMs - recordedMs - MINUTE_MS) / WEEK_MS) * WEEK_MS;
  const hasPassed = ms < nowMs && shiftMs > 0;
  if (day === undefined) return { text: String(Math.floor((isNow ? nowMs : ms + shiftMs) / unitMs)), hasPassed };
  const now = time === '' ? dayOf(nowMs) : new Date(nowMs).toISOString();
  return { text: isNow ? now : dayOf(Date.parse(day) + shiftMs) + time, hasPassed };
}

/** The same for the dates of React's server actions, and for `31.12.2026`, `12/31/2026` and `31/12/2026`. */
function shiftAnyDate(value: string, recordedMs: number, nowMs: number): ReturnType<typeof shiftDate> {
  const [, first, separator = '', second, year] = /^(\d\d)([./])(\d\d)\2(\d{4})$/.exec(value) ?? [];
  const forms =
    year === undefined
      ? [{ iso: value.replace(/^\$D/, ''), layout: value.startsWith('$D') ? '$$D$&' : '$&' }]
      : [
          ...(separator === '/' ? [{ iso: `${year}-${first}-${second}`, layout: '$2/$3/$1' }] : []),
          { iso: `${year}-${second}-${first}`, layout: ['$3', '$2', '$1'].join(separator) },
        ];
  // Of two readings, the nearer date is likelier.
  for (const { iso, layout } of forms.sort((a, b) => a.iso.localeCompare(b.iso))) {
    const date = shiftDate(iso, recordedMs, nowMs);
    if (date !== undefined) return { ...date, text: date.text.replace(/^(\d{4})-(\d\d)-(\d\d)/, layout) };
  }
  return undefined;
}

/** Null if no date of the request has passed. A date that `renew` takes from an answer is not moved. */
export function shiftDates(request: RequestMessage, renew: Visit, recordedMs: number, nowMs: number): RequestMessage | null {
  let isOutdated = false;
  const shifted = rewriteRequest(request, (value, place) => {
    const renewed = renew(value, place);
    const date = renewed === undefined ? shiftAnyDate(value, recordedMs, nowMs) : undefined;
    isOutdated ||= date?.hasPassed === true && date.text !== value;
    return renewed ?? date?.text;
  });
  return isOutdated ? shifted : null;
}

/** For dates in other forms, such as separate fields for the year and the month. */
export function mayHavePassedDate({ startedMs, request: { path, body } }: Entry, nowMs: number): boolean {
  const year = new Date(startedMs).getUTCFullYear();
  return nowMs - startedMs > DAY_MS && new RegExp(`\\b(${year}|${year + 1})\\b`).test(`${path} ${body}`);
}
