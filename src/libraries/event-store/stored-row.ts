/** An event as a row of a database: its data as JSON, and a checksum. */
import { crc32 } from 'node:zlib';
import { findFieldMistake, LightconeError, type OptionFields } from '../../base/core/index.ts';
import type { Event, Recorded } from './event.ts';
import { checkName, type Encoded, encodeJson } from './json-value.ts';

export type StoredRow = readonly [
  position: number,
  stream: string,
  version: number,
  type: string,
  time: number,
  data: string,
  /** Tags, metadata and schema, if there are any. */
  more: string | null,
];

/** An operator stores this checksum to accept an event that was edited on purpose. */
export const UNCHECKED = -1;

type Columns = readonly [data: string, more: string | null];

function encodeMore({ type, tags, metadata, schema }: Event): Encoded | null {
  if (tags === undefined && metadata === undefined && schema === undefined) return null;
  if (tags != null && !Array.isArray(tags))
    throw new LightconeError('LC_EVENT', `the tags of ${type} are of type ${typeof tags}: use a list of texts`, { path: 'tags' });
  for (const [i, tag] of (tags ?? []).entries()) checkName(tag, `tags[${i}] of ${type}`);
  if (schema !== undefined && !(Number.isSafeInteger(schema) && schema >= 1))
    throw new LightconeError('LC_EVENT', `the schema of ${type} is ${String(schema)}: use a whole number from 1`, { path: 'schema' });
  return encodeJson({ tags, metadata, schema }, `the metadata of ${type}`, 'event');
}

/** A checked copy of an event, as readers will get it, which remembers its columns. */
class CapturedEvent implements Event {
  readonly type: string;
  readonly data: unknown;
  readonly #columns: Columns;

  constructor(event: Event, encoders = { data: encodeJson, more: encodeMore }) {
    if (typeof event !== 'object' || event === null)
      throw new LightconeError('LC_EVENT', `an event is ${String(event)}: use an object with type and data`);
    checkName(event.type, 'the type of an event');
    const data = encoders.data(event.data, `the data of ${event.type}`, 'data');
    const more = encoders.more(event);
    this.type = event.type;
    this.data = data.copy;
    if (more !== null) Object.assign(this, more.copy);
    this.#columns = [data.text, more?.text ?? null];
  }

  static columnsOf(event: Event): Columns {
    return (event instanceof CapturedEvent ? event : new CapturedEvent(event)).#columns;
  }
}

/** An event that was read may be appended again, with its place. */
const EVENT_FIELDS: OptionFields<Recorded> = {
  type: 'refuse',
  data: { otherNames: ['payload', 'body'] },
  tags: { otherNames: ['labels'] },
  metadata: { otherNames: ['meta'] },
  schema: { otherNames: ['schemaVersion'] },
  position: 'warn',
  stream: 'warn',
  version: 'warn',
  time: 'warn',
};
const EVENT_POLICY = {
  misplaced: { expectedVersion: 'move it to the options of append', failIfEventsMatch: 'move it to the option condition of append' },
};

/** The caller may change the original afterwards. Throws LC_EVENT for an event that would not be read back as it is. */
export function capture<E extends Event>(event: E): E {
  const mistake = typeof event === 'object' && event !== null ? findFieldMistake('an event', event, EVENT_FIELDS, EVENT_POLICY) : null;
  if (mistake !== null) throw new LightconeError('LC_EVENT', mistake.message, mistake.data);
  return new CapturedEvent(event) as Event as E;
}

const asParsed = (value: unknown): Encoded => ({ text: JSON.stringify(value), copy: value, isExact: true });

function moreAsParsed({ tags, metadata, schema }: Event): Encoded | null {
  const more = Object.entries({ tags, metadata, schema }).filter(([, value]) => value !== undefined);
  return more.length === 0 ? null : asParsed(Object.fromEntries(more));
}

/** For an event that was parsed from JSON. It may have what earlier releases accepted, such as deeper nesting. */
export const captureParsed = (event: Event): Event => new CapturedEvent(event, { data: asParsed, more: moreAsParsed });

export const encode = CapturedEvent.columnsOf;

/** An event that was appended. Most have only a type and data, and a literal is far cheaper than a spread. */
export const placed = (event: Event, position: number, stream: string, version: number, time: number): Recorded =>
  event.tags === undefined && event.metadata === undefined && event.schema === undefined
    ? { type: event.type, data: event.data, position, stream, version, time }
    : { ...event, position, stream, version, time };

export function recorded([position, stream, version, type, time, data, more]: readonly [...StoredRow, ...unknown[]]): Recorded {
  const event = { position, stream, version, type, time, data: JSON.parse(data) as unknown };
  return more === null ? event : { ...event, ...(JSON.parse(more) as Partial<Event>) };
}

export const checkedText = ([position, stream, version, type, time, data, more]: readonly [...StoredRow, ...unknown[]]): string =>
  `${position}\n${stream}\n${version}\n${type}\n${time}\n${data}\n${more ?? ''}`;

/** Also differs if an earlier event was changed, removed or added. It finds damage, not forgery. */
export const checksum = (row: readonly [...StoredRow, ...unknown[]], before: number): number => crc32(checkedText(row), before);

/** Of one event, without its position and time. */
export const ownChecksum = (stream: string, version: number, type: string, data: string, more: string | null): number =>
  checksum([0, stream, version, type, 0, data, more], 0);

export const describeAltered = ([position, stream, , type]: readonly [...StoredRow, ...unknown[]]): string =>
  `the event at position ${position} (${type} in ${stream}) was altered`;

export const damaged = (store: string, problem: string): LightconeError =>
  new LightconeError('LC_STORE', `${store} is damaged: ${problem}; restore it from a backup`, { problem });
