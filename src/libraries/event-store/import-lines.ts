/** Parses the lines of an export, or lines that another program wrote. A line is read as it was meant, or refused. */
import { LightconeError, valueError } from '../../base/core/index.ts';
import type { Done } from './collections.ts';
import type { Event } from './event.ts';
import { type Fields, FrameChecker } from './export-frame.ts';
import { checkName } from './json-value.ts';
import { parseTime } from './parse-time.ts';
import { captureParsed } from './stored-row.ts';

export interface EventLine {
  readonly kind: 'event';
  readonly number: number;
  readonly event: Event;
  readonly position: number | undefined;
  readonly stream: string;
  readonly version: number;
  readonly time: number;
}

/** A subscription has handled the events before this line, and those at the positions `handled`. */
export interface CheckpointLine {
  readonly kind: 'checkpoint';
  readonly subscription: string;
  readonly part: string | undefined;
  readonly handled: readonly number[];
}

export interface CommandLine {
  readonly kind: 'command';
  readonly id: string;
  readonly done: Done;
}

export type Line = EventLine | CheckpointLine | CommandLine;

/** It leaves room for later events below 2^53. */
const MAX_POSITION = 2 ** 52;
/** A double keeps this many decimal digits at most. */
const MAX_DIGITS = 17;

/** Whether a number is written again with the same value, apart from the rounding of a double's last digit. */
function isExactNumber(token: string): boolean {
  const number = Number(token);
  const digitsOf = (text: string): string => text.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');
  const digits = digitsOf(token);
  if (!Number.isFinite(number) || (number === 0) !== (digits === '')) return false;
  return Math.abs(number) <= Number.MAX_SAFE_INTEGER ? digits.length <= MAX_DIGITS : digits === digitsOf(String(number));
}

/** The index after the text that begins with the quote at `start`. */
function endOfString(json: string, start: number): number {
  let at = start + 1;
  while (json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
  return at + 1;
}

/** Finds what `JSON.parse` loses without an error: digits of a number, and a field that comes twice. `json` must be valid. */
function findLoss(json: string): string | null {
  const path: (string | number)[] = [];
  const keys: (Set<string> | null)[] = [];
  const problem = (words: string): string => valueError('', path, words).message.replace(/^\./, '');
  const tokens = /[{}[\],"]|-?\d[\d.eE+-]*/g;
  for (let match = tokens.exec(json), before = ''; match !== null; before = match[0], match = tokens.exec(json)) {
    const [token] = match;
    const known = keys.at(-1) ?? null;
    if (token === '{' || token === '[') {
      keys.push(token === '{' ? new Set() : null);
      path.push(0);
    } else if (token === '}' || token === ']') {
      keys.pop();
      path.pop();
    } else if (token === ',') {
      if (known === null) path.push((path.pop() as number) + 1);
    } else if (token === '"') {
      tokens.lastIndex = endOfString(json, match.index);
      if (known === null || (before !== '{' && before !== ',')) continue;
      const key = JSON.parse(json.slice(match.index, tokens.lastIndex)) as string;
      path[path.length - 1] = key;
      if (known.has(key)) return problem('comes twice: remove one');
      known.add(key);
    } else if (!isExactNumber(token)) return problem(`is ${token.slice(0, 40)}, which a JavaScript number cannot hold: write it as a text`);
  }
  return null;
}

function noteOf({ subscription, part, handled, command, stream, afterVersion, upToVersion, digest }: Fields): Line | null {
  if (typeof subscription === 'string' && (part === undefined || typeof part === 'string'))
    return { kind: 'checkpoint', subscription, part, handled: Array.isArray(handled) ? handled : [] };
  if (typeof command !== 'string' || typeof stream !== 'string' || ![afterVersion, upToVersion].every(Number.isSafeInteger)) return null;
  const done = { stream, afterVersion, upToVersion, ...(typeof digest === 'string' ? { digest } : {}) } as Done;
  return { kind: 'command', id: command, done };
}

function eventOf(fields: Fields, number: number): EventLine {
  const { position, stream, version, type, time, tags = [] } = fields;
  if (typeof stream !== 'string' || typeof type !== 'string') throw new Error('it needs a stream and a type');
  if (!Number.isSafeInteger(version) || typeof time !== 'string') throw new Error('it needs a version and a time');
  const moment = parseTime(time, 'invalid');
  if (Number.isNaN(moment)) throw new Error(`time is ${JSON.stringify(time)}: use a real date with a zone, such as 2026-03-04T12:00:00Z`);
  // Earlier releases stored a text as tags, and their exports have positions.
  const isOldText = typeof tags === 'string' && position !== undefined;
  if (tags !== null && !Array.isArray(tags) && !isOldText) throw new Error('its tags are not a list of texts');
  if (!Object.hasOwn(fields, 'data')) throw new Error('it has no data');
  checkName(stream, 'the stream');
  checkName(type, 'the type');
  const wanted = position === undefined || position === null ? undefined : Number(position);
  if (wanted !== undefined && !(Number.isInteger(wanted) && wanted >= 0 && wanted <= MAX_POSITION))
    throw new Error(`position is ${JSON.stringify(position)}: use a whole number up to 2^52, or leave it out`);
  return {
    kind: 'event',
    number,
    event: captureParsed(fields as unknown as Event),
    position: wanted,
    stream,
    version: version as number,
    time: moment,
  };
}

/** Runs one step for a line, and names the line if it fails. */
function atLine<T>(number: number, step: () => T): T {
  try {
    return step();
  } catch (error) {
    const { message } = error as Error;
    const why =
      error instanceof SyntaxError ? `it is not JSON (${message})` : error instanceof RangeError ? 'it is nested too deeply' : message;
    throw new LightconeError('LC_EVENT', `line ${number} is no event: ${why}`, { line: number });
  }
}

function parseJson(text: string): { readonly fields: Fields; readonly canonical: string } {
  const parsed: unknown = JSON.parse(text);
  const canonical = JSON.stringify(parsed);
  const loss = canonical === text ? null : findLoss(text);
  if (loss !== null) throw new Error(loss);
  return { fields: Object(parsed) as Fields, canonical };
}

/** Throws LC_EVENT for a bad line, and at the end for an export that is incomplete. */
export async function* parseLines(lines: AsyncIterable<string>): AsyncGenerator<Line, void, undefined> {
  const frame = new FrameChecker();
  let number = 0;
  for await (const line of lines) {
    number++;
    // This also removes a byte order mark.
    const text = line.trim();
    if (text === '') continue;
    const { fields, canonical } = atLine(number, () => parseJson(text));
    if (frame.add(fields, canonical, number))
      yield ('type' in fields ? null : noteOf(fields)) ?? atLine(number, () => eventOf(fields, number));
  }
  frame.finish();
}
