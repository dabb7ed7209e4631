/** What a learner has done, and its file format. Two copies merge in any order to the same result, so tabs and imports lose nothing. */
import { LightconeError } from '../../../src/core/index.ts';
import { show } from '../../../src/scenario/index.ts';
import { type Day, isDay } from './calendar.ts';

export interface CardState {
  /** The number of right answers since the last wrong one. */
  readonly streak: number;
  readonly due: Day;
  /** The time of the last answer since 1970, or 0 before the first. */
  readonly answeredMs: number;
}

export interface MasteryResult {
  readonly day: Day;
  readonly right: number;
  readonly asked: number;
}

export interface Progress {
  /** The day on which each entry was first finished. */
  readonly done: ReadonlyMap<string, Day>;
  readonly cards: ReadonlyMap<string, CardState>;
  /** The best result. */
  readonly mastery: MasteryResult | null;
}

export const noProgress: Progress = { done: new Map(), cards: new Map(), mastery: null };

const FORMAT = 'lightcone-course-progress';
const VERSION = 1;
/** The largest count or time that a file may hold. */
export const MOST_COUNT = 1e15;
export const MOST_PROGRESS_BYTES = 1_000_000;

function union<T>(a: ReadonlyMap<string, T>, b: ReadonlyMap<string, T>, choose: (a: T, b: T) => T): ReadonlyMap<string, T> {
  const all = new Map(a);
  for (const [id, value] of b) all.set(id, all.has(id) ? choose(all.get(id) as T, value) : value);
  return all;
}

const compare = (a: string, b: string): number => Number(a > b) - Number(a < b);

const newerCard = (a: CardState, b: CardState): CardState =>
  (a.answeredMs - b.answeredMs || b.streak - a.streak || compare(b.due, a.due)) > 0 ? a : b;

function betterResult(a: MasteryResult | null, b: MasteryResult | null): MasteryResult | null {
  if (a === null || b === null) return a ?? b;
  return (a.right * b.asked - b.right * a.asked || a.asked - b.asked || compare(b.day, a.day)) > 0 ? a : b;
}

export const merge = (a: Progress, b: Progress): Progress => ({
  done: union(a.done, b.done, (one, other) => (one < other ? one : other)),
  cards: union(a.cards, b.cards, newerCard),
  mastery: betterResult(a.mastery, b.mastery),
});

/** Equal progress gives equal text. */
export function formatProgress({ done, cards, mastery }: Progress): string {
  const sorted = <T>(map: ReadonlyMap<string, T>, fields: (value: T) => unknown): object =>
    Object.fromEntries([...map].sort(([a], [b]) => compare(a, b)).map(([id, value]) => [id, fields(value)]));
  const file = {
    format: FORMAT,
    version: VERSION,
    done: sorted(done, (day) => day),
    cards: sorted(cards, ({ streak, due, answeredMs }) => ({ streak, due, answeredMs })),
    mastery: mastery && { day: mastery.day, right: mastery.right, asked: mastery.asked },
  };
  return `${JSON.stringify(file, null, 2)}\n`;
}

type Fields = { readonly [name: string]: unknown };

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null && !Array.isArray(value);

/** Reads the fields of one file, and names the first that is wrong. */
class Reader {
  readonly #source: string;

  constructor(source: string) {
    this.#source = source;
  }

  refuse(problem: string, advice = 'choose a file that Export wrote', details = {}): never {
    throw new LightconeError('LC_USAGE', `${this.#source} ${problem}: ${advice}`, details);
  }

  #wrong(path: string, value: unknown, wanted: string): never {
    this.refuse(`has ${value === undefined ? 'nothing' : show(value)} at ${path.slice(0, 80)}, where ${wanted} belongs`);
  }

  object(value: unknown, path: string): Fields {
    return isObject(value) ? value : this.#wrong(path, value, 'an object');
  }

  day(value: unknown, path: string): Day {
    return typeof value === 'string' && isDay(value) ? value : this.#wrong(path, value, 'a day such as 2026-03-29');
  }

  count(value: unknown, path: string, least = 0, most = MOST_COUNT): number {
    const fits = typeof value === 'number' && Number.isInteger(value) && value >= least && value <= most;
    return fits ? value : this.#wrong(path, value, `a whole number from ${least}${most < MOST_COUNT ? ` to ${most}` : ''}`);
  }

  map<T>(value: unknown, path: string, read: (value: unknown, path: string) => T): ReadonlyMap<string, T> {
    return new Map(Object.entries(this.object(value, path)).map(([id, each]) => [id, read(each, `${path}.${id}`)]));
  }

  card(value: unknown, path: string): CardState {
    const { streak, due, answeredMs } = this.object(value, path);
    return {
      streak: this.count(streak, `${path}.streak`),
      due: this.day(due, `${path}.due`),
      answeredMs: this.count(answeredMs, `${path}.answeredMs`),
    };
  }

  mastery(value: unknown): MasteryResult {
    const fields = this.object(value, 'mastery');
    const asked = this.count(fields.asked, 'mastery.asked', 1, 10_000);
    return { day: this.day(fields.day, 'mastery.day'), right: this.count(fields.right, 'mastery.right', 0, asked), asked };
  }
}

/**
 * Entries and questions that this version of the course does not have are kept.
 * @throws LC_USAGE with one sentence. Its detail `newer` is true for a newer version of the format.
 */
export function parseProgress(text: string, source: string): Progress {
  const reader: Reader = new Reader(source);
  let value: unknown;
  try {
    value = JSON.parse(text.replace(/^\uFEFF/, ''));
  } catch {
    reader.refuse(text.trim() === '' ? 'is empty' : 'is not JSON');
  }
  if (!isObject(value) || value.format !== FORMAT) reader.refuse('holds no progress of this course');
  const version = reader.count(value.version, 'version', 1);
  if (version > VERSION)
    reader.refuse(`has version ${version}, and this lab reads version ${VERSION}`, 'update Lightcone', { newer: true });
  return {
    done: reader.map(value.done, 'done', (day, path) => reader.day(day, path)),
    cards: reader.map(value.cards, 'cards', (card, path) => reader.card(card, path)),
    mastery: value.mastery === null ? null : reader.mastery(value.mastery),
  };
}

/** @throws LC_USAGE with one sentence */
export async function readProgressFile(file: Pick<File, 'name' | 'size' | 'text'>): Promise<Progress> {
  const source = show(file.name);
  if (file.size > MOST_PROGRESS_BYTES) new Reader(source).refuse(`has ${file.size} bytes, and the most is ${MOST_PROGRESS_BYTES}`);
  return parseProgress(await file.text().catch(() => new Reader(source).refuse('cannot be read')), source);
}
