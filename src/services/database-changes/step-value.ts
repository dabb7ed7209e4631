/** Other values of the same form, for made rows and for varied requests. */
export const DATE = /^\d{4}-\d\d-\d\d(?!\d)/;
/** Bytes, a UUID or an ObjectId. */
const HEX = /^(\\x[\da-f]{4,}|[\da-f]{8}[\da-f-]{16,})$/i;
const DAY_MS = 86_400_000;
const LETTERS = 26;

const lettersOf = (step: number): string =>
  (step < LETTERS ? '' : lettersOf(Math.floor(step / LETTERS))) + String.fromCharCode(97 + (step % LETTERS));

/** Differs for each positive step. An address keeps its domain, a date its weekday, a number its width, and a word its case. */
export function stepValue(value: string, step: number, days = 7 * step): string {
  const dateMs = Date.parse(DATE.exec(value)?.[0] ?? '');
  if (!Number.isNaN(dateMs)) return value.replace(DATE, new Date(dateMs + days * DAY_MS).toISOString().slice(0, 10));
  if (HEX.test(value)) return value.replace(/[\da-f]{4}/i, (hex) => (Number.parseInt(hex, 16) ^ step).toString(16).padStart(4, '0'));
  const [, head = value, tail = ''] = /^([^\s@]+)(@\S+)$/.exec(value) ?? /^(-?\d+)(\.\d+|:\d\d.*|[A-Z])$/.exec(value) ?? [];
  const digits = /\d{1,9}$/.exec(head)?.[0];
  // The next number after a word may be that of the next recorded name.
  if (digits !== undefined && !/[a-z]/.test(head))
    return head.slice(0, -digits.length) + String(Number(digits) + step).padStart(digits.length, '0') + tail;
  return head + (/[a-z]/.test(head) ? lettersOf(step) : lettersOf(step).toUpperCase()) + tail;
}
