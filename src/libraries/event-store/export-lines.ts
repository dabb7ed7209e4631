/** A store as JSON Lines: its events in order, how far each subscription is, and which commands were carried out. */
import { capabilitiesOf, type View } from './capabilities.ts';
import { aheadKey, COMMANDS, type Done, documentsOf, HANDLED_AHEAD, partsOf, SHARED, SUBSCRIPTIONS } from './collections.ts';
import type { Engine, Reader } from './engine.ts';
import type { Filter, Recorded } from './event.ts';
import { framed } from './export-frame.ts';
import { pagesOf } from './pages.ts';

/** Formats an event as one line of an export, with the most useful fields first. */
export function toLine({ position, time, stream, version, type, data, tags, metadata, schema }: Recorded): string {
  return JSON.stringify({ position, time: new Date(time).toISOString(), stream, version, type, data, tags, metadata, schema });
}

/** The lines that stand behind an event, by its position: the subscriptions that have handled it last. */
async function checkpoints(reader: Reader): Promise<ReadonlyMap<number, readonly string[]>> {
  const lines = new Map<number, string[]>();
  const add = async (position: unknown, subscription: string, part?: string): Promise<void> => {
    const handled = await reader.document(HANDLED_AHEAD, aheadKey(subscription, part));
    lines.set(position as number, [...(lines.get(position as number) ?? []), JSON.stringify({ subscription, part, handled })]);
  };
  for await (const [subscription, position] of documentsOf(reader, SUBSCRIPTIONS))
    if (position !== SHARED) await add(position, subscription);
    else for await (const [part, handled] of documentsOf(reader, partsOf(subscription))) await add(handled, subscription, part);
  return lines;
}

async function* wholeStore(reader: Reader & Partial<View>): AsyncGenerator<string, void, undefined> {
  const behind = await checkpoints(reader);
  let count = 0;
  yield* behind.get(0) ?? [];
  for await (const page of pagesOf(reader, {}, {}))
    for (const event of page) {
      count++;
      yield toLine(event);
      yield* behind.get(event.position) ?? [];
    }
  for await (const [command, done] of documentsOf(reader, COMMANDS)) yield JSON.stringify({ command, ...(done as Done) });
  await reader.checkComplete?.(count);
}

async function* selected(reader: Reader, filter: Filter): AsyncGenerator<string, void, undefined> {
  for await (const page of pagesOf(reader, filter, {})) yield* page.map(toLine);
}

/** With a filter, only the matching events. */
export async function* exportLines(engine: Engine, filter?: Filter): AsyncGenerator<string, void, undefined> {
  const view = await capabilitiesOf(engine).view?.();
  try {
    yield* framed(filter === undefined ? wholeStore(view ?? engine) : selected(view ?? engine, filter));
  } finally {
    await view?.close();
  }
}
