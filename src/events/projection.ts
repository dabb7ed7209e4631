/**
 * Documents that are derived from events, for reading. Documents and progress are written in one transaction, so each event
 * counts exactly once. A new version is built from the beginning, and the old documents answer until it has caught up.
 */
import { Alarm } from './alarm.ts';
import { documentsOf } from './collections.ts';
import type { Engine, Transaction } from './engine.ts';
import type { Event, Filter, Recorded } from './event.ts';
import type { KnownTypes } from './event-types.ts';

const PAGE = 500;
const PROGRESS = 'projections';

export interface ProjectionDefinition<Document, E extends Event = Event> {
  readonly name: string;
  /** Raise it after a change of the rules. The documents are then built anew. */
  readonly version?: number;
  /** The events that it needs; without it, all. */
  readonly reads?: Filter;
  /** The documents that an event changes. */
  readonly ids: (event: Recorded<E>) => readonly string[];
  /** A document after one more event. `undefined`: there is none. */
  readonly evolve: (document: Document | undefined, event: Recorded<E>, id: string) => Document | undefined;
  /** Updates it in the transaction that appends the events, so that it is never behind. Appending takes longer. */
  readonly inline?: boolean;
}

export interface Answer<Document> {
  readonly document: Document | undefined;
  /** The document contains all events up to here. */
  readonly position: number;
  /** How many positions the newest event is ahead. */
  readonly behind: number;
}

interface Progress {
  readonly position: number;
  readonly caughtUp: boolean;
}

export class Projection<Document, E extends Event = Event> {
  readonly #engine: Engine;
  readonly #types: KnownTypes<E>;
  readonly #definition: ProjectionDefinition<Document, E>;
  readonly #version: number;

  constructor(engine: Engine, types: KnownTypes<E>, definition: ProjectionDefinition<Document, E>) {
    this.#engine = engine;
    this.#types = types;
    this.#definition = definition;
    this.#version = definition.version ?? 1;
  }

  /** One document, and how old it may be. */
  async get(id: string): Promise<Answer<Document>> {
    const version = await this.#serving();
    const { position } = await this.#progress(this.#engine, version);
    const document = (await this.#engine.document(this.#collection(version), id)) as Document | undefined;
    return { document, position, behind: Math.max(0, (await this.#engine.head()) - position) };
  }

  /** All documents in the order of their ids. */
  async *all(): AsyncGenerator<readonly [id: string, document: Document], void, undefined> {
    const collection = this.#collection(await this.#serving());
    yield* documentsOf(this.#engine, collection) as AsyncGenerator<readonly [string, Document], void, undefined>;
  }

  /** Applies all events that are stored so far. */
  async catchUp(signal?: AbortSignal): Promise<void> {
    const { position, caughtUp } = await this.#progress(this.#engine, this.#version);
    if (caughtUp && position === (await this.#engine.head())) return;
    while (signal?.aborted !== true && !(await this.#engine.transact((transaction) => this.advance(transaction))));
  }

  /** Follows the events until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const alarm = new Alarm(this.#engine, signal);
    try {
      do await this.catchUp(signal);
      while (await alarm.next());
    } finally {
      alarm.close();
    }
  }

  /** Applies one page of events. Returns true if no more events follow. */
  async advance(transaction: Transaction): Promise<boolean> {
    const { reads = {}, ids, evolve } = this.#definition;
    const progress = await this.#progress(transaction, this.#version);
    const page = this.#types.lifted(await transaction.read(reads, { after: progress.position }, PAGE));
    const caughtUp = page.length < PAGE;
    if (page.length === 0 && progress.caughtUp && progress.position === (await transaction.head())) return true;
    const collection = this.#collection(this.#version);
    const documents = new Map<string, Document | undefined>();
    for (const event of page)
      for (const id of ids(event)) {
        const document = documents.has(id) ? documents.get(id) : ((await transaction.document(collection, id)) as Document | undefined);
        documents.set(id, evolve(document, event, id));
      }
    for (const [id, document] of documents) await transaction.put(collection, id, document);
    const position = caughtUp ? await transaction.head() : (page.at(-1)?.position ?? progress.position);
    await transaction.put(PROGRESS, collection, { position, caughtUp: caughtUp || progress.caughtUp });
    if (caughtUp && !progress.caughtUp) await this.#replaceOlder(transaction);
    return caughtUp;
  }

  /** Older documents are removed, unless an older program still keeps them up to date: it builds them again. */
  async #replaceOlder(transaction: Transaction): Promise<void> {
    for (let version = this.#version - 1; version > 0; version--) {
      await transaction.clear(this.#collection(version));
      await transaction.put(PROGRESS, this.#collection(version), undefined);
    }
  }

  /** The newest version that has caught up once; without one, this version. */
  async #serving(): Promise<number> {
    for (let version = this.#version; version > 0; version--) if ((await this.#progress(this.#engine, version)).caughtUp) return version;
    return this.#version;
  }

  async #progress(reader: Pick<Engine, 'document'>, version: number): Promise<Progress> {
    const progress = (await reader.document(PROGRESS, this.#collection(version))) as Progress | undefined;
    return progress ?? { position: 0, caughtUp: false };
  }

  #collection(version: number): string {
    return `${this.#definition.name}@${version}`;
  }
}
