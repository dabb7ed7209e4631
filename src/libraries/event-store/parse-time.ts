/** Times as text. `Date.parse` guesses: it reads 04.03.2026 as April, and makes 30 February a day in March. */

const ISO = /^(\d{4}|[+-]\d{6})-(\d\d)-(\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?)?$/i;

/**
 * Milliseconds since 1970 for ISO 8601 or an HTTP date, or NaN. A day without a time begins at midnight UTC.
 * @param withoutZone what a time of day without a zone is
 */
export function parseTime(text: string, withoutZone: 'local' | 'invalid'): number {
  const match = ISO.exec(text);
  if (match === null) return new Date(text).toUTCString() === text ? Date.parse(text) : Number.NaN;
  const [, year, month, day, clock, seconds = '', zone] = match;
  const date = `${year}-${month}-${day}`;
  if (new Date(date).getUTCDate() !== Number(day)) return Number.NaN;
  if (clock === undefined) return Date.parse(date);
  if (zone === undefined) return withoutZone === 'local' ? Date.parse(`${date}T${clock}${seconds}`) : Number.NaN;
  const offset = /^[+-]/.test(zone) ? `${zone.slice(0, 3)}:${zone.length === 3 ? '00' : zone.slice(-2)}` : 'Z';
  return Date.parse(`${date}T${clock}${seconds}${offset}`);
}
