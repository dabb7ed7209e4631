/**
 * Brings two stores together over any channel that carries bytes: a WebSocket, an HTTP request, a file. Each side keeps the
 * changes that it made or heard, and sends those that the other one lacks, or everything if they are gone by now. A channel
 * may end at any time; the next one goes on where it ended, after days if need be.
 */
import { LightconeError, Reader, Writer } from '../core/index.ts';
import { type Change, changeBytes, changeFrom } from './bytes.ts';
import { Measures } from './measures.ts';
import { type Heard, messageBytes, messageFrom, readHeard, writeHeard } from './messages.ts';
import type { Replicated } from './replicated.ts';

export interface ReplicationOptions {
  /**
   * The name under which changes are numbered. Use a new name for each start of a process, such as `crypto.randomUUID()`, unless
   * `load` restores everything that was saved under the old one.
   */
  readonly name: string;
  /** How many changes are kept for others. A replica that lacks older ones gets the whole state. The default is 10,000. */
  readonly keep?: number;
  /** Called when a new change arrives, with its age. Null: the age is unknown. */
  readonly onChange?: (delayMs: number | null) => void;
  /** The wall clock, such as `Date.now`, for measuring the delay of changes. Without it, delays are not measured. */
  readonly now?: () => number;
  /** Receives each change before it is sent. After a restart, `load` gets them in the same order. */
  readonly onRecord?: (record: Uint8Array) => void;
}

export interface Link {
  /** Takes a message of the other side. Throws LC_CODEC or LC_DELTA if it is invalid; close the channel then. */
  receive(bytes: Uint8Array): void;
  close(): void;
}

/** The first byte of what is saved, and the second one. */
const VERSION = 1;
const SNAPSHOT = 0;
const RECORD = 1;

interface Peer {
  readonly send: (bytes: Uint8Array) => void;
  readonly waits: boolean;
  /** Its name, once it has said it. */
  name: string | null;
  /** It was told of all changes up to this number, or made them itself. */
  told: number;
}

/** A change that is kept for others, and who told of it: nobody, if it was made here. */
interface Kept {
  readonly change: Uint8Array;
  readonly from: string;
  /** When it was made; 0 if that is not known. */
  readonly atMs: number;
}

export class Replication<C extends Change> {
  readonly #store: Replicated<unknown, C>;
  readonly #options: ReplicationOptions;
  readonly #peers = new Set<Peer>();
  /** The latest changes, the last of which has the number `#last`. Number 1 is what the store had before. */
  #log: Kept[] = [];
  #last = 1;
  /** Up to which number the changes of others are known, by their names. */
  readonly #heard = new Map<string, number>();
  readonly #measures = new Measures();

  constructor(store: Replicated<unknown, C>, options: ReplicationOptions) {
    this.#store = store;
    this.#options = options;
  }

  /** Sends a local change to all connected replicas. */
  publish(change: C): void {
    this.#measures.made++;
    this.#add({ change: changeBytes(change), from: '', atMs: this.#options.now?.() ?? 0 });
  }

  /** Metrics with Prometheus names: changes made and received, conflicts, and the delay of changes. */
  get measures(): ReadonlyMap<string, number> {
    return this.#measures.series(this.#store.conflicts ?? 0);
  }

  /** One record with the data and the changes kept for other replicas. It replaces all records so far. */
  snapshot(): Uint8Array {
    const w = new Writer();
    w.u8(VERSION);
    w.u8(SNAPSHOT);
    w.text(this.#options.name);
    w.uint(this.#last);
    w.uint(this.#log.length);
    for (const kept of this.#log) writeKept(w, kept);
    writeHeard(w, this.#heard);
    w.blob(changeBytes(this.#store.state()));
    return w.take();
  }

  /** Loads a snapshot, or a record after it. Call it before `publish` and `connect`. Throws LC_CODEC and LC_DELTA. */
  load(saved: Uint8Array): void {
    const r = new Reader(saved);
    const version = r.u8();
    if (version !== VERSION)
      throw new LightconeError('LC_DELTA', `what is saved has version ${version}, and only ${VERSION} can be read: update lightcone`, {
        version,
      });
    if (r.u8() === SNAPSHOT) return this.#loadSnapshot(r);
    const number = r.uint();
    const kept = readKept(r);
    r.done();
    this.#store.merge(changeFrom<C>(kept.change, kept.change.length));
    this.#keep(kept);
    if (kept.from !== '') this.#hear(kept.from, 0, number);
  }

  #loadSnapshot(r: Reader): void {
    const name = r.text();
    const last = r.uint();
    const log = Array.from({ length: r.count(3) }, () => readKept(r));
    const heard = readHeard(r);
    const state = r.blob();
    r.done();
    this.#store.merge(changeFrom<C>(state, state.length));
    for (const [from, number] of heard) this.#heard.set(from, number);
    // Under another name, others have heard nothing of it yet.
    [this.#last, this.#log] = name === this.#options.name ? [last, log] : [1, []];
  }

  /**
   * Connects to another store. `send` is called at once. With `waits`, it is called after the other side has sent its name, so a
   * server need not list all replicas to each client. Only one side may wait.
   */
  connect(send: (bytes: Uint8Array) => void, waits = false): Link {
    const peer: Peer = { send, waits, name: null, told: 0 };
    this.#peers.add(peer);
    if (!waits) this.#greet(peer, this.#heard);
    return {
      receive: (bytes) => this.#receive(peer, bytes),
      close: () => {
        this.#peers.delete(peer);
      },
    };
  }

  #greet({ send }: Peer, heard: Heard): void {
    send(messageBytes({ kind: 'hello', name: this.#options.name, heard }));
  }

  #keep(kept: Kept): void {
    this.#log.push(kept);
    this.#last++;
    if (this.#log.length > (this.#options.keep ?? 10_000)) this.#log.shift();
  }

  #add(kept: Kept): void {
    const { change, from } = kept;
    this.#keep(kept);
    if (this.#options.onRecord !== undefined) {
      const w = new Writer(change.length + 64);
      w.u8(VERSION);
      w.u8(RECORD);
      w.uint(this.#heard.get(from) ?? 0);
      writeKept(w, kept);
      this.#options.onRecord(w.take());
    }
    for (const peer of this.#peers) if (peer.name !== null && peer.name !== from) this.#tell(peer, this.#last, kept);
  }

  /** It told of all up to `number` that we did not know, if we had heard up to `base`. After a gap, the next greeting asks again. */
  #hear(from: string, base: number, number: number): void {
    const heard = this.#heard.get(from) ?? 0;
    if (heard >= base) this.#heard.set(from, Math.max(heard, number));
  }

  #tell(peer: Peer, number: number, { change, atMs }: Omit<Kept, 'from'>, base = peer.told): void {
    peer.told = number;
    peer.send(messageBytes({ kind: 'change', base, number, atMs, change }));
  }

  #receive(peer: Peer, bytes: Uint8Array): void {
    const message = messageFrom(bytes);
    if (message.kind === 'hello') return this.#greeted(peer, message.name, message.heard);
    if (peer.name === null) throw new LightconeError('LC_DELTA', 'a store has to say its name first');
    const { base, number, atMs, change } = message;
    const isNew = this.#store.merge(changeFrom<C>(change));
    this.#hear(peer.name, base, number);
    this.#measures.received(isNew);
    if (!isNew) return;
    this.#add({ change, from: peer.name, atMs });
    const now = atMs === 0 ? undefined : this.#options.now?.();
    // The clock of its maker may be ahead.
    const delayMs = now === undefined ? null : Math.max(0, now - atMs);
    if (delayMs !== null) this.#measures.delay(delayMs);
    this.#options.onChange?.(delayMs);
  }

  /** The other side says what it has heard of us. */
  #greeted(peer: Peer, name: string, heard: Heard): void {
    if (peer.waits && peer.name === null) this.#greet(peer, new Map([[name, this.#heard.get(name) ?? 0]]));
    peer.name = name;
    const from = heard.get(this.#options.name) ?? 0;
    const first = this.#last - this.#log.length + 1;
    // A replica that has heard nothing may lack what was loaded before the first change, too.
    if (from === 0 || from + 1 < first) return this.#tell(peer, this.#last, { change: changeBytes(this.#store.state()), atMs: 0 }, 0);
    peer.told = from;
    this.#log.slice(from + 1 - first).forEach((kept, i) => {
      if (kept.from !== name) this.#tell(peer, from + 1 + i, kept);
    });
  }
}

function writeKept(w: Writer, { from, atMs, change }: Kept): void {
  w.text(from);
  w.uint(atMs);
  w.blob(change);
}

const readKept = (r: Reader): Kept => ({ from: r.text(), atMs: r.uint(), change: r.blob().slice() });
