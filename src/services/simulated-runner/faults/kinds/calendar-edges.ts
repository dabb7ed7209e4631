/**
 * The edges of the calendar in a time zone. The data of `setup` is made at the usual date, so all lie after it, and soon after it.
 * They avoid the moments at which such data commonly expires: after a day, a week, 30 days, a month, three months or a year.
 */
import { getOrCreate } from '../../../../base/core/index.ts';
import { attempt } from '../../../../base/node/attempt.ts';
import { EPOCH_MS } from '../../runtime/time/wall-clock.ts';

export const UTC = 'UTC';
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const WEDNESDAY = 3;

export interface Edge {
  /** For example "the end of a month". */
  readonly name: string;
  readonly zone: string;
  readonly dateMs: number;
}

export interface EdgeOfRun extends Edge {
  /** The time of the run at which it comes. */
  readonly atMs: number;
}

const formats = new Map<string, Intl.DateTimeFormat>();

/** Such as `+05:30`. Throws a RangeError for an unknown zone. */
function offsetText(zone: string, dateMs: number): string {
  const format = getOrCreate(formats, zone, () => new Intl.DateTimeFormat('en-US', { timeZone: zone, timeZoneName: 'longOffset' }));
  return /[+-]\d\d:\d\d/.exec(format.format(dateMs))?.[0] ?? '+00:00';
}

function offsetMs(zone: string, dateMs: number): number {
  const text = offsetText(zone, dateMs);
  const minutes = Number(text.slice(1, 3)) * 60 + Number(text.slice(4));
  return (text.startsWith('-') ? -minutes : minutes) * MINUTE_MS;
}

/** Its UTC fields are what a clock in the zone shows. */
const localDate = (zone: string, dateMs: number): Date => new Date(dateMs + offsetMs(zone, dateMs));

/** Such as `2030-02-01T00:00:00+01:00`, with milliseconds if it has any. */
export const formatDate = (zone: string, dateMs: number): string =>
  localDate(zone, dateMs)
    .toISOString()
    .replace(/(\.000)?Z$/, zone === UTC ? 'Z' : offsetText(zone, dateMs));

/** The zone that a value of TZ names. As in Node.js, an unknown one is UTC. */
export const zoneOf = (variable: string | undefined): string => knownZoneOf(variable) ?? UTC;

/** Undefined if the value names no zone. */
export function knownZoneOf(variable: string | undefined): string | undefined {
  const zone = variable?.replace(/^:(\/usr\/share\/zoneinfo\/)?/, '') || UTC;
  return attempt(() => ([0, 182].every((day) => offsetMs(zone, EPOCH_MS + day * DAY_MS) === 0) ? UTC : zone));
}

/** The first minute after `fromMs` at which `hasCome` is true. It has to be true at `toMs`. */
function bisect(fromMs: number, toMs: number, hasCome: (dateMs: number) => boolean): number {
  let [before, after] = [fromMs / MINUTE_MS, toMs / MINUTE_MS];
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    if (hasCome(middle * MINUTE_MS)) after = middle;
    else before = middle;
  }
  return after * MINUTE_MS;
}

/** When a day such as `2030-02-01` begins. Where daylight saving time skips midnight, that is at one o'clock. */
function startOfDay(zone: string, day: string): number {
  const utcMs = Date.parse(day);
  return bisect(utcMs - DAY_MS, utcMs + DAY_MS, (dateMs) => localDate(zone, dateMs).getTime() >= utcMs);
}

/** The first change of the zone's offset in this direction within a year, or undefined. */
function findChange(zone: string, direction: 1 | -1): number | undefined {
  for (let fromMs = EPOCH_MS + DAY_MS; fromMs < EPOCH_MS + 366 * DAY_MS; fromMs += 7 * DAY_MS) {
    const before = offsetMs(zone, fromMs);
    const hasChanged = (dateMs: number): boolean => Math.sign(offsetMs(zone, dateMs) - before) === direction;
    if (hasChanged(fromMs + 7 * DAY_MS)) return bisect(fromMs, fromMs + 7 * DAY_MS, hasChanged);
  }
  return undefined;
}

/** The most promising first. A run has rounds on the day before an edge too, so each midnight stands for two days. */
function findEdges(zone: string): readonly Edge[] {
  const at = (name: string, dateMs: number | undefined): readonly Edge[] => (dateMs === undefined ? [] : [{ name, zone, dateMs }]);
  const midnight = (name: string, day: string): readonly Edge[] => at(name, startOfDay(zone, day));
  const dayOf = (dateMs: number | undefined): number | undefined =>
    dateMs && startOfDay(zone, localDate(zone, dateMs).toISOString().slice(0, 10));
  const [forward, back] = [findChange(zone, 1), findChange(zone, -1)];
  return [
    // Neither the month before 31 May nor the month after has such a day.
    ...midnight('the end of a month', '2030-06-01'),
    ...at('the start of daylight saving time', forward),
    ...at('the end of daylight saving time', back),
    // A run that waits for a nightly job meets the repeated hour twice only from here.
    ...at('the start of a long day', dayOf(back)),
    ...midnight('the end of 29 February', '2032-03-01'),
    // Day 366, and ISO week 53 goes on in the new year.
    ...midnight('the end of a year', '2033-01-01'),
    ...midnight('midnight', '2030-01-05'),
    // One month after either day is in March.
    ...midnight('the end of 29 January', '2030-01-30'),
    ...(zone === UTC ? [] : at('midnight in UTC', Date.parse('2030-01-05'))),
    // From a Sunday to a Monday.
    ...midnight('the start of ISO week 1 in December', '2030-12-30'),
    ...at('the start of a short day', dayOf(forward)),
    ...midnight('the start of 29 February', '2032-02-29'),
    ...midnight('the start of a 31st', '2030-03-31'),
    ...midnight('the end of 28 February', '2031-03-01'),
    ...midnight('the end of ISO week 53', '2033-01-03'),
  ];
}

const edges = new Map<string, readonly Edge[]>();

export function edgesOf(zone: string): readonly Edge[] {
  return getOrCreate(edges, zone, () => findEdges(zone));
}

/** A whole number of hours later, so that periodic work keeps its phase: by day on a Wednesday in the middle of a month. */
export function ordinaryDayAfter(zone: string, edgeMs: number): number {
  const isWithin = (value: number, least: number, most: number): boolean => value >= least && value <= most;
  for (let dateMs = edgeMs + 2 * DAY_MS; ; dateMs += HOUR_MS) {
    const local = localDate(zone, dateMs);
    const isByDay = isWithin(local.getUTCHours(), 8, 16) && isWithin(new Date(dateMs).getUTCHours(), 2, 20);
    if (isByDay && local.getUTCDay() === WEDNESDAY && isWithin(local.getUTCDate(), 8, 22)) return dateMs;
  }
}
