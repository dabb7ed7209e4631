/**
 * Checks the promises of reliable broadcast (Bracha 1987) at every step: agreement, integrity and validity. Totality is
 * checked once a node has long heard enough others without delivering. A node is faulty in a broadcast if it is
 * Byzantine or restarted during it. If more than f nodes are faulty, nothing is promised.
 */
import { fail, getOrCreate, type NodeId, type Request } from '../../../base/core/index.ts';
import { Invariants, type Reach, type WatchedWorld } from '../../../simulator/index.ts';
import type { BrachaMessage, Deal, Delivered } from '../index.ts';

const PATIENCE_US = 4_000_000;

interface Watched {
  readonly number: string;
  readonly sender: NodeId;
  /** The value that the sender was asked to send. Null: it was not asked, or it is Byzantine. */
  value: number | null;
  readonly delivered: Map<NodeId, number>;
  readonly restarted: Set<NodeId>;
  /** The first message of each type from each node. */
  readonly words: Map<string, number>;
  /**
   * By receiver: the nodes that told it that they have delivered, while it has not. The receiver could not have missed
   * these messages.
   */
  readonly heardReady: Map<NodeId, Set<NodeId>>;
}

export class BrachaWatch extends Invariants {
  readonly #reach: Reach;
  readonly #own: boolean;
  readonly #faults: (players: number) => number;
  readonly #broadcasts = new Map<string, Watched>();
  readonly #down = new Set<NodeId>();
  readonly #world: WatchedWorld;
  readonly #steppedAt = new Map<NodeId, number>();
  /**
   * When each node last repeated a message, and since when it has had a message that others may need. A restart resets
   * both.
   */
  readonly #againAt = new Map<NodeId, number>();
  readonly #openSince = new Map<NodeId, Map<string, number>>();
  /** By node: the messages that their receiver no longer needs. */
  readonly #needsNoMore = new Map<NodeId, Set<string>>();
  /** The number of servers. Each of them makes a step at the start. */
  #players = 0;

  constructor(reach: Reach, world: WatchedWorld, own: boolean, faults: (players: number) => number) {
    super();
    this.#reach = reach;
    this.#world = world;
    this.#own = own;
    this.#faults = faults;
  }

  override asked(id: NodeId, request: Request): void {
    const { game, value } = request.op as { readonly game: string; readonly value: number };
    this.#watched(id, game).value ??= value;
  }

  #watched(sender: NodeId, number: string): Watched {
    const key = `${sender}/${number}`;
    return getOrCreate(this.#broadcasts, key, () => {
      const fresh = { delivered: new Map(), restarted: new Set(this.#down), words: new Map(), heardReady: new Map() };
      return { number, sender, value: null, ...fresh };
    });
  }

  override restarted(id: NodeId): void {
    this.#down.add(id);
    this.#openSince.delete(id);
    this.#needsNoMore.delete(id);
    this.#againAt.delete(id);
    for (const broadcast of this.#broadcasts.values()) broadcast.restarted.add(id);
  }

  override stepped(id: NodeId): void {
    if (id > this.#players) this.#players = id;
    this.#steppedAt.set(id, this.#world.now);
    if (this.#down.size > 0) this.#down.delete(id);
  }

  #faultless = (broadcast: Watched, id: NodeId): boolean => !broadcast.restarted.has(id) && !this.lies(id);

  /** Returns whether few enough nodes are faulty for the promises to hold. */
  #promised(broadcast: Watched): boolean {
    let faulty = 0;
    for (let id = 1; id <= this.#players; id++) if (!this.#faultless(broadcast, id)) faulty += 1;
    if (faulty > 0) this.#reach(faulty > this.#faults(this.#players) ? 'too-many-faulty' : 'judged-with-faulty');
    return faulty <= this.#faults(this.#players);
  }

  override indicated(id: NodeId, told: unknown): void {
    const { sender, number, value } = told as Delivered;
    this.#reach('delivered');
    if (!this.#own) return;
    const broadcast = this.#watched(sender, number);
    if (!this.#faultless(broadcast, id)) return;
    const before = broadcast.delivered.get(id);
    if (before !== undefined) fail('integrity', `n${id} delivered ${number} of n${sender} twice: ${before}, then ${value}`);
    broadcast.delivered.set(id, value);
    if (!this.#promised(broadcast)) return;
    let ready = 0;
    for (let other = 1; other <= this.#players; other++)
      if (!this.#faultless(broadcast, other) || broadcast.words.get(`ready/${other}`) === value) ready += 1;
    if (this.#players > 1 && ready <= 2 * this.#faults(this.#players))
      fail('totality', `n${id} delivered ${number} of n${sender}, and only ${ready} may have said that they are ready`);
    for (const [other, its] of broadcast.delivered)
      if (its !== value && this.#faultless(broadcast, other))
        fail('agreement', `of ${number} by n${sender}, n${other} delivered ${its} and n${id} ${value}`);
    if (this.#faultless(broadcast, sender) && value !== broadcast.value)
      fail('validity', `honest n${sender} sent ${broadcast.value ?? 'nothing'} as ${number}, and n${id} delivered ${value}`);
    if (this.lies(sender)) this.#reach('delivered-from-liar');
  }

  /** An honest node sends at most one value for each type of message in a broadcast. */
  override sent(from: NodeId, to: NodeId, message: unknown): void {
    const { type, number, value, sender, again } = message as BrachaMessage;
    if (!this.#own) return;
    this.#needs(from, to, `${sender}/${number}`, again);
    const broadcast = this.#watched(sender, number);
    if (broadcast.restarted.has(from)) return;
    const said = broadcast.words.get(`${type}/${from}`);
    if (said === undefined) broadcast.words.set(`${type}/${from}`, value);
    else if (said !== value) fail('one-word', `n${from} says ${type} ${said} and ${type} ${value} of ${number} by n${sender}`);
  }

  #needs(from: NodeId, to: NodeId, key: string, again: boolean): void {
    if (again) this.#againAt.set(from, this.#world.now);
    const since = getOrCreate(this.#openSince, from, () => new Map<string, number>());
    const word = `${key} to ${to}`;
    if (!since.has(word) && this.#needsNoMore.get(from)?.has(word) !== true) since.set(word, this.#world.now);
  }

  /** A node repeats its messages from time to time while others may need them. */
  #saysAgain(): void {
    const now = this.#world.now;
    for (const [id, since] of this.#openSince) {
      if (this.lies(id) || now - (this.#steppedAt.get(id) ?? 0) > PATIENCE_US / 8) continue;
      const oldest = Math.min(...since.values());
      if (now - oldest > PATIENCE_US && now - (this.#againAt.get(id) ?? 0) > PATIENCE_US)
        fail('says-again', `n${id} has said something that others may have missed, and has not said it again for long`);
    }
  }

  /** Records that `id` knows that a message is no longer needed, even if `id` has not sent it yet. */
  #heardDone(id: NodeId, word: string): void {
    this.#openSince.get(id)?.delete(word);
    getOrCreate(this.#needsNoMore, id, () => new Set()).add(word);
  }

  /** Totality: a node delivers as soon as it has heard from 2f + 1 honest nodes that delivered. */
  override received(id: NodeId, from: NodeId, message: unknown): void {
    const { type, number, sender, delivered } = message as BrachaMessage;
    if (delivered) this.#heardDone(id, `${sender}/${number} to ${from}`);
    if (!this.#own || type !== 'ready') return;
    const broadcast = this.#watched(sender, number);
    if (!this.#faultless(broadcast, from) || broadcast.delivered.has(id)) return;
    const heard = getOrCreate(broadcast.heardReady, id, () => new Set<NodeId>());
    if (delivered || broadcast.words.has(`ready/${from}`)) heard.add(from);
  }

  override finished(): void {
    if (!this.#own) return;
    this.#saysAgain();
    for (const broadcast of this.#broadcasts.values()) {
      const [delivered] = [...broadcast.delivered].filter(([id]) => this.#faultless(broadcast, id));
      if (delivered === undefined || !this.#promised(broadcast)) continue;
      for (const [id, heard] of broadcast.heardReady) {
        if (broadcast.delivered.has(id) || !this.#faultless(broadcast, id)) continue;
        const honest = [...heard].filter((other) => this.#faultless(broadcast, other)).length;
        if (honest > 2 * this.#faults(this.#players))
          fail(
            'totality',
            `n${delivered[0]} delivered ${broadcast.number}, n${id} did not, and heard ${honest} honest nodes that were ready`,
          );
      }
    }
  }
}

/** `{ f: 'broadcast', value }` to one drawn sender; not to one that has just kept its client waiting in vain, if there is another. */
export const senderDrawn: Deal = (op, players, choose, silent) => {
  const heard = players.filter((player) => !silent.has(player));
  const senders = heard.length > 0 ? heard : players;
  return new Map([[senders[choose(senders.length)] as NodeId, op]]);
};
