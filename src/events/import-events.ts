/** Events as JSON Lines, one event a line, and back into a store: every event at its version, with its time. */
import { LightconeError } from '../core/index.ts';
import { COMMANDS, type Done, partsOf, SHARED, SUBSCRIPTIONS } from './collections.ts';
import type { Transaction } from './engine.ts';
import type { Event, Recorded } from './event.ts';
import { openEngine } from './open.ts';

const BATCH = 1000;

/** A line about something else than an event. */
type Note = { readonly subscription: string; readonly part?: string } | (Done & { readonly command: string });

const isNote = (value: { readonly [field: string]: unknown } | null): boolean =>
  (typeof value?.subscription === 'string' && ['string', 'undefined'].includes(typeof value.part)) ||
  (typeof value?.command === 'string' &&
    typeof value.stream === 'string' &&
    Number.isSafeInteger(value.afterVersion) &&
    Number.isSafeInteger(value.upToVersion));

function parsed(line: string, number: number): Recorded | Note {
  const refuse = (why: string): LightconeError => new LightconeError('LC_EVENT', `line ${number} is no event: ${why}`, { line: number });
  let value: { readonly [field: string]: unknown };
  try {
    value = JSON.parse(line);
  } catch (error) {
    throw refuse(`it is not JSON (${(error as Error).message})`);
  }
  if (isNote(value)) return value as unknown as Note;
  const { stream, version, type, time, tags = [] } = value ?? {};
  const moment = typeof time === 'string' ? Date.parse(time) : Number.NaN;
  if (typeof stream !== 'string' || typeof type !== 'string') throw refuse('it needs a stream and a type');
  if (!Number.isSafeInteger(version) || Number.isNaN(moment)) throw refuse('it needs a version and a time');
  if (!Array.isArray(tags) || !tags.every((tag) => typeof tag === 'string')) throw refuse('its tags are not a list of texts');
  if (!Object.hasOwn(value, 'data')) throw refuse('it has no data');
  return { ...(value as unknown as Recorded), time: moment };
}

/** Neighbours of one stream and time, which are appended at once. */
async function* grouped(lines: AsyncIterable<string>): AsyncGenerator<readonly [Recorded, ...Recorded[]] | Note, void, undefined> {
  let group: [Recorded, ...Recorded[]] | undefined;
  let number = 0;
  for await (const line of lines) {
    number++;
    if (line.trim() === '') continue;
    const event = parsed(line, number);
    if (!('type' in event)) {
      if (group !== undefined) yield group;
      group = undefined;
      yield event;
    } else if (group !== undefined && group[0].stream === event.stream && group[0].time === event.time && group.length < BATCH)
      group.push(event);
    else {
      if (group !== undefined) yield group;
      group = [event];
    }
  }
  if (group !== undefined) yield group;
}

const plain = ({ type, data, tags, metadata, schema }: Recorded): Event => ({
  type,
  data,
  ...(tags === undefined ? {} : { tags }),
  ...(metadata === undefined ? {} : { metadata }),
  ...(schema === undefined ? {} : { schema }),
});

/** What the store knows already stays as it is. `position`: that of the event before. */
async function remember(transaction: Transaction, note: Note, position: number): Promise<void> {
  const put = async (collection: string, name: string, document: unknown): Promise<void> => {
    if ((await transaction.document(collection, name)) === undefined) await transaction.put(collection, name, document);
  };
  if ('command' in note) {
    const { command, stream, afterVersion, upToVersion } = note;
    // Events that came after the export had begun may be missing, and with them what the command did.
    if ((await transaction.version(stream)) >= upToVersion) await put(COMMANDS, command, { stream, afterVersion, upToVersion });
  } else {
    const { subscription, part } = note;
    await put(SUBSCRIPTIONS, subscription, part === undefined ? position : SHARED);
    if (part !== undefined) await put(partsOf(subscription), part, position);
  }
}

/**
 * Appends exported events to a store, all or none, and returns their number. Streams must be continued where they end, so
 * nothing is imported twice.
 */
export async function importEvents(
  where: string,
  lines: AsyncIterable<string>,
  progress: (count: number) => void = () => {},
): Promise<number> {
  const groups = grouped(lines);
  // A file that cannot be read leaves no new store.
  let next = await groups.next();
  let time = 0;
  const engine = openEngine(where, () => time);
  try {
    let begun = false;
    return await engine.transact(async (transaction) => {
      // The lines that were read are gone: it cannot begin again.
      if (begun) throw new LightconeError('LC_ABORTED', `the import into ${where} was disturbed: nothing was imported`);
      begun = true;
      let [count, position] = [0, 0];
      for (; next.done !== true; next = await groups.next()) {
        if (!('length' in next.value)) {
          await remember(transaction, next.value, position);
          continue;
        }
        const [{ stream, version }] = next.value;
        const has = await transaction.version(stream);
        if (!next.value.every((event, i) => event.version === has + i + 1)) {
          const words = `${stream} has version ${has} in ${where}, and event ${version} comes next: import into a new store`;
          throw new LightconeError('LC_CONFLICT', words, { stream, version: has });
        }
        ({ time } = next.value[0]);
        position = (await transaction.append(stream, has, next.value.map(plain))).at(-1)?.position ?? position;
        count += next.value.length;
        progress(count);
      }
      return count;
    }, true);
  } finally {
    await engine.close();
  }
}
