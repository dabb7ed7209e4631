/**
 * The identity of an event: a hash of what was stored, with its stream, version and time. A fail-over or a restore gives
 * positions and versions out again, but not this. It is derived, so events of every format have one and appends do no work for it.
 */
import { createHash } from 'node:crypto';
import type { Recorded } from './event.ts';

/** For upcast events: what was stored. */
const storedTexts = new WeakMap<Recorded, string>();

/** Without the position, which an import may change. */
const textOf = ({ stream, version, time, type, data, tags, metadata, schema }: Recorded): string =>
  JSON.stringify([stream, version, time, type, data, tags, metadata, schema]);

/** Returns what `convert` makes of a stored event, with the id of that event. `convert` may mutate the data. */
export function keepingId(stored: Recorded, convert: () => Recorded): Recorded {
  const text = textOf(stored);
  const converted = convert();
  storedTexts.set(converted, text);
  return converted;
}

/**
 * The id of an event, as 32 hexadecimal digits. It is the same in every process, after upcasting and after an import, and no
 * other event gets it after a fail-over or a restore. Pass the event as the store returned it.
 */
export const eventId = (event: Recorded): string =>
  createHash('sha256')
    .update(storedTexts.get(event) ?? textOf(event))
    .digest('hex')
    .slice(0, 32);
