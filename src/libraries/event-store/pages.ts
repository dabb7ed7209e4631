/** Reads events page by page: what is stored now, or that and what comes later. */
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import { Alarm } from './alarm.ts';
import { capabilitiesOf } from './capabilities.ts';
import type { Engine, Reader } from './engine.ts';
import type { Filter, Recorded, Span } from './event.ts';
import { type HistoryGuard, replacedHistory } from './history.ts';
import { Pacer } from './pacer.ts';

export const PAGE = 500;

const SPAN_FIELDS: OptionFields<Span> = { after: 'refuse', upTo: 'refuse', afterVersion: 'refuse', upToVersion: 'refuse', until: 'refuse' };

/** A limit that compares as false with everything would select no events, as if there were none. */
export function checkSpan(span: Span): void {
  checkFields('the span', span, SPAN_FIELDS, { unknown: 'refuse' });
  for (const field of ['after', 'upTo', 'afterVersion', 'upToVersion'] as const) {
    const limit = span[field];
    if (limit !== undefined && (limit === null || Number.isNaN(Number(limit))))
      throw new LightconeError('LC_USAGE', `${field} is ${String(limit)}: use a whole number, or leave it out`, { path: field });
  }
  const { until } = span;
  if (until !== undefined && !Number.isFinite(until?.getTime?.()))
    throw new LightconeError('LC_USAGE', `until is ${String(until)}: use a valid Date`, { path: 'until' });
}

/** Pages that have at least one event. A loop over a page costs far less than an asynchronous one over its events. */
export async function* pagesOf(
  reader: Pick<Reader, 'read'>,
  filter: Filter,
  span: Span,
  size = PAGE,
): AsyncGenerator<readonly Recorded[], void, undefined> {
  const pacer = new Pacer();
  for (let after = span.after ?? 0; ; ) {
    const page = await reader.read(filter, { ...span, after }, size);
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    if (page.length < size) return;
    after = last.position;
    await pacer.yieldIfDue();
  }
}

/** A cursor beyond the end comes from a longer history. Waiting there would skip the events that get those positions anew. */
export async function refuseUnknownCursor(engine: Engine, position: number, what: string): Promise<void> {
  const highest = position > 0 ? await capabilitiesOf(engine).highestPosition?.() : undefined;
  if (highest === undefined || position <= highest) return;
  const advice = 'the store was replaced or restored from an older backup, so start again from a position that it has';
  throw new LightconeError('LC_STORE', `${what} is at position ${position}, but the store ends at ${highest}: ${advice}`, {
    position,
    highest,
  });
}

/**
 * Yields the events after a position, then waits for more until the signal is aborted. It scans each event only once. The mark of
 * `guard` covers the event that was yielded last.
 */
export async function* followEvents(
  engine: Engine,
  filter: Filter,
  after: number,
  signal: AbortSignal,
  guard: HistoryGuard,
): AsyncGenerator<Recorded, void, undefined> {
  const alarm = new Alarm(engine, signal);
  const pacer = new Pacer();
  try {
    let scanned = after;
    if (!(await guard.moveTo(after))) throw replacedHistory(after);
    do {
      const head = await engine.head();
      if (!(await guard.moveTo(head))) throw replacedHistory(scanned);
      if (head === scanned) continue;
      for await (const page of pagesOf(engine, filter, { after: scanned, upTo: head })) {
        // Each page may come from another server.
        if (!(await guard.isIntact())) throw replacedHistory(scanned);
        for (const event of page) {
          await pacer.yieldIfDue();
          if (signal.aborted) return;
          yield event;
        }
      }
      if (await comesAfter(engine, head, scanned)) scanned = head;
    } while (await alarm.next());
  } finally {
    alarm.close();
  }
}

/** Compares two positions in the order of reading, which in PostgreSQL is not that of their numbers. */
export const comesAfter = async (reader: Pick<Reader, 'read'>, position: number, other: number): Promise<boolean> =>
  position !== other && (await reader.read({}, { after: other, upTo: position }, 1)).length > 0;
