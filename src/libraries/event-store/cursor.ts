/** Where a follower stands, as a text that it keeps outside the store. Unlike a position, it shows whether the history is still the same. */
import { inspect } from 'node:util';
import { LightconeError } from '../../base/core/index.ts';
import { capabilitiesOf } from './capabilities.ts';
import type { Engine } from './engine.ts';
import type { Recorded } from './event.ts';
import { eventId } from './event-id.ts';
import { isIntact, type Mark, replacedHistory } from './history.ts';

const CURSOR = /^(\d{1,15})\.([\da-f]{32})\.(\d{1,15})\.([\da-f]*)$/;

/** For the events that `follow` has yielded: the history in which they were read. */
const marks = new WeakMap<Recorded, Mark>();

export function withCursor<R extends Recorded>(event: R, mark: Mark): R {
  marks.set(event, mark);
  return event;
}

/** A text with which `follow` resumes after an event that it has yielded. Throws LC_USAGE for any other event. */
export function cursorOf(event: Recorded): string {
  const mark = marks.get(event);
  if (mark === undefined)
    throw new LightconeError('LC_USAGE', 'the event has no cursor: pass it as follow yielded it, or use its position as `after`');
  return [event.position, eventId(event), mark.position, mark.fingerprint ?? ''].join('.');
}

/** Throws LC_STORE if the history has changed since the cursor was made. */
export async function openCursor(engine: Engine, cursor: string): Promise<{ readonly after: number; readonly mark: Mark }> {
  const [, position, id, marked, fingerprint] = CURSOR.exec(cursor) ?? [];
  if (id === undefined)
    throw new LightconeError('LC_USAGE', `cursor is ${inspect(cursor)}: use a result of cursorOf, or leave it out`, { path: 'cursor' });
  const [after, mark] = [Number(position), { position: Number(marked), fingerprint: fingerprint || undefined }];
  const capabilities = capabilitiesOf(engine);
  const [event] = await (capabilities.eventsAt?.([after]) ?? engine.read({}, { after: after - 1, upTo: after }, 1));
  if (event === undefined || eventId(event) !== id || !(await isIntact(capabilities, mark))) throw replacedHistory(after);
  return { after, mark };
}
