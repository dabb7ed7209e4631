/**
 * The messages that a Byzantine PBFT replica may send in a small world (pbft-views.ts), as far as the rules can
 * distinguish them. In its own name it sends any vote and any view change. As a primary it sends any proposal, and a new
 * view with any choice and any existing view changes. It also sends messages that must never count: in other replicas'
 * names, repeated votes, and batches under wrong digests.
 */
import type { NodeId, Value } from '../../../../base/core/index.ts';
import { nameOf, subsets } from '../../../../simulator/index.ts';
import {
  type Batch,
  batchDigest,
  type Certified,
  type Digest,
  type MessageType,
  messageContent,
  messageTypes,
  type NewView,
  NULL_BATCH,
  NULL_DIGEST,
  newViewContent,
  type PbftMessage,
  type ViewChange,
  viewChangeContent,
} from '../../index.ts';
import type { PbftWords } from './pbft-words.ts';

/** The only sequence number of these worlds. */
export const SEQ = 1;
const GENESIS = { seq: 0, digest: NULL_DIGEST, signatures: [] } as const;

/** A message and its sender. */
export interface Heard {
  readonly from: NodeId;
  readonly words: string;
  readonly message: PbftMessage;
  /** Both in words. */
  readonly told: string;
}

export const heard = (from: NodeId, words: string, message: PbftMessage): Heard => ({ from, words, message, told: `n${from}: ${words}` });

/** Added to a client, nobody. */
const STRANGER = 1000;

const empty: PbftMessage = { type: messageTypes.request, view: 0, seq: 0, digest: '', batch: null, proof: null, body: null };

export class PbftLiar {
  readonly id: NodeId;
  /** The view changes of the Byzantine replica, by view, in its own name and with its own signature. */
  readonly changes: readonly (readonly ViewChange[])[];
  readonly #words: PbftWords;
  readonly #digests: readonly Digest[];

  constructor(id: NodeId, views: number, words: PbftWords) {
    this.id = id;
    this.#words = words;
    this.#digests = [...words.batches.keys()];
    this.changes = Array.from({ length: views }, (_, view) => (view === 0 ? [] : this.#changesFor(view)));
  }

  /**
   * View changes for `view`. The Byzantine replica claims to have prepared nothing, or any request in any earlier view,
   * and it supports any requests. Its support names the last view, which includes everything that a vote of an earlier
   * view would support.
   */
  #changesFor(view: number): ViewChange[] {
    const earlier = Array.from({ length: view }, (_, of) => of);
    const digests = [...this.#digests, NULL_DIGEST];
    const prepared = digests.flatMap((digest) => earlier.map((of): Certified[] => [{ seq: SEQ, digest, view: of }]));
    const vouched = subsets(digests.map((digest): Certified => ({ seq: SEQ, digest, view: view - 1 })));
    return [[], ...prepared].flatMap((p) => vouched.map((q) => this.#change(this.id, view, p, q)));
  }

  #change(node: NodeId, view: number, prepared: readonly Certified[], prePrepared: readonly Certified[]): ViewChange {
    const change: ViewChange = { node, view, stable: GENESIS, prepared, prePrepared, signature: null };
    return { ...change, signature: nameOf(this.id, viewChangeContent(change), 'signature') };
  }

  #heard(words: string, message: Partial<PbftMessage>, from: NodeId = this.id): Heard {
    return heard(from, words, { ...empty, ...message });
  }

  /**
   * Returns a message about the only sequence number, with the signature of the Byzantine replica, whatever sender it
   * names.
   */
  #proved(type: MessageType, view: number, digest: Digest, batch: Batch | null, from: NodeId = this.id): Heard {
    const message: PbftMessage = { ...empty, type, view, seq: SEQ, digest, batch };
    const words = this.#words.vote(type, view, SEQ, digest, batch);
    const claimed = from === this.id ? words : `forged ${words}`;
    return this.#heard(claimed, { ...message, proof: nameOf(this.id, messageContent(message), 'signature') }, from);
  }

  #batchWords(batch: Batch): string {
    return this.#words.digest(batchDigest(batch));
  }

  /** A request that its client did not sign. */
  #invented(): Batch {
    const [[request]] = [...this.#words.batches.values()] as [[Batch[number]]];
    const op: Value = 'invented';
    return [{ client: request.client + STRANGER, timestamp: request.timestamp, op, bundle: false, proof: request.proof }];
  }

  /** Any request, or null, with its own digest or that of another request. */
  proposals(view: number): Heard[] {
    const batches = [...this.#words.batches.values(), this.#invented(), NULL_BATCH];
    const right = batches.map((batch) => this.#proved(messageTypes.prePrepare, view, batchDigest(batch), batch));
    const [first, second] = batches as [Batch, Batch];
    return [this.#proved(messageTypes.prePrepare, view, batchDigest(first), second), ...right];
  }

  /** A batch that a replica asked for. It may be a different one. */
  answers(view: number): Heard[] {
    const all = [...this.#words.batches.entries()];
    return all.flatMap(([digest]) =>
      all.map(([other, batch]) =>
        this.#heard(`${this.#words.digest(other)} in answer to ${this.#words.digest(digest)}`, {
          type: messageTypes.batch,
          view,
          seq: SEQ,
          digest,
          batch,
        }),
      ),
    );
  }

  /** Relayed requests of clients. One of them is invented. */
  requests(view: number): Heard[] {
    const batches = [...this.#words.batches.values(), this.#invented()];
    return batches.map((batch) => this.#heard(`request ${this.#batchWords(batch)}`, { type: messageTypes.request, view, batch }));
  }

  /** The same vote twice. The second one must not count. */
  votes(type: MessageType, view: number, digest: Digest): Heard[] {
    const vote = this.#proved(type, view, digest, null);
    return [vote, vote];
  }

  /** In the names of `others`. */
  forgedVotes(type: MessageType, view: number, digest: Digest, others: readonly NodeId[]): Heard[] {
    return others.map((other) => this.#proved(type, view, digest, null, other));
  }

  /** That `digest` is committed. */
  claim(digest: Digest): Heard {
    return this.#proved(messageTypes.committed, 0, digest, this.#words.batches.get(digest) ?? []);
  }

  /** Its view changes for `view`, each as a message. */
  changeMessages(view: number): Heard[] {
    return (this.changes[view] ?? []).map((change, i) => this.#changeMessage(change, `its view-change ${view} (${i})`));
  }

  /** View changes in the names of `others`, which claim that they have prepared nothing. */
  forgedChanges(view: number, others: readonly NodeId[]): Heard[] {
    return this.#forged(view, others).map((change) => this.#changeMessage(change, `forged view-change ${view}`));
  }

  #forged(view: number, others: readonly NodeId[]): ViewChange[] {
    return others.map((other) => this.#change(other, view, [], []));
  }

  #changeMessage(change: ViewChange, words: string): Heard {
    return this.#heard(words, { type: messageTypes.viewChange, view: change.view, body: { type: 'viewChange', change } }, change.node);
  }

  /**
   * New views with this choice (null: none), each with different view changes: any of the `honest` ones, and its own
   * once or twice.
   */
  newViews(view: number, choice: Digest | null, honest: readonly ViewChange[], others: readonly NodeId[]): Heard[] {
    const own = this.changes[view] ?? [];
    const sets = subsets(honest).flatMap((some) => [
      some,
      ...own.flatMap((lie) => [[...some, lie], ...(some.length === 1 ? [[...some, lie, lie]] : [])]),
    ]);
    const forged = [...this.#forged(view, others), own[0] as ViewChange];
    return [...sets, forged].map((set) =>
      this.#newView(
        view,
        choice,
        [...set].sort((a, b) => a.node - b.node),
      ),
    );
  }

  #newView(view: number, choice: Digest | null, viewChanges: readonly ViewChange[]): Heard {
    const chosen = choice === null ? [] : [{ seq: SEQ, digest: choice }];
    const unsigned: NewView = { view, viewChanges, start: { seq: 0, digest: NULL_DIGEST }, chosen, signature: null };
    const newView = { ...unsigned, signature: nameOf(this.id, newViewContent(unsigned), 'signature') };
    return this.#heard(this.#words.newView(newView), { type: messageTypes.newView, view, body: { type: 'newView', newView } });
  }
}
