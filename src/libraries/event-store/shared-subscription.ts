/**
 * A subscription that several workers handle at once. Its events are cut into parts by stream, each with a claim and a
 * checkpoint of its own. A worker claims a part that has events, handles some, gives it back and goes on to the next: so who
 * is faster does more, and what a dead worker left is taken over.
 */
import { crc32 } from 'node:zlib';
import { Alarm } from './alarm.ts';
import { Checkpoint } from './checkpoint.ts';
import { aheadKey, HANDLED_AHEAD, partsOf, SHARED, SUBSCRIPTIONS, TOKENS } from './collections.ts';
import type { Engine } from './engine.ts';
import type { Recorded } from './event.ts';
import { HistoryGuard } from './history.ts';
import { Ownership } from './ownership.ts';
import { Pacer } from './pacer.ts';
import { comesAfter, PAGE, refuseUnknownCursor } from './pages.ts';
import { CLAIM_MS, type Subscription } from './subscription.ts';

/** It stays the same for ever: checkpoints belong to a part. */
const PARTS = 16;

/** Where a part was looked for and nothing of it was found. */
interface Looked {
  readonly from: number;
  readonly upTo: number;
}

interface Page {
  readonly events: readonly Recorded[];
  /** The store was searched up to this position. */
  readonly scanned: number;
}

interface Round {
  readonly checkpoints: ReadonlyMap<string, number>;
  readonly page: (after: number) => Promise<Page>;
}

const partOf = (stream: string): number => crc32(stream) % PARTS;

export class SharedSubscription {
  readonly #engine: Engine;
  readonly #asked: Subscription;
  readonly #looked = new Map<number, Looked>();
  readonly #pacer = new Pacer();
  readonly #guard: HistoryGuard;
  #mayHaveLostEvents = true;

  constructor(engine: Engine, asked: Subscription) {
    this.#engine = engine;
    this.#asked = asked;
    this.#guard = new HistoryGuard(engine);
  }

  /** Handles events until the signal is aborted. */
  async run(): Promise<void> {
    const { signal } = this.#asked;
    const alarm = new Alarm(this.#engine, signal);
    try {
      await this.#begin();
      for (const [, position] of await this.#engine.documents(partsOf(this.#asked.name), '', PARTS))
        await refuseUnknownCursor(this.#engine, position as number, `the subscription ${this.#asked.name}`);
      const first = Math.floor(Math.random() * PARTS);
      let idle = false;
      let taken = false;
      do {
        [idle, taken] = [true, false];
        const round = await this.#round();
        for (let i = 0; i < PARTS && !signal.aborted; i++) {
          const found = await this.#work((first + i) % PARTS, round);
          if (found === 'taken') taken = true;
          if (found === 'some' || found === 'replaced') idle = false;
          if (found === 'replaced') break;
        }
      } while (idle ? await alarm.next(taken ? CLAIM_MS : undefined) : !signal.aborted);
    } finally {
      alarm.close();
    }
  }

  /** Makes a subscription shared. A process that still handles it alone notices at its next checkpoint. */
  #begin(): Promise<void> {
    const { name } = this.#asked;
    return this.#engine.transact(async (transaction) => {
      const before = await transaction.document(SUBSCRIPTIONS, name);
      if (before === SHARED) return;
      await transaction.put(SUBSCRIPTIONS, name, SHARED);
      const handledAhead = await transaction.document(HANDLED_AHEAD, aheadKey(name));
      const token = await transaction.document(TOKENS, name);
      for (let part = 0; before !== undefined && part < PARTS; part++) {
        await transaction.put(partsOf(name), String(part), before);
        await transaction.put(HANDLED_AHEAD, aheadKey(name, String(part)), handledAhead);
        await transaction.put(TOKENS, `${name}/${part}`, token);
      }
    });
  }

  /** Where all parts stand, and pages of events. Most parts go on from the same place, so they share the page behind it. */
  async #round(): Promise<Round> {
    const checkpoints = new Map(await this.#engine.documents(partsOf(this.#asked.name), '', PARTS)) as Round['checkpoints'];
    const head = await this.#engine.head();
    if (!(await this.#guard.moveTo(head))) {
      this.#looked.clear();
      this.#mayHaveLostEvents = true;
    }
    if (this.#mayHaveLostEvents) await this.#asked.reportLostEvents();
    this.#mayHaveLostEvents = false;
    const pages = new Map<number, Page>();
    const page = async (after: number): Promise<Page> => {
      const known = pages.get(after) ?? (await this.#readPage(after, head));
      pages.set(after, known);
      return known;
    };
    return { checkpoints, page };
  }

  async #readPage(after: number, head: number): Promise<Page> {
    await this.#pacer.yieldIfDue();
    if (!(await comesAfter(this.#engine, head, after))) return { events: [], scanned: after };
    const events = await this.#engine.read(this.#asked.filter, { after, upTo: head }, PAGE);
    return { events, scanned: events[PAGE - 1]?.position ?? head };
  }

  /** Handles a page of one part. `none`: there is nothing to do; `taken`: another worker does it; `replaced`: the round is of another history. */
  async #work(part: number, { checkpoints, page: pageBehind }: Round): Promise<'some' | 'none' | 'taken' | 'replaced'> {
    const { name } = this.#asked;
    const checkpoint = new Checkpoint(this.#engine, name, String(part));
    const from = checkpoints.get(String(part)) ?? 0;
    const looked = this.#looked.get(part);
    const after = looked?.from === from ? looked.upTo : from;
    const { events: page, scanned: last } = await pageBehind(after);
    const own = page.filter(({ stream }) => partOf(stream) === part);
    if (own.length === 0 && page.length < PAGE) {
      this.#looked.set(part, { from, upTo: last });
      return 'none';
    }
    const claimed = `${name}/${part}`;
    if (!(await this.#engine.claim(claimed))) return 'taken';
    try {
      // Somebody may have handled them before it was claimed.
      const ownership =
        (await checkpoint.position()) === from ? await Ownership.begin(this.#engine, claimed, checkpoint, this.#guard) : null;
      if (ownership === null) return 'some';
      if (!(await this.#guard.isIntact())) return 'replaced';
      const position = await this.#handle(own, ownership, await checkpoint.handledAhead(), from);
      const lastOfPage = page[PAGE - 1];
      // What belongs to other parts is not read again after a restart.
      if (lastOfPage !== undefined && own.at(-1) !== lastOfPage && position === (own.at(-1)?.position ?? from))
        await ownership.skipTo(lastOfPage, position);
    } finally {
      await this.#engine.release(claimed);
    }
    return 'some';
  }

  /** Returns the position of the last event that it handled. */
  async #handle(events: readonly Recorded[], ownership: Ownership, handled: ReadonlySet<number>, from: number): Promise<number> {
    const { handler, signal } = this.#asked;
    let position = from;
    for (const event of events) {
      await this.#pacer.yieldIfDue();
      if (signal.aborted || ownership.signal.aborted) break;
      // After a lost connection another worker may have gone on, or the server may be another one.
      if (!(await (handled.has(event.position) ? ownership.skipTo(event, position) : ownership.deliver(handler, event, position)))) {
        this.#mayHaveLostEvents = true;
        break;
      }
      position = event.position;
    }
    return position;
  }
}
