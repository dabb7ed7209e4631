/**
 * Imports JSON Lines into a store: every event with its version and time, and with its position unless the store has used
 * that already. Applications keep positions, in ids of commands and in cursors, so a new store must have the same ones.
 */
import { LightconeError } from '../../base/core/index.ts';
import type { Restoring } from './capabilities.ts';
import { aheadKey, COMMANDS, HANDLED_AHEAD, partsOf, SHARED, SUBSCRIPTIONS } from './collections.ts';
import type { Transaction } from './engine.ts';
import type { Place, Recorded } from './event.ts';
import { type CheckpointLine, type CommandLine, type EventLine, parseLines } from './import-lines.ts';
import { createEngine, describeStore } from './open.ts';
import { Pacer } from './pacer.ts';
import { pagesOf } from './pages.ts';

const BATCH = 1000;

interface ImportedCheckpoint extends CheckpointLine {
  /** The position of the event before the line, and the highest one before it. */
  readonly last: number;
  readonly highest: number;
  /** Positions below `highest` that come after the line. PostgreSQL reads an event late if its transaction ended late. */
  readonly late: Set<number>;
}

class Importer {
  count = 0;
  readonly #transaction: Transaction & Restoring;
  readonly #store: string;
  readonly #progress: (count: number) => void;
  /** The highest position of the store before the import. */
  readonly #base: number;
  readonly #streams = new Map<string, Omit<Place, 'stream'>>();
  readonly #checkpoints: ImportedCheckpoint[] = [];
  readonly #batch = new Map<number, Recorded>();
  #last = 0;
  #highest: number;
  #keepsPositions = true;
  /** The first line whose event could not keep a position, and whether any event that had one got another. */
  #firstRenumbered = 0;
  #hasLostPositions = false;

  constructor(transaction: Transaction & Restoring, store: string, base: number, progress: (count: number) => void) {
    this.#transaction = transaction;
    this.#store = store;
    this.#base = base;
    this.#highest = base;
    this.#progress = progress;
  }

  async addEvent({ number, event, position: wanted, stream, version, time }: EventLine): Promise<void> {
    const before = await this.#endOf(stream);
    if (version !== before.version + 1) {
      const words = `${stream} has version ${before.version} in ${this.#store}, and event ${version} comes next: import into a new store`;
      throw new LightconeError('LC_CONFLICT', words, { stream, version: before.version });
    }
    if (time < before.time) {
      const words = `its time is before ${new Date(before.time).toISOString()}, that of the previous event of ${stream}: correct one of them`;
      throw new LightconeError('LC_EVENT', `line ${number} is no event: ${words}`, { line: number });
    }
    this.#keepsPositions &&= wanted !== undefined && wanted > before.position && (await this.#isFree(wanted));
    const position = this.#keepsPositions ? (wanted as number) : this.#highest + 1;
    if (!this.#keepsPositions) this.#firstRenumbered ||= number;
    this.#hasLostPositions ||= wanted !== undefined && wanted !== position;
    if (position < this.#highest) for (const { highest, late } of this.#checkpoints) if (position < highest) late.add(position);
    this.#highest = Math.max(this.#highest, position);
    this.#last = position;
    this.#streams.set(stream, { position, version, time });
    this.#batch.set(position, Object.assign(event, { position, stream, version, time }));
    if (this.#batch.size === BATCH) await this.#flush();
  }

  addCheckpoint(line: CheckpointLine): void {
    this.#checkpoints.push({ ...line, last: this.#last, highest: this.#last === 0 ? 0 : this.#highest, late: new Set() });
  }

  async addCommand({ id, done }: CommandLine): Promise<void> {
    if (this.#hasLostPositions && this.#base === 0) {
      const why = 'so later events would get new positions, and ids of commands may contain the old ones';
      const message = `line ${this.#firstRenumbered} has no free position, ${why}: give it one, or move it behind the other events`;
      throw new LightconeError('LC_EVENT', message, { line: this.#firstRenumbered });
    }
    // Events that came after the export had begun may be missing, and with them what the command did.
    if ((await this.#endOf(done.stream)).version >= done.upToVersion) await this.#putIfAbsent(COMMANDS, id, done);
  }

  async finish(): Promise<void> {
    await this.#flush();
    const keepsOrder = await this.#transaction.finishRestore();
    for (const checkpoint of this.#checkpoints) {
      const { subscription, part } = checkpoint;
      const { position, handled } = await this.#translate(checkpoint, keepsOrder);
      if (part !== undefined) await this.#putIfAbsent(SUBSCRIPTIONS, subscription, SHARED);
      const isNew = await this.#putIfAbsent(part === undefined ? SUBSCRIPTIONS : partsOf(subscription), part ?? subscription, position);
      const ahead = [...handled, ...(this.#keepsPositions ? checkpoint.handled : [])];
      if (isNew && ahead.length > 0) await this.#transaction.put(HANDLED_AHEAD, aheadKey(subscription, part), ahead);
    }
  }

  /** The checkpoint stands before the first event that was not handled, and lists the handled ones after that. */
  async #translate(
    { last, highest, late }: ImportedCheckpoint,
    keepsOrder: boolean,
  ): Promise<{ position: number; handled: readonly number[] }> {
    // The subscription of the export has handled none of the events that the store had before.
    const hadEvents = this.#base > 0;
    if (!hadEvents && (keepsOrder || late.size === 0)) return { position: keepsOrder ? last : highest, handled: [] };
    const position = hadEvents ? 0 : await this.#transaction.positionBefore([...late].reduce((a, b) => Math.min(a, b)));
    const handled: number[] = [];
    for await (const page of pagesOf(this.#transaction, {}, { after: position }))
      for (const { position: own } of page) if (own > this.#base && own <= highest && !late.has(own)) handled.push(own);
    return { position, handled };
  }

  async #isFree(position: number): Promise<boolean> {
    if (position > this.#highest) return true;
    return position > this.#base && !this.#batch.has(position) && (await this.#transaction.positionBefore(position + 1)) !== position;
  }

  async #endOf(stream: string): Promise<Omit<Place, 'stream'>> {
    const known = this.#streams.get(stream);
    if (known !== undefined) return known;
    const version = this.#base === 0 ? 0 : await this.#transaction.version(stream);
    const [last] = version === 0 ? [] : await this.#transaction.read({ stream }, { afterVersion: version - 1 }, 1);
    return last ?? { position: 0, version: 0, time: Number.NEGATIVE_INFINITY };
  }

  async #flush(): Promise<void> {
    if (this.#batch.size === 0) return;
    await this.#transaction.restore([...this.#batch.values()]);
    this.count += this.#batch.size;
    this.#batch.clear();
    this.#progress(this.count);
  }

  /** What the store knows already stays as it is. */
  async #putIfAbsent(collection: string, name: string, document: unknown): Promise<boolean> {
    const isAbsent = (await this.#transaction.document(collection, name)) === undefined;
    if (isAbsent) await this.#transaction.put(collection, name, document);
    return isAbsent;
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
  const store = describeStore(where);
  const parsed = parseLines(lines);
  // A file that cannot be read leaves no new store.
  let next = await parsed.next();
  let begun = false;
  const importAll = async (transaction: Transaction & Restoring): Promise<number> => {
    // The lines that were read are gone: it cannot begin again.
    if (begun) throw new LightconeError('LC_ABORTED', `the import into ${store} was disturbed: nothing was imported`);
    begun = true;
    const importer = new Importer(transaction, store, await transaction.lastUsedPosition(), progress);
    for (const pacer = new Pacer(); next.done !== true; next = await parsed.next()) {
      const line = next.value;
      if (line.kind === 'event') await importer.addEvent(line);
      else if (line.kind === 'command') await importer.addCommand(line);
      else importer.addCheckpoint(line);
      await pacer.yieldIfDue();
    }
    await importer.finish();
    return importer.count;
  };
  try {
    const engine = createEngine(where, Date.now);
    return await engine.transact(importAll, true).finally(() => engine.close());
  } finally {
    // The lines may come from another store, which holds a connection until they end.
    await parsed.return();
  }
}
