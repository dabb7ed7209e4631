/** Ids of commands. A repeated command gets the first answer, and an id that comes with other content is refused. */
import { createHash } from 'node:crypto';
import { LightconeError } from '../../base/core/index.ts';
import { COMMANDS, type Done } from './collections.ts';
import type { Reader } from './engine.ts';
import type { Event, Recorded } from './event.ts';
import { checkName } from './json-value.ts';

/** A command that was carried out. */
export interface Earlier extends Done {
  readonly id: string;
  readonly events: readonly Recorded[];
}

export function checkId(id: string | undefined): void {
  if (id === undefined) return;
  checkName(id, 'the id of a command');
  if (id === '') throw new LightconeError('LC_EVENT', 'the id of a command is empty: give each command an id of its own, or leave it out');
}

/** A text that is the same for equal values, whatever the order of their keys. Commands need not be JSON. */
function canonical(value: unknown, parents: readonly object[] = []): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'function') return 'function';
  if (typeof value !== 'object' || value === null) return String(value);
  if (parents.includes(value)) return 'cycle';
  const inner = (child: unknown): string => canonical(child, [...parents, value]);
  if ('toJSON' in value && typeof value.toJSON === 'function') return inner(value.toJSON());
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return `[${Array.from(value as Iterable<unknown>, inner)}]`;
  const fields = Object.entries(value).filter(([, child]) => child !== undefined);
  return `{${fields.map(([key, child]) => `${JSON.stringify(key)}:${inner(child)}`).sort()}}`;
}

/** A field `metadata` does not count: a retry may come with another trace id or time. */
export function digestOf(command: unknown): string {
  const hasMetadata = typeof command === 'object' && command !== null && 'metadata' in command;
  const content = hasMetadata ? { ...command, metadata: undefined } : command;
  return createHash('sha256').update(canonical(content)).digest('base64url').slice(0, 22);
}

export const contentOf = (events: readonly Event[]): unknown => events.map(({ type, data, tags }) => [type, data, tags ?? []]);

export async function findEarlier(reader: Pick<Reader, 'document' | 'read'>, id: string | undefined): Promise<Earlier | undefined> {
  const done = id === undefined ? undefined : ((await reader.document(COMMANDS, id)) as Done | undefined);
  if (id === undefined || done === undefined) return undefined;
  const { stream, afterVersion, upToVersion } = done;
  const events = await reader.read({ stream }, { afterVersion, upToVersion }, upToVersion - afterVersion);
  return { ...done, id, events };
}

export function refuseReuse(earlier: Pick<Earlier, 'id' | 'stream'>, stream: string, isSameContent: boolean): void {
  const isSameStream = String(earlier.stream) === String(stream);
  if (isSameStream && isSameContent) return;
  const use = isSameStream ? `other content in ${stream}` : `a command in ${earlier.stream}, not in ${stream}`;
  const message = `the id ${JSON.stringify(earlier.id)} was used for ${use}: give each command an id of its own`;
  throw new LightconeError('LC_ID_REUSED', message, { id: earlier.id, stream: earlier.stream });
}
