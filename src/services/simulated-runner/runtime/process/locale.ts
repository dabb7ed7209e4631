/** The language of a simulated process: what its environment names in LC_ALL, LC_MESSAGES or LANG, or else American English. */

import { temporalPrototypes } from '../time/temporal.ts';
import { type Life, perLife } from './life.ts';
import { simulateValue, whileSimulated } from './replace.ts';

const localeOf = perLife(({ process: { env } }: Life): string => {
  const [, language, country] = /^([a-z]{2,3})(?:_([A-Z]{2}))?(?=$|[.@])/.exec(env.LC_ALL || env.LC_MESSAGES || env.LANG || '') ?? [];
  if (language === undefined) return 'en-US';
  return country === undefined ? language : `${language}-${country}`;
});

/** Functions that take the locale of the machine where they are given none, and at which place they are given one. */
const methods: readonly (readonly [owner: object, place: number, names: readonly string[]])[] = [
  [Number.prototype, 0, ['toLocaleString']],
  [BigInt.prototype, 0, ['toLocaleString']],
  [Date.prototype, 0, ['toLocaleString', 'toLocaleDateString', 'toLocaleTimeString']],
  ...temporalPrototypes().map((prototype) => [prototype, 0, ['toLocaleString']] as const),
  [String.prototype, 0, ['toLocaleLowerCase', 'toLocaleUpperCase']],
  [String.prototype, 1, ['localeCompare']],
  [Intl, 0, Object.getOwnPropertyNames(Intl).filter((name) => /^[A-Z]/.test(name) && name !== 'Locale')],
];

/** `GMT+0000 (Coordinated Universal Time)`: the name is in the language of the machine. */
function simulateZoneNames(): void {
  const { DateTimeFormat } = Intl;
  const machine = new DateTimeFormat().resolvedOptions().locale;
  for (const name of ['toString', 'toTimeString'])
    whileSimulated(Date.prototype, name, (life, _, self, original) => {
      const text = String(original());
      const locale = localeOf(life);
      if (locale === machine || Number.isNaN(Number(self))) return text;
      const parts = new DateTimeFormat(locale, { timeZoneName: 'long' }).formatToParts(self as Date);
      return text.replace(/\(.*\)$/, `(${parts.find(({ type }) => type === 'timeZoneName')?.value})`);
    });
}

export function simulateLocale(): void {
  simulateZoneNames();
  for (const [owner, place, names] of methods)
    for (const name of names)
      whileSimulated(owner, name, (life, args, _, original) =>
        original(...(args[place] === undefined ? Object.assign([...args], { [place]: localeOf(life) }) : args)),
      );
  simulateValue(navigator, 'language', localeOf);
  simulateValue(navigator, 'languages', (life) => [localeOf(life)]);
}
