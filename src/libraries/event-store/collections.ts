/** Where a store keeps what it remembers besides events: which commands were carried out, and how far subscriptions are. */
import type { Reader } from './engine.ts';

/** By the id of the command, a `Done`. */
export const COMMANDS = 'commands';
/** By name, the position of the last event that was handled, or `SHARED`. */
export const SUBSCRIPTIONS = 'subscriptions';
export const SHARED = 'shared';
/** Of a shared subscription: by part, the position of the last event that was handled. */
export const partsOf = (subscription: string): string => `subscription ${subscription}`;
/** By `aheadKey`, the positions after a checkpoint whose events were handled already. Only an import leaves any. */
export const HANDLED_AHEAD = 'handled ahead';
export const aheadKey = (subscription: string, part?: string): string => JSON.stringify([subscription, part ?? null]);
/** By the name of a claim, the fencing token of its latest owner. */
export const TOKENS = 'fencing tokens';
/** By name and version, how far a projection is. */
export const PROGRESS = 'projections';
/** What an engine records about the store itself. */
export const STORE = 'store';

/** The events of a command. */
export interface Done {
  readonly stream: string;
  readonly afterVersion: number;
  readonly upToVersion: number;
  /** Of the command that `handle` got. */
  readonly digest?: string;
}

const PAGE = 500;

/** All documents of a collection in the order of their names. */
export async function* documentsOf(
  reader: Pick<Reader, 'document' | 'documents'>,
  collection: string,
): AsyncGenerator<readonly [name: string, document: unknown], void, undefined> {
  // No name comes before the empty one, so no page has it.
  const unnamed = await reader.document(collection, '');
  if (unnamed !== undefined) yield ['', unnamed];
  for (let after = ''; ; ) {
    const page = await reader.documents(collection, after, PAGE);
    yield* page;
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) return;
    after = last[0];
  }
}
