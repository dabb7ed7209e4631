/**
 * A subscription that several workers handle at once. Its events are cut into parts by stream, each with a claim and a
 * checkpoint of its own. A worker claims a part that has events, handles some, gives it back and goes on to the next: so who
 * is faster does more, and what a dead worker left is taken over.
 */
import { crc32 } from 'node:zlib';
import { LightconeError } from '../core/index.ts';
import { Alarm } from './alarm.ts';
import { Checkpoint } from './checkpoint.ts';
import { partsOf, SHARED, SUBSCRIPTIONS } from './collections.ts';
import type { Engine } from './engine.ts';
import type { Event, Filter, Recorded } from './event.ts';
import type { KnownTypes } from './event-types.ts';

/** It stays the same for ever: checkpoints belong to a part. */
const PARTS = 16;
const PAGE = 500;
/** How often it asks for a part that another worker has. */
const CLAIM_MS = 500;
/** Where a part was looked for and nothing of it was found. */
interface Looked {
  readonly from: number;
  readonly upTo: number;
}

interface Round {
  readonly checkpoints: ReadonlyMap<string, number>;
  readonly page: (after: number) => Promise<readonly Recorded[]>;
}

interface Asked<E extends Event> {
  readonly name: string;
  readonly filter: Filter;
  readonly handler: (event: Recorded<E>) => Promise<void> | void;
  readonly signal: AbortSignal | undefined;
}

const partOf = (stream: string): number => crc32(stream) % PARTS;

/** Throws if the checkpoint of a subscription says that it is shared. */
export function refuseShared(name: string, checkpoint: unknown): void {
  if (checkpoint !== SHARED) return;
  throw new LightconeError('LC_CONFLICT', `the subscription ${name} is shared: subscribe with \`shared: true\`, or choose another name`, {
    name,
  });
}

export class SharedSubscription<E extends Event> {
  readonly #engine: Engine;
  readonly #types: KnownTypes<E>;
  readonly #asked: Asked<E>;
  readonly #looked = new Map<number, Looked>();

  constructor(engine: Engine, types: KnownTypes<E>, asked: Asked<E>) {
    this.#engine = engine;
    this.#types = types;
    this.#asked = asked;
  }

  /** Handles events until the signal is aborted. */
  async run(): Promise<void> {
    const { signal } = this.#asked;
    const alarm = new Alarm(this.#engine, signal);
    try {
      await this.#begin();
      const first = Math.floor(Math.random() * PARTS);
      let idle = false;
      let taken = false;
      do {
        [idle, taken] = [true, false];
        const round = await this.#round();
        for (let i = 0; i < PARTS && signal?.aborted !== true; i++) {
          const found = await this.#work((first + i) % PARTS, round);
          if (found === 'taken') taken = true;
          if (found === 'some') idle = false;
        }
      } while (idle ? await alarm.next(taken ? CLAIM_MS : undefined) : signal?.aborted !== true);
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
      for (let part = 0; before !== undefined && part < PARTS; part++) await transaction.put(partsOf(name), String(part), before);
    });
  }

  /** Where all parts stand, and pages of events. Most parts go on from the same place, so they share the page behind it. */
  async #round(): Promise<Round> {
    const checkpoints = new Map(await this.#engine.documents(partsOf(this.#asked.name), '', PARTS)) as Round['checkpoints'];
    const pages = new Map<number, readonly Recorded[]>();
    const page = async (after: number): Promise<readonly Recorded[]> => {
      const known = pages.get(after) ?? (await this.#engine.read(this.#asked.filter, { after }, PAGE));
      pages.set(after, known);
      return known;
    };
    return { checkpoints, page };
  }

  /** Handles a page of one part. `none`: there is nothing to do; `taken`: another worker does it. */
  async #work(part: number, { checkpoints, page: pageBehind }: Round): Promise<'some' | 'none' | 'taken'> {
    const { name } = this.#asked;
    const checkpoint = new Checkpoint(this.#engine, partsOf(name), String(part));
    const from = checkpoints.get(String(part)) ?? 0;
    const looked = this.#looked.get(part);
    const after = looked?.from === from ? looked.upTo : from;
    const page = await pageBehind(after);
    const own = page.filter(({ stream }) => partOf(stream) === part);
    const last = page.at(-1)?.position ?? after;
    if (own.length === 0 && page.length < PAGE) {
      this.#looked.set(part, { from, upTo: last });
      return 'none';
    }
    const claimed = `${name}/${part}`;
    if (!(await this.#engine.claim(claimed))) return 'taken';
    try {
      // Somebody may have handled them before it was claimed.
      if ((await checkpoint.position()) !== from) return 'some';
      const position = await this.#handle(this.#types.lifted(own), checkpoint, from);
      // What belongs to other parts is not read again after a restart.
      if (page.length === PAGE && position === (own.at(-1)?.position ?? from)) await checkpoint.move(position, last);
    } finally {
      await this.#engine.release(claimed);
    }
    return 'some';
  }

  /** Returns the position of the last event that it handled. */
  async #handle(events: readonly Recorded<E>[], checkpoint: Checkpoint, from: number): Promise<number> {
    let position = from;
    for (const event of events) {
      if (this.#asked.signal?.aborted === true) break;
      await this.#asked.handler(event);
      // After a lost connection another worker may have gone on.
      if (!(await checkpoint.move(position, event.position))) break;
      position = event.position;
    }
    return position;
  }
}
