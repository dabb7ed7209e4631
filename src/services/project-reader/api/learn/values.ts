/** Plausible values for a field, from its name and its shape. The likeliest comes first. */

import { flatten, splitWords } from '../../../recording/index.ts';
import type { Json } from '../source/json.ts';
import type { Shape } from '../source/source.ts';
import { apply, type Expression, literal, text } from '../workflow/expressions.ts';

export interface ValueContext {
  /** The number that makes a value differ: `round` in a create, so that two collide, and `id` in an update. */
  readonly key: Expression;
  readonly isUpdate: boolean;
}

/** The most digits that a round, an id or the number of a fixture has. */
const KEY_DIGITS = 4;
const MAX_PADDING = 300;
/** What generators write where the author gave no example. */
const PLACEHOLDER = /^(string|any|text|object|)$/i;

const UNIQUE = /(name|nome|nombre|title|titulo|slug|code|sku|key|label|number|reference|handle|alias|identifier|id|tag|subject)$/;
const PROSE = /(description|body|content|text|bio|comment|message|notes?|summary|reason|caption)$/;

/** The comparison repeats an operation to find a limit, and lets requests meet there. So the supply has to run out soon. */
const SMALL_SUPPLY = 5;
const SUPPLY =
  /stock|capacity|seats|slots|spots|inventory|available|remaining|^max(uses|attendees|participants|players|members|redemptions)$|usagelimit/;

const BY_NAME: readonly (readonly [RegExp, Json])[] = [
  [/currency(code)?$/, 'USD'],
  [/country(code)?$/, 'US'],
  [/(locale|language|lang)(code)?$/, 'en'],
  [/timezone$/, 'UTC'],
  [/colou?r$/, '#336699'],
  [/(zip|postal|post)(code)?$/, '10115'],
  [/pincode$/, '560001'],
  [/^ip(address|v4)?$/, '192.0.2.1'],
  [/(content|mime)type$/, 'image/png'],
  [/gender$/, 'male'],
  [/^role$/, 'user'],
  [/^status$/, 'active'],
  [/cardnumber$/, '4242424242424242'],
  [/isbn$/, '9780306406157'],
  [/^(hostname|domain)$/, 'example.com'],
];

export const isEmailField = (name: string, shape: Shape): boolean =>
  shape.type !== 'boolean' &&
  (shape.format === 'email' || /(e?mail(address)?|correo)$/.test(flatten(name)) || /^\S+@\S+\.\w+$/.test(String(shape.example)));
export const isUsernameField = (name: string): boolean =>
  /^(username|usuario|(user)?login(name)?|handle|nickname|identifier|(email|username)or\w+)$/.test(flatten(name));
export const isPhoneField = (name: string): boolean => /(phone|mobile|telefon[eo]?|celular)(number|no)?$/.test(flatten(name));

export const isProse = (name: string): boolean => PROSE.test(flatten(name));

export const createEmail = (key: Expression): Expression => text('user', key, '@example.com');

export function exampleOf({ example }: Shape): Json | undefined {
  return typeof example === 'string' && PLACEHOLDER.test(example) ? undefined : example;
}

/** The type that the name suggests, for a field that the source does not describe. */
export function guessType(name: string): Shape['type'] {
  const words = splitWords(name);
  if (/^(is|has|can|allow|accept|agree)$/.test(words[0] ?? '') || /^(completed|done|active|enabled|published)$/.test(flatten(name)))
    return 'boolean';
  if (
    /^(price|amount|quantity|qty|stock|count|age|rating|total|year|duration|capacity|score|lat|lng|latitude|longitude)$/.test(
      words.at(-1) ?? '',
    )
  )
    return 'number';
  return /^(tags|ids|items|list)$/.test(words.at(-1) ?? '') ? 'array' : 'string';
}

/** `stem` and a suffix, within the bounds of the shape. */
function fitLength(stem: string, suffix: Expression, { min = 0, max = MAX_PADDING }: Shape): Expression {
  const padded = stem.padEnd(Math.min(min - 1, MAX_PADDING), 'x');
  return max <= KEY_DIGITS ? literal(padded.slice(0, max)) : text(padded.slice(0, max - KEY_DIGITS), suffix);
}

/** The multiple that is nearest above `value`, or else the highest within the bounds. */
function roundToMultiple(value: number, { type, multipleOf, max = Number.POSITIVE_INFINITY }: Shape): number {
  if (multipleOf === undefined) return value;
  const exact = (number: number): number => Number(number.toPrecision(15));
  let step = multipleOf;
  for (let count = 2; type === 'integer' && !Number.isInteger(step) && count <= 1000; count++) step = exact(count * multipleOf);
  return exact(Math.min(Math.ceil(exact(value / step)), Math.floor(exact(max / step))) * step);
}

/** The files of the described media types come first. */
function proposeFiles({ format = '' }: Shape): Expression[] {
  const isDescribed = (extension: string): number => Number(format.includes(extension === 'csv' ? 'text/' : extension));
  return ['png', 'csv', 'pdf']
    .sort((a, b) => isDescribed(b) - isDescribed(a))
    .map((extension) => apply('file', literal(`sample.${extension}`)));
}

function proposeNumbers(name: string, shape: Shape, { key, isUpdate }: ValueContext): Expression[] {
  const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY } = shape;
  const clamp = (value: number): number => roundToMultiple(Math.min(max, Math.max(min, value)), shape);
  const flat = flatten(name);
  const usual = /year$/.test(flat) ? 2024 : /^age$/.test(flat) ? 30 : /stock|capacity|balance|price|limit|seats|max/.test(flat) ? 100 : 1;
  const example = Number(exampleOf(shape));
  const isLimit = SUPPLY.test(flat) || (/quantity|qty/.test(flat) && example > SMALL_SUPPLY);
  const fixed = [...(isLimit ? [SMALL_SUPPLY] : []), ...(example > 0 || example < 0 ? [example] : []), usual, 10, 0, 1000].map((value) =>
    literal(clamp(value)),
  );
  if (!Number.isInteger(1 / (shape.multipleOf ?? 1))) return fixed;
  const varies = isUpdate && min <= 1 && max === Number.POSITIVE_INFINITY && /price|amount|cost|salary/.test(flat);
  return varies ? [key, ...fixed] : [...fixed.slice(0, 2), key, ...fixed.slice(2)];
}

function proposeDates(name: string, shape: Shape): Expression[] {
  if (/birth|^dob$/.test(flatten(name))) return [literal('1990-01-15'), literal('1990-01-15T00:00:00.000Z')];
  const days = literal(
    splitWords(name).some((word) => /^(end|ends|to|until|expir.*|due|deadline|out|checkout|return)$/.test(word)) ? 9 : 7,
  );
  const isDay = shape.format === 'date' || (shape.format === undefined && /^\d{4}-\d\d-\d\d$/.test(String(shape.example)));
  const future = [apply('daysFromNow', days), apply('dayFromNow', days)];
  return [...(isDay ? future.toReversed() : future), literal(isDay ? '2020-01-15' : '2020-01-15T12:00:00.000Z')];
}

/** For a string with a known kind of content. Empty for any other. */
function proposeFormatted(name: string, shape: Shape, { key }: ValueContext): Expression[] {
  const [flat, lastWord] = [flatten(name), splitWords(name).at(-1) ?? ''];
  const example = exampleOf(shape);
  const examples = example === undefined ? [] : [literal(example)];
  if (isEmailField(name, shape)) return [createEmail(key), ...examples];
  if (isUsernameField(name)) return [fitLength('member', key, shape), fitLength('member', apply('letters', key), shape), ...examples];
  if (isPhoneField(name) || shape.format === 'phone') {
    const stems = [...(/\d{4}$/.test(String(example)) ? [String(example).slice(0, -4)] : []), '+1202555', '987654'];
    return [...stems.map((stem) => text(stem, apply('fourDigits', key))), ...examples];
  }
  if (/^date/.test(shape.format ?? '') || /^\d{4}-\d\d-\d\d/.test(String(example))) return [...proposeDates(name, shape), ...examples];
  if (shape.format === 'uuid') return [apply('uuid', key), ...examples];
  if (shape.format === 'objectid') return [...examples, literal('507f1f77bcf86cd799439011')];
  if (/^(date|at|deadline|birthday|dob)$/.test(lastWord) || /^date/.test(flat)) return [...examples, ...proposeDates(name, shape)];
  if (shape.format === 'time' || lastWord === 'time')
    return [...examples, ...proposeDates(name, shape).slice(0, 1), literal(/end/.test(flat) ? '11:00' : '10:00')];
  if (/^ur[il]/.test(shape.format ?? '') || /^(url|uri|link|website|image|avatar|photo|picture|logo|thumbnail)$/.test(lastWord))
    return [text('https://example.com/', key, '.png'), ...examples];
  const known = BY_NAME.find(([pattern]) => pattern.test(flat))?.[1];
  return known === undefined ? [] : [...examples, literal(known), literal(String(known).toUpperCase())];
}

function proposeStrings(name: string, shape: Shape, context: ValueContext): Expression[] {
  const { key, isUpdate } = context;
  const example = exampleOf(shape);
  const stem = typeof example === 'string' ? example.slice(0, Math.max(40, shape.min ?? 0)) : `sample${splitWords(name).at(-1) ?? ''}`;
  const numbered = fitLength(stem, key, shape);
  const lettered = fitLength(stem.replace(/[^A-Za-z]/g, ''), apply('letters', key), shape);
  const plain =
    example === undefined ? literal(stem.padEnd(Math.min(shape.min ?? 0, MAX_PADDING), 'x').slice(0, shape.max)) : literal(example);
  const varies = UNIQUE.test(flatten(name)) || (isUpdate && isProse(name));
  const free = varies ? [numbered, lettered, plain] : [plain, numbered];
  const sample = shape.patternSample === undefined ? [] : [literal(shape.patternSample)];
  // A text of a fixed length is usually a number, such as that of a tax or a bank account.
  const { min = 0, max } = shape;
  const digits = text('1'.repeat(Math.min(Math.max((min || 10) - KEY_DIGITS, 0), MAX_PADDING)), apply('fourDigits', key));
  const isFixed = min === max && min >= KEY_DIGITS && String(example).length !== min;
  return [...(isFixed ? [digits] : []), ...proposeFormatted(name, shape, context), ...free, ...sample, digits, literal('1')];
}

/** Whether a proposal meets the pattern. A pattern that JavaScript cannot compile accepts everything. */
function matchesPattern(proposal: Expression, pattern: string): boolean {
  const partText = (part: Expression): string => (part.kind === 'literal' ? String(part.value) : part.kind === 'variable' ? '1' : 'b');
  if (proposal.kind !== 'literal' && proposal.kind !== 'text') return true;
  const sample = proposal.kind === 'text' ? proposal.parts.map(partText).join('') : partText(proposal);
  try {
    // A long text could make a careless pattern backtrack for hours.
    return sample.length > 24 || new RegExp(pattern).test(sample);
  } catch {
    return true;
  }
}

export function proposeValues(name: string, shape: Shape, context: ValueContext): Expression[] {
  const example = exampleOf(shape);
  if (shape.choices !== undefined) {
    // The first choice is usually the initial state, to which an update would change nothing.
    const changing = context.isUpdate && /status|state/i.test(name) ? shape.choices.slice(1, 2) : [];
    const choices = [...changing, ...shape.choices.filter((choice) => choice === example), ...shape.choices];
    return [...new Set(choices)].slice(0, 4).map(literal);
  }
  const type = shape.type === 'unknown' ? guessType(name) : shape.type;
  if (type === 'file') return proposeFiles(shape);
  if (type === 'boolean') return example === false && !context.isUpdate ? [literal(false), literal(true)] : [literal(true), literal(false)];
  if (type === 'number' || type === 'integer') return proposeNumbers(name, shape, context);
  if (type === 'object') return [literal({})];
  if (type === 'array') return [literal([])];
  const strings = proposeStrings(name, shape, context);
  const { pattern } = shape;
  const matching = pattern === undefined ? [] : strings.filter((proposal) => matchesPattern(proposal, pattern));
  return [...new Set([...matching, ...strings])];
}
