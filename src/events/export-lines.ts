/** A store as JSON Lines: its events in order, how far each subscription is, and which commands were carried out. */
import { COMMANDS, documentsOf, partsOf, SHARED, SUBSCRIPTIONS } from './collections.ts';
import type { Reader } from './engine.ts';
import type { Recorded } from './event.ts';

const PAGE = 500;

/** Formats an event as one line of an export, with the most useful fields first. */
export function toLine({ position, time, stream, version, type, data, tags, metadata, schema }: Recorded): string {
  return JSON.stringify({ position, time: new Date(time).toISOString(), stream, version, type, data, tags, metadata, schema });
}

/** The lines that stand behind an event, by its position: the subscriptions that have handled it last. */
async function checkpoints(reader: Reader): Promise<ReadonlyMap<number, readonly string[]>> {
  const lines = new Map<number, string[]>();
  const add = (position: unknown, line: object): void => {
    lines.set(position as number, [...(lines.get(position as number) ?? []), JSON.stringify(line)]);
  };
  for await (const [subscription, position] of documentsOf(reader, SUBSCRIPTIONS))
    if (position !== SHARED) add(position, { subscription });
    else for await (const [part, handled] of documentsOf(reader, partsOf(subscription))) add(handled, { subscription, part });
  return lines;
}

export async function* exportLines(reader: Reader): AsyncGenerator<string, void, undefined> {
  const behind = await checkpoints(reader);
  for (let after = 0; ; ) {
    const page = await reader.read({}, { after }, PAGE);
    for (const event of page) {
      yield toLine(event);
      yield* behind.get(event.position) ?? [];
    }
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) break;
    after = last.position;
  }
  for await (const [command, done] of documentsOf(reader, COMMANDS)) yield JSON.stringify({ command, ...(done as object) });
}
