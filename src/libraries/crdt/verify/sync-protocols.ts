/**
 * The ways in which simulated replicas synchronise. `links`: `Replication` over connections that stay open, as with WebSockets.
 * `exchange`: `Replication` with questions and answers, as over HTTP. `lattice`: whole states that `latticeOf` joins, as in gossip.
 * `relay`: single changes that overtake each other, forwarded by replicas that keep nothing in memory.
 */
import type { NodeId, Value } from '../../../base/core/index.ts';
import { type Change, changeFrom, type Link, latticeOf, messageFrom, type Replicated, Replication, type StateLattice } from '../index.ts';
import type { Asked, Copy, ReplicatedKind } from './kinds.ts';

export const syncModes = ['links', 'exchange', 'relay', 'lattice'] as const;
export type SyncMode = (typeof syncModes)[number];

interface Outgoing {
  readonly to: NodeId;
  /** For people. */
  readonly type: string;
  readonly body: Value;
  /** What the receiver knows afterwards: nothing more, the change that caused this message, or all that the sender knows. */
  readonly covers: 'nothing' | 'cause' | 'everything';
}

export interface SyncProtocol {
  readonly copy: Copy;
  /** What the steps so far want to save and to send. The node empties both lists. */
  readonly records: Value[];
  readonly outbox: Outgoing[];
  start(records: readonly Value[]): void;
  apply(asked: Asked, name: string): void;
  /** Begins to synchronise with a neighbour. */
  contact(peer: NodeId): void;
  /** Returns false if it ignores the message. */
  receive(from: NodeId, body: Value): boolean;
}

const dataOf = (copy: Copy): Replicated<unknown, Change> => copy.data as Replicated<unknown, Change>;

/** So few that replicas often need the whole state. */
const KEEP = 2;

/** A `Replication` that saves a snapshot at every start, and its records after that. */
class SavedReplication {
  readonly copy: Copy;
  readonly records: Value[] = [];
  readonly replication: Replication<Change>;
  #starts = 0;
  #connections = 0;

  constructor(id: NodeId, kind: ReplicatedKind) {
    this.copy = kind.create(`n${id}`);
    this.replication = new Replication(dataOf(this.copy), { name: `n${id}`, keep: KEEP, onRecord: (record) => this.records.push(record) });
  }

  /** The number of a start comes before its snapshot. */
  start(records: readonly Value[]): void {
    const last = records.findLastIndex((record) => typeof record === 'number');
    this.#starts = ((records[last] ?? 0) as number) + 1;
    for (const record of records.slice(last + 1)) this.replication.load(record as Uint8Array);
    this.records.push(this.#starts, this.replication.snapshot());
  }

  /** Higher than all earlier ones of this replica, also those before a restart. */
  nextConnection(): number {
    return this.#starts * 1_000_000 + ++this.#connections;
  }

  apply(asked: Asked, name: string): void {
    this.replication.publish(changeFrom(this.copy.apply(asked, name) as Uint8Array));
  }
}

/** Each end numbers a connection, as in TCP: a restarted replica may accept a duplicate of a first packet again. 0: not known yet. */
type Packet = readonly [opener: number, acceptor: number, fromOpener: boolean, index: number, messages: readonly Uint8Array[]];

interface Connection {
  readonly peer: NodeId;
  readonly opener: number;
  acceptor: number;
  readonly isOpener: boolean;
  readonly link: Link;
  readonly unsent: Uint8Array[];
  sent: number;
  received: number;
  isOpen: boolean;
}

/** Packets arrive in order. If one is lost or late, the connection ends, and a later contact opens a new one. */
class Links implements SyncProtocol {
  readonly copy: Copy;
  readonly records: Value[];
  readonly outbox: Outgoing[] = [];
  readonly #saved: SavedReplication;
  /** The latest connection to each peer, and from each peer. */
  readonly #connections = new Map<string, Connection>();

  constructor(id: NodeId, kind: ReplicatedKind) {
    this.#saved = new SavedReplication(id, kind);
    this.copy = this.#saved.copy;
    this.records = this.#saved.records;
  }

  start(records: readonly Value[]): void {
    this.#saved.start(records);
  }

  apply(asked: Asked, name: string): void {
    this.#saved.apply(asked, name);
    this.#sendPackets();
  }

  contact(peer: NodeId): void {
    this.#open(peer, this.#saved.nextConnection(), true);
    this.#sendPackets();
  }

  receive(from: NodeId, body: Value): boolean {
    const [opener, acceptor, fromOpener, index, messages] = body as unknown as Packet;
    let connection = this.#connections.get(`${from} ${!fromOpener}`);
    if (fromOpener && index === 0 && opener > (connection?.opener ?? 0)) connection = this.#open(from, opener, false);
    if (connection?.opener !== opener || !connection.isOpen || index < connection.received) return false;
    if (index > 0 && acceptor !== connection.acceptor) return false;
    if (!fromOpener) connection.acceptor = acceptor;
    if (index > connection.received) {
      connection.isOpen = false;
      connection.link.close();
      return false;
    }
    connection.received++;
    for (const message of messages) connection.link.receive(message);
    this.#sendPackets();
    return true;
  }

  #open(peer: NodeId, opener: number, isOpener: boolean): Connection {
    const key = `${peer} ${isOpener}`;
    this.#connections.get(key)?.link.close();
    const unsent: Uint8Array[] = [];
    const link = this.#saved.replication.connect((message) => unsent.push(message), !isOpener);
    const acceptor = isOpener ? 0 : this.#saved.nextConnection();
    const connection = { peer, opener, acceptor, isOpener, link, unsent, sent: 0, received: 0, isOpen: true };
    this.#connections.set(key, connection);
    return connection;
  }

  #sendPackets(): void {
    for (const connection of this.#connections.values()) {
      const { peer, opener, acceptor, isOpener, unsent, received } = connection;
      if (unsent.length === 0) continue;
      const body: Packet = [opener, acceptor, isOpener, connection.sent++, unsent.splice(0)];
      this.outbox.push({ to: peer, type: received === 0 ? 'hello' : 'changes', body, covers: received === 0 ? 'nothing' : 'everything' });
    }
  }
}

type ExchangeMessage = readonly [type: 'question' | 'answer', round: number, messages: readonly Uint8Array[]];

/** The steps of `exchange` and `answerExchange` of `lightcone/sync`, which are asynchronous and so cannot run in a simulated node. */
class Exchanges implements SyncProtocol {
  readonly copy: Copy;
  readonly records: Value[];
  readonly outbox: Outgoing[] = [];
  readonly #saved: SavedReplication;
  /** The number of the open question to each peer. */
  readonly #rounds = new Map<NodeId, number>();

  constructor(id: NodeId, kind: ReplicatedKind) {
    this.#saved = new SavedReplication(id, kind);
    this.copy = this.#saved.copy;
    this.records = this.#saved.records;
  }

  start(records: readonly Value[]): void {
    this.#saved.start(records);
  }

  apply(asked: Asked, name: string): void {
    this.#saved.apply(asked, name);
  }

  contact(peer: NodeId): void {
    this.#ask(peer, []);
  }

  receive(from: NodeId, body: Value): boolean {
    const [type, round, messages] = body as unknown as ExchangeMessage;
    if (type === 'question') {
      this.outbox.push({ to: from, type: 'answer', body: ['answer', round, this.#reply(messages)], covers: 'everything' });
      return true;
    }
    if (this.#rounds.get(from) !== round) return false;
    this.#rounds.delete(from);
    const changes = this.#reply(messages).filter((said) => messageFrom(said).kind === 'change');
    if (changes.length > 0) this.#ask(from, changes);
    return true;
  }

  /** What a new link says after these messages. Without any, it greets first. */
  #reply(messages: readonly Uint8Array[]): readonly Uint8Array[] {
    const said: Uint8Array[] = [];
    const link = this.#saved.replication.connect((bytes) => said.push(bytes), messages.length > 0);
    for (const message of messages) link.receive(message);
    link.close();
    return said;
  }

  #ask(peer: NodeId, changes: readonly Uint8Array[]): void {
    const round = this.#saved.nextConnection();
    this.#rounds.set(peer, round);
    const body = ['question', round, [...this.#reply([]), ...changes]];
    this.outbox.push({ to: peer, type: 'question', body, covers: changes.length > 0 ? 'everything' : 'nothing' });
  }
}

/** A whole state closes all gaps, so a relay sends one only at every so many contacts. */
const STATE_EVERY = 20;

/** Loads its state for every step, like a serverless function. It saves and forwards what `merge` reports as new. */
class Relay implements SyncProtocol {
  readonly records: Value[] = [];
  readonly outbox: Outgoing[] = [];
  readonly #id: NodeId;
  readonly #kind: ReplicatedKind;
  readonly #neighbours: readonly NodeId[];
  #state: Value = null;
  #contacts = 0;

  constructor(id: NodeId, kind: ReplicatedKind, neighbours: readonly NodeId[]) {
    this.#id = id;
    this.#kind = kind;
    this.#neighbours = neighbours;
  }

  get copy(): Copy {
    const copy = this.#kind.create(`n${this.#id}`);
    if (this.#state !== null) copy.merge(this.#state);
    return copy;
  }

  start(records: readonly Value[]): void {
    this.#state = records.at(-1) ?? null;
  }

  apply(asked: Asked, name: string): void {
    const { copy } = this;
    this.#saveAndForward(copy, copy.apply(asked, name), null);
  }

  contact(peer: NodeId): void {
    if (++this.#contacts % STATE_EVERY !== 0) return;
    if (this.#state !== null) this.outbox.push({ to: peer, type: 'state', body: this.#state, covers: 'everything' });
  }

  receive(from: NodeId, change: Value): boolean {
    const { copy } = this;
    if (dataOf(copy).merge(changeFrom(change as Uint8Array))) this.#saveAndForward(copy, change, from);
    return true;
  }

  #saveAndForward(copy: Copy, change: Value, except: NodeId | null): void {
    this.#state = copy.state();
    this.records.push(this.#state);
    for (const to of this.#neighbours) if (to !== except) this.outbox.push({ to, type: 'change', body: change, covers: 'cause' });
  }
}

/** Keeps only the state of a lattice, and saves it whenever a join gives another one. */
class LatticeGossip implements SyncProtocol {
  readonly records: Value[] = [];
  readonly outbox: Outgoing[] = [];
  readonly #id: NodeId;
  readonly #kind: ReplicatedKind;
  readonly #lattice: StateLattice;
  #state: Value = null;
  copy: Copy;

  constructor(id: NodeId, kind: ReplicatedKind) {
    this.#id = id;
    this.#kind = kind;
    this.copy = kind.create('reader');
    const open = (replica: string): Replicated<Copy, Change> => {
      const copy = kind.create(replica);
      return { value: copy, merge: (change, options) => dataOf(copy).merge(change, options), state: () => dataOf(copy).state() };
    };
    this.#lattice = latticeOf(open, ({ value: copy }, op: Value) => void copy.apply(...(op as unknown as [Asked, string])));
  }

  start(records: readonly Value[]): void {
    if (records.length > 0) this.#set(records.at(-1) as Value);
  }

  apply(asked: Asked, name: string): void {
    this.#set(this.#lattice.change([{ ...asked }, name], this.#state, this.#id));
  }

  contact(peer: NodeId): void {
    if (this.#state !== null) this.outbox.push({ to: peer, type: 'state', body: this.#state, covers: 'everything' });
  }

  receive(_from: NodeId, state: Value): boolean {
    const joined = this.#state === null ? state : this.#lattice.join(this.#state, state);
    if (joined !== this.#state) this.#set(joined);
    return true;
  }

  #set(state: Value): void {
    this.#state = state;
    this.copy = this.#kind.create('reader');
    this.copy.merge(state);
    this.records.push(state);
  }
}

/** The copies of `kind` must have `data`. */
export function createProtocol(mode: SyncMode, id: NodeId, neighbours: readonly NodeId[], kind: ReplicatedKind): SyncProtocol {
  if (mode === 'links') return new Links(id, kind);
  if (mode === 'exchange') return new Exchanges(id, kind);
  return mode === 'relay' ? new Relay(id, kind, neighbours) : new LatticeGossip(id, kind);
}
