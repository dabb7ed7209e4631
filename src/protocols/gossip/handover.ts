/**
 * Hands the entries of a replica that leaves to one that stays, the heir. Rumours are not acknowledged, so this uses the messages of
 * anti-entropy: an entry is confirmed when the heir shows the same digest for its bucket, or a state that includes it.
 */
import { equalValues, type NodeId, type Value } from '../../base/core/index.ts';
import { BRANCHES, bucketOf, type Entry, type Path, put, type Tree } from './merkle.ts';
import { type Lattice, parts, type SpreadingMessage } from './spreading.ts';

/** The number of buckets that are under way at a time. */
const WINDOW = 16;
/** The number of replicas that are asked at a time whether they have the map. */
const CANDIDATES = 3;
const ASK_TICKS = 5;
const RESEND_TICKS = 20;
/** After so many ticks without an answer, another heir is sought. */
const HEIR_TICKS = 60;
/** After so many ticks without progress, the handover has failed. */
const GIVE_UP_TICKS = 200;

type Send = (to: NodeId, message: SpreadingMessage) => void;

export class Handover {
  readonly #lattice: Lattice;
  readonly #send: Send;
  readonly #tree: Tree = {};
  /** The states that are not confirmed, by bucket and key. */
  readonly #open = new Map<number, Map<string, Value>>();
  /** The tick at which a bucket was sent. */
  readonly #sent = new Map<number, number>();
  #heir: NodeId | null = null;
  #asked = 0;
  #ticks = 0;
  #heardAt = 0;
  #progressAt = 0;
  #fewest = Number.POSITIVE_INFINITY;

  constructor(entries: readonly Entry[], lattice: Lattice, send: Send) {
    this.#lattice = lattice;
    this.#send = send;
    for (const entry of entries) this.add(entry);
  }

  add(entry: Entry): void {
    put(this.#tree, entry);
    const bucket = bucketOf(entry.key);
    this.#open.set(bucket, (this.#open.get(bucket) ?? new Map<string, Value>()).set(entry.key, entry.state));
  }

  /** The keys that are not confirmed. */
  get keys(): readonly string[] {
    return [...this.#open.values()].flatMap((states) => [...states.keys()]);
  }

  /** Sends what is due. `others`: the replicas that stay. Returns false when all is confirmed, or there is no more progress. */
  tick(others: readonly NodeId[]): boolean {
    const open = [...this.#open.values()].reduce((sum, { size }) => sum + size, 0);
    if (open < this.#fewest) [this.#fewest, this.#progressAt] = [open, this.#ticks];
    if (open === 0 || this.#ticks - this.#progressAt >= GIVE_UP_TICKS) return false;
    if (this.#heir !== null && (!others.includes(this.#heir) || this.#ticks - this.#heardAt > HEIR_TICKS)) this.#heir = null;
    if (this.#heir !== null) this.#sendBuckets(this.#heir);
    else if (this.#ticks % ASK_TICKS === 0) this.#seekHeir(others);
    this.#ticks++;
    return true;
  }

  /** An empty list of digests differs from every map, so a replica answers it with the digests of all its buckets. */
  #seekHeir(others: readonly NodeId[]): void {
    this.#sent.clear();
    for (let i = 0; i < Math.min(CANDIDATES, others.length); i++)
      this.#send(others[this.#asked++ % others.length] as NodeId, { type: 'digests', path: [], digests: [] });
  }

  #sendBuckets(heir: NodeId): void {
    for (const [bucket, at] of this.#sent) if (!this.#open.has(bucket) || this.#ticks - at >= RESEND_TICKS) this.#sent.delete(bucket);
    for (const [bucket, states] of this.#open) {
      if (this.#sent.size >= WINDOW) return;
      if (this.#sent.has(bucket)) continue;
      this.#sent.set(bucket, this.#ticks);
      const path = [Math.floor(bucket / BRANCHES), bucket % BRANCHES];
      const all = [...parts([...states].map(([key, state]) => ({ key, state })))];
      for (const entries of all) this.#send(heir, { type: 'entries', path, entries, answer: entries === all.at(-1) });
    }
  }

  receive(from: NodeId, message: SpreadingMessage): void {
    // A replica that leaves too sends rumours and the digests of the root, but answers nothing.
    if (message.type === 'rumour' || message.path.length === 0) return;
    if (message.type === 'digests') this.#heir ??= from;
    if (from !== this.#heir) return;
    this.#heardAt = this.#ticks;
    if (message.type === 'digests') this.#confirmBuckets(message.path, message.digests);
    else for (const entry of message.entries) this.#confirm(entry);
  }

  #confirmBuckets([branch = 0]: Path, digests: readonly number[]): void {
    for (const [leaf, digest] of digests.entries()) {
      const bucket = branch * BRANCHES + leaf;
      if (this.#tree[bucket]?.digest === digest) this.#open.delete(bucket);
    }
  }

  #confirm({ key, state }: Entry): void {
    const bucket = bucketOf(key);
    const states = this.#open.get(bucket);
    const own = states?.get(key);
    if (own === undefined || !this.#lattice.isState(state)) return;
    if (equalValues(own, state) || equalValues(this.#lattice.join(state, own), state)) states?.delete(key);
    if (states?.size === 0) this.#open.delete(bucket);
  }
}
