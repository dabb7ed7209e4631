/** The HAR file of a browser has no mail, so only the token of a mail is known. A replay takes the value that is most like that token. */
import type { RecordedMail } from '../entry.ts';
import { valuesOfMail } from '../values/answer-values.ts';
import { looksGenerated } from '../values/place.ts';
import { locateValues } from './locate.ts';
import type { Origin } from './origins.ts';

export const isAssumed = ({ subject, text }: RecordedMail): boolean => subject === '' && text === '';

const formOf = (value: string): string => (/^\d+$/.test(value) ? 'number' : value.startsWith('eyJ') ? 'signed' : 'text');

/** From the latest mail to the same address that has such a value. Tokens in `used` belong to earlier requests. */
export function findAssumedValue(
  origin: Origin,
  assumed: RecordedMail,
  mailbox: readonly RecordedMail[],
  used: ReadonlySet<string>,
): string | undefined {
  const { length } = origin.value;
  const distanceOf = (value: string): number => Math.abs(value.length - length);
  const isAlike = (value: string): boolean =>
    !used.has(value) &&
    (looksGenerated(value) || /^[A-Z\d]+$/.test(value)) &&
    !/^https?:|@/.test(value) &&
    (distanceOf(value) === 0 || (formOf(value) === formOf(origin.value) && (formOf(value) === 'signed' || distanceOf(value) < length / 8)));
  for (const mail of mailbox.filter(({ to }) => to.some((address) => assumed.to.includes(address.toLowerCase()))).toReversed()) {
    const values = valuesOfMail(mail);
    const inPlace = locateValues(
      [origin],
      values.filter(({ place }) => place.path === origin.place.path),
    )[0]?.[1];
    const rank = (value: string): number => distanceOf(value) + (formOf(value) === formOf(origin.value) ? 0 : length);
    const value =
      inPlace ??
      values
        .map((found) => found.value)
        .filter(isAlike)
        .sort((a, b) => rank(a) - rank(b))[0];
    if (value !== undefined) return value;
  }
  return undefined;
}
