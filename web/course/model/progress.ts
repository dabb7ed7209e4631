/** What a learner has done, and its file format. Two copies merge in any order to the same result, so tabs and imports lose nothing. */
import { LightconeError } from '../../../src/base/core/index.ts';
import { show } from '../../../src/verdicts/scenario/index.ts';
import { type Day, isDay } from './calendar.ts';
import { hasPassed } from './mastery.ts';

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
  /** The best result: a pass before a failure, then the most right answers. */
  readonly mastery: MasteryResult | null;
}

export const noProgress: Progress = { done: new Map(), cards: new Map(), mastery: null };

const FORMAT = 'lightcone-course-progress';
const VERSION = 1;
/** The largest count or time that a file may hold. */
export const MOST_COUNT = 1e15;
export const MOST_PROGRESS_BYTES = 1_000_000;
/** What an import leaves free for the learner's own progress. */
const RESERVED_BYTES = 50_000;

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
  return (Number(hasPassed(a)) - Number(hasPassed(b)) || a.right - b.right || b.asked - a.asked || compare(b.day, a.day)) > 0 ? a : b;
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
    throw new LightconeError('LC_USAGE', `${this.#source} ${problem}: ${advice}`, { ...details, problem });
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

/** Whether `parseProgress` threw because the text is damaged, and not because it is of a newer version. */
export const isDamage = (error: unknown): error is LightconeError => error instanceof LightconeError && error.data.newer !== true;

/** A name with a day, or with the fields of a question or of the mastery result. */
const RECORD = /("(?:[^"\\\n]|\\.){0,200}")\s*:\s*("[\d-]{10}"|\{\s*"(?:streak|due|answeredMs|day|right|asked)"[^{}]{0,300}\})/g;

/** Every record that is still whole in a damaged text, which need not be JSON. */
export function salvageProgress(text: string): Progress {
  const reader = new Reader('the damaged progress');
  const [done, cards] = [new Map<string, Day>(), new Map<string, CardState>()];
  let mastery: MasteryResult | null = null;
  for (const [, name = '', json = ''] of text.matchAll(RECORD)) {
    try {
      const [id, value]: [string, unknown] = [JSON.parse(name), JSON.parse(json)];
      if (id === 'mastery') mastery = reader.mastery(value);
      else if (isObject(value)) cards.set(id, reader.card(value, id));
      else if (id !== 'due' && id !== 'day') done.set(id, reader.day(value, id));
    } catch (error) {
      if (!(error instanceof SyntaxError || isDamage(error))) throw error;
    }
  }
  return { done, cards, mastery };
}

export const isEmpty = ({ done, cards, mastery }: Progress): boolean => done.size + cards.size === 0 && mastery === null;

export interface Imported {
  readonly progress: Progress;
  /** What is wrong with the file, if only a part of it could be read. */
  readonly damage: string | null;
}

function parseOrSalvage(text: string, source: string): Imported {
  try {
    return { progress: parseProgress(text, source), damage: null };
  } catch (error) {
    if (!isDamage(error) || !text.includes(FORMAT)) throw error;
    const progress = salvageProgress(text);
    if (isEmpty(progress)) throw error;
    return { progress, damage: String(error.data.problem) };
  }
}

/**
 * Reads a file that is to be merged with `own`.
 * @throws LC_USAGE with one sentence, also if an export of the two would be too large to import
 */
export async function readProgressFile(file: Pick<File, 'name' | 'size' | 'text'>, own: Progress): Promise<Imported> {
  const source = show(file.name);
  const reader: Reader = new Reader(source);
  if (file.size > MOST_PROGRESS_BYTES) reader.refuse(`has ${file.size} bytes, and the most is ${MOST_PROGRESS_BYTES}`);
  const imported = parseOrSalvage(await file.text().catch(() => reader.refuse('cannot be read')), source);
  const bytes = new Blob([formatProgress(merge(own, imported.progress))]).size;
  const most = MOST_PROGRESS_BYTES - RESERVED_BYTES;
  if (bytes > most) reader.refuse(`would bring your progress to ${bytes} bytes, and the most is ${most}`);
  return imported;
}
