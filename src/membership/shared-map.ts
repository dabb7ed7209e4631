/** A map that the members of a group share. Each answers from its own copy, and changes reach the others by gossip. */
import { randomInt } from 'node:crypto';
import { copyValue, decodeValue, encodeValue, type HostJournal, LightconeError, NodeHost, type NodeId, type Value } from '../core/index.ts';
import { JournalFile, SystemClock } from '../host/index.ts';
import {
  type Entry,
  Handover,
  type Lattice,
  newestWriteBy,
  Spreading,
  type SpreadingIndication,
  type SpreadingMessage,
  spreadingRecords,
} from '../protocols/gossip/index.ts';

export interface SharedMapOptions {
  /** How changes of one key are merged. The default keeps the newest write. `latticeOf` of `lightcone/crdt` creates other lattices. */
  readonly lattice?: Lattice;
  /** A file that keeps the map while all members are down. A member without a file gets the map from the others. */
  readonly file?: string;
  /** Called for each change, local or remote. */
  onChange?(key: string, value: Value): void;
}

/** What a map needs of its group. */
export interface MapLinks {
  readonly id: NodeId;
  send(to: NodeId, message: SpreadingMessage): void;
}

interface Write {
  done(): void;
  failed(error: LightconeError): void;
}

const times = { fanout: 3, rounds: 4, roundUs: 50_000, exchangeUs: 2_000_000 } as const;
const MOST_BYTES = 1_000_000;
/** After a failed write, changes of others are ignored for this long, so a full disk is not read again for each message. */
const RETRY_MS = 1000;
const RANDOM = 2 ** 47;

/** A copy for the application. A lattice may read a state as a Map or a Set. */
function copyOut(value: Value): Value {
  try {
    return structuredClone(value);
  } catch (error) {
    if (error instanceof RangeError) return decodeValue(encodeValue(value));
    throw error;
  }
}

export class SharedMap {
  readonly #links: MapLinks;
  /** Null until the member begins to leave. */
  #handover: Handover | null = null;
  readonly #host: NodeHost<SpreadingMessage, readonly Entry[], SpreadingIndication, Spreading>;
  readonly #file: JournalFile | null;
  readonly #journal: HostJournal<readonly Entry[]> | undefined;
  readonly #lattice: Lattice;
  /** Changes of this start are told from those of an earlier one, which others may know better than this member. */
  #writer = randomInt(RANDOM);
  /** The changes that are not in the file yet, by request. */
  readonly #writes = new Map<number, Write>();
  #requests = 0;
  #replicas: readonly NodeId[] = [];
  /** True while the node has changes that a failed write kept out of the file. */
  #needsReload = false;
  #retryAtMs = 0;
  /** Why nothing can be changed any more. */
  #ended: LightconeError | null = null;

  /** `Membership.map` makes one. @throws LC_FILE */
  constructor(links: MapLinks, { lattice = newestWriteBy(Date.now), file, onChange }: SharedMapOptions) {
    this.#links = links;
    this.#lattice = lattice;
    this.#file = file === undefined ? null : new JournalFile(file, (error) => this.#writeFailed(error), { allowLiveCopies: true });
    const journal = this.#file?.journal('map', spreadingRecords);
    this.#journal = journal;
    this.#host = new NodeHost<SpreadingMessage, readonly Entry[], SpreadingIndication, Spreading>(links.id, {
      create: () => new Spreading(links.id, [], { lattice, ...times }),
      clock: new SystemClock(),
      seed: randomInt(RANDOM),
      ...(journal === undefined ? {} : { journal }),
      send: (to, message) => links.send(to, message),
      reply: (_to, { id, outcome, value }) => {
        if (outcome === 'ok') this.#writes.get(id)?.done();
        else this.#writes.get(id)?.failed(new LightconeError('LC_VALUE', String(value), {}));
        this.#writes.delete(id);
      },
      indicate: ({ key, state, own }) => {
        if (own) this.#handover?.add({ key, state: this.#host.node?.stateOf(key) ?? state });
        if (!own && onChange !== undefined) queueMicrotask(() => onChange(key, copyOut(lattice.read(state))));
      },
    });
    try {
      this.#host.start();
    } catch (error) {
      this.#file?.close();
      throw error;
    }
  }

  #writeFailed(error: LightconeError): void {
    this.#rejectWrites(error);
    this.#needsReload = true;
    this.#retryAtMs = performance.now() + RETRY_MS;
    this.#tryReload();
  }

  /** Goes back to what the file has. Changes of others that it lacks come again by comparison. @throws LC_FILE */
  #reload(): void {
    // Read first: if that fails, the old node still answers reads.
    this.#journal?.records();
    this.#host.start();
    this.#needsReload = false;
    this.#writer = randomInt(RANDOM);
    this.meet(this.#replicas);
  }

  /** If it fails, the next `set` reports why. */
  #tryReload(): void {
    try {
      this.#reload();
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      this.#retryAtMs = performance.now() + RETRY_MS;
    }
  }

  /** Returns a copy of the value, or null if this member does not have the key. */
  get(key: string): Value {
    const state = this.#host.node?.stateOf(key) ?? null;
    return state === null ? null : copyOut(this.#lattice.read(state));
  }

  /** The keys that are known here. */
  get keys(): readonly string[] {
    return (this.#host.node?.entries ?? []).map(({ key }) => key).sort();
  }

  /**
   * Changes a key. The default lattice sets it to this value. Resolves when the change is in this member's file, if it has one.
   * Other members receive it later.
   * @throws LC_VALUE, LC_USAGE; LC_FILE if the file cannot be written: the change is taken back, and the next one is tried anew
   */
  async set(key: string, value: Value): Promise<void> {
    if (this.#ended !== null) throw this.#ended;
    if (this.#handover !== null)
      throw new LightconeError('LC_USAGE', 'this member is leaving its group: change its maps before `leave()`', {});
    if (typeof key !== 'string') throw new LightconeError('LC_USAGE', `a key is a text, not ${String(key)}`, {});
    const shown = JSON.stringify(key.slice(0, 100));
    const op = { f: 'write', key: copyValue(key, 'key'), value: copyValue(value, 'value') };
    if (this.#needsReload) this.#reload();
    const state = this.#lattice.change(op, this.#host.node?.stateOf(key) ?? null, this.#writer);
    const encoded = encodeValue(state);
    const bytes = encodeValue([key]).length + encoded.length;
    if (bytes > MOST_BYTES) {
      const message = `${shown} would have ${bytes} bytes: an entry has at most ${MOST_BYTES}`;
      throw new LightconeError('LC_USAGE', message, { key, bytes });
    }
    const id = ++this.#requests;
    await new Promise<void>((done, failed) => {
      this.#writes.set(id, { done, failed });
      this.#host.request(0, { id, session: 0, op: { key, encoded }, mode: 'write' });
    });
  }

  /** True while this member still spreads changes. */
  get isTelling(): boolean {
    return this.#host.node?.isTelling ?? false;
  }

  /** After `leave()`: the keys whose state no remaining member has confirmed. They may be lost, unless the map has a file. */
  get unconfirmedKeys(): readonly string[] {
    return this.#handover?.keys.toSorted() ?? [];
  }

  /** Called by the group every 10 ms while this member leaves. Returns true while the handover goes on. */
  handOver(others: readonly NodeId[]): boolean {
    this.#handover ??= new Handover(this.#host.node?.entries ?? [], this.#lattice, (to, message) => this.#links.send(to, message));
    return this.#handover.tick(others);
  }

  /** Called by the group. */
  receive(from: NodeId, message: SpreadingMessage): void {
    // A member that leaves answers no comparison, so that nobody hands a map over to it.
    if (this.#handover !== null && message.type !== 'rumour') return this.#handover.receive(from, message);
    if (this.#ended !== null || performance.now() < this.#retryAtMs) return;
    if (this.#needsReload) this.#tryReload();
    if (!this.#needsReload) this.#host.message(from, message);
  }

  /** Called by the group. */
  meet(replicas: readonly NodeId[]): void {
    this.#replicas = replicas;
    this.#host.request(0, { id: 0, session: 0, op: { replicas }, mode: 'admin' });
  }

  /** Called by the group when this member ends. */
  close(): void {
    this.#ended ??= new LightconeError('LC_USAGE', 'this member has left its group: its maps cannot be changed', {});
    this.#rejectWrites(this.#ended);
    this.#host.crash();
    this.#file?.close();
  }

  #rejectWrites(error: LightconeError): void {
    for (const { failed } of this.#writes.values()) failed(error);
    this.#writes.clear();
  }
}
