/**
 * A key-value store in the manner of Dynamo (DeCandia et al. 2007). Any server takes any request, asks the servers that
 * keep the key, and answers as soon as as many as the request wants have answered. Writes at the same time are all kept.
 * A client that has read them sends back their context with its next write, which then replaces them.
 */
import { dictionary, type Input, type NodeId, type Request, StateNode, type Token } from '../../base/core/index.ts';
import { type Copies, drop, keep, restore } from './copies.ts';
import { type Copy, contextOf, digestOf, isDeleted, merge, noCopy, valuesOf, written } from './copy.ts';
import type { Level } from './levels.ts';
import type { QuorumMessage, QuorumOut, QuorumRecord, Stamps } from './message.ts';
import { readOp } from './operation.ts';
import { emptyDisk, type OwnDisk, persisted, tellSelf } from './own-disk.ts';
import { Ring } from './ring.ts';

export interface QuorumConfig {
  /** Replicas of a key, unless a request names another number. */
  readonly copies: number;
  /** The time between two comparisons, and until other servers stand in for silent ones. */
  readonly patienceUs: number;
  /** After so many records one record of the whole state replaces them. The default is 1000. */
  readonly journal?: number;
}

export interface QuorumTask {
  readonly client: NodeId;
  readonly id: number;
  readonly session: number;
  readonly key: string;
  readonly reads: boolean;
  readonly level: Level;
  /** How many servers were asked, in the order of the ring. */
  asked: number;
  /** The copies that servers returned for a read. */
  answers: { [server: string]: Copy };
  replied: boolean;
  /** How often `patienceUs` has elapsed. */
  waited: number;
}

interface StoreState extends OwnDisk<QuorumMessage>, Copies {
  tasks: { [name: string]: QuorumTask };
}

export const quorumTimers: readonly string[] = ['patience'];
const PATIENCE = 0;
/** Then a request without enough answers is given up. */
const MOST_WAITS = 10;
/** Keys that are compared at a time. */
const BATCH = 200;

/** The protected methods are the decisions on which the store rests. A mutant overrides one of them. */
export class Quorum extends StateNode<StoreState, QuorumMessage, QuorumRecord> {
  readonly id: NodeId;
  readonly peers: readonly NodeId[];
  readonly config: QuorumConfig;
  private readonly ring: Ring;

  constructor(id: NodeId, peers: readonly NodeId[], config: QuorumConfig) {
    super({ ...emptyDisk(config.journal), kept: dictionary(), open: [], stamp: 0, oldest: {}, tasks: {} });
    this.id = id;
    this.peers = peers;
    this.config = config;
    this.ring = new Ring(peers);
  }

  /** For tests and invariants. */
  values(key: string): ReturnType<typeof valuesOf> {
    return valuesOf(this.copy(key));
  }

  /** The number of servers that should keep the key, as far as this one knows. 0: it does not have the key. */
  copiesOf(key: string): number {
    return this.copy(key).copies;
  }

  isHome(key: string, copies?: number): boolean {
    return this.homes(key, copies).includes(this.id);
  }

  keys(): readonly string[] {
    return Object.keys(this.state.kept);
  }

  private copy(key: string): Copy {
    return this.state.kept[key]?.copy ?? noCopy;
  }

  private homes(key: string, copies = this.copiesOf(key) || this.config.copies): readonly NodeId[] {
    return this.ring.preferred(key).slice(0, copies);
  }

  step(input: Input<QuorumMessage, QuorumRecord>, out: QuorumOut): void {
    const { state } = this;
    if (input.kind === 'message') return this.receive(input.from, input.message, out);
    if (input.kind === 'request') return this.begin(input.from, input.request, out);
    if (input.kind === 'persisted') return persisted(state, input.token, (message) => this.receive(this.id, message, out));
    if (input.kind === 'start') restore(state, input.records);
    else if (input.kind === 'timer') {
      for (const [name, task] of Object.entries(state.tasks)) this.wait(name, task, out);
      this.meet(out);
    }
    out.timer(PATIENCE, input.now + this.config.patienceUs);
  }

  /** Sends `message` once the record `after` is on disk. */
  private tell(to: NodeId, message: QuorumMessage, after: Token, out: QuorumOut): void {
    if (to !== this.id) out.send(to, message, after);
    else tellSelf(this.state, message, after, () => this.receive(to, message, out));
  }

  private receive(from: NodeId, message: QuorumMessage, out: QuorumOut): void {
    const { state } = this;
    switch (message.type) {
      case 'find': {
        const saved = state.kept[message.key]?.saved ?? 0;
        return this.tell(from, { type: 'found', task: message.task, copy: this.copy(message.key) }, saved, out);
      }
      case 'found':
        return this.answered(from, message.task, message.copy, out);
      case 'store':
        return this.store(from, message, out);
      case 'stored':
        this.answered(from, message.task, noCopy, out);
        return this.learn(from, message.key, message.digest, message.stamp, out);
      case 'compare': {
        const digests = Object.fromEntries(Object.keys(message.digests).map((key) => [key, digestOf(this.copy(key))]));
        return this.tell(from, { type: 'compared', digests, stamp: state.stamp }, state.token, out);
      }
      case 'compared':
        for (const [key, digest] of Object.entries(message.digests)) {
          if (state.kept[key] !== undefined && digest !== digestOf(this.copy(key))) this.give(from, key, '', out);
          else this.learn(from, key, digest, message.stamp, out);
        }
        return;
      case 'repair':
        if (state.kept[message.key] !== undefined) for (const server of message.servers) this.give(server, message.key, '', out);
        return;
      case 'collect':
        if (state.kept[message.key] !== undefined && digestOf(this.copy(message.key)) === message.digest)
          drop(state, message.key, message.stamps, out);
    }
  }

  // Requests (sections 4.5 and 4.6).

  private begin(client: NodeId, { id, session, op }: Request, out: QuorumOut): void {
    const read = readOp(op, this.config.copies, this.peers.length);
    if (typeof read === 'string') return out.reply(client, { id, session, outcome: 'fail', code: read });
    const { f, value = null, context = [], level } = read;
    const { copies } = level;
    const key = `${read.key}`;
    const task = { client, id, session, key, reads: f === 'read', level, asked: copies, answers: {}, replied: false, waited: 0 };
    const name = `${client}/${session}/${id}`;
    this.state.tasks[name] = task;
    if (f !== 'read') {
      const actor = this.state.kept[key]?.actor || `${this.id}.${this.state.stamp + 1}`;
      keep(this.state, { key, copy: written(this.copy(key), actor, context, { value, deleted: f === 'delete' }, copies), actor }, out);
    }
    for (const server of new Set([...this.homes(key, copies), ...(f === 'read' ? [] : [this.id])])) this.ask(server, name, task, out);
  }

  private ask(server: NodeId, name: string, { key, reads }: QuorumTask, out: QuorumOut): void {
    if (reads) this.tell(server, { type: 'find', task: name, key }, 0, out);
    else this.give(server, key, name, out);
  }

  private answered(from: NodeId, name: string, copy: Copy, out: QuorumOut): void {
    const task = this.state.tasks[name];
    if (task === undefined) return;
    task.answers[from] = copy;
    if (!task.replied && this.missing(task) <= 0) this.reply(task, out);
    if (this.homes(task.key, task.level.copies).every((server) => task.answers[server] !== undefined)) this.end(name, task, out);
  }

  /** The number of answers that count. A stand-in counts only after the key's own servers were silent for a while. */
  protected counted({ key, level, answers, waited }: QuorumTask): number {
    const homes = this.homes(key, level.copies);
    const all = Object.keys(answers).length;
    return level.strict || waited === 0 ? homes.filter((server) => answers[server] !== undefined).length : all;
  }

  private missing(task: QuorumTask): number {
    return (task.reads ? task.level.reads : task.level.writes) - this.counted(task);
  }

  private reply(task: QuorumTask, out: QuorumOut): void {
    task.replied = true;
    const { client, id, session, reads, answers } = task;
    const copy = Object.values(answers).reduce(merge, noCopy);
    const value = { values: valuesOf(copy), context: contextOf(copy) };
    out.reply(client, { id, session, outcome: 'ok', value: reads ? value : null });
  }

  /** For servers that do not answer, the next ones on the ring stand in, unless the request is strict. */
  private wait(name: string, task: QuorumTask, out: QuorumOut): void {
    if (task.replied || ++task.waited > MOST_WAITS) return this.end(name, task, out);
    if (task.level.strict) return;
    const missing = this.missing(task);
    if (missing <= 0) return this.reply(task, out);
    const others = this.ring.preferred(task.key).slice(task.asked, task.asked + missing);
    task.asked += others.length;
    for (const server of others) this.ask(server, name, task, out);
  }

  private end(name: string, task: QuorumTask, out: QuorumOut): void {
    delete this.state.tasks[name];
    if (task.reads) this.repair(task, out);
  }

  // Copies. They travel only from a disk that has them, with the number of its newest record.

  private give(to: NodeId, key: string, task: string, out: QuorumOut): void {
    const { stamp, token } = this.state;
    this.tell(to, { type: 'store', task, key, copy: this.copy(key), stamp }, token, out);
  }

  private store(from: NodeId, { task, key, copy, stamp }: Extract<QuorumMessage, { type: 'store' }>, out: QuorumOut): void {
    const { state } = this;
    if (stamp < (state.oldest[from] ?? 0)) return;
    const merged = this.merged(this.copy(key), copy);
    keep(state, { key, copy: merged, actor: state.kept[key]?.actor ?? '' }, out);
    this.tell(from, { type: 'stored', task, key, digest: digestOf(merged), stamp: state.stamp }, state.token, out);
  }

  protected merged(own: Copy, other: Copy): Copy {
    return merge(own, other);
  }

  // Repair (sections 4.7 and 5).

  /** After a read, a server that has more tells those that have less. */
  private repair({ key, answers }: QuorumTask, out: QuorumOut): void {
    const copies = Math.max(...Object.values(answers).map((copy) => copy.copies));
    const homes = this.homes(key, copies).filter((server) => answers[server] !== undefined);
    for (const server of homes) {
      const more = answers[server] as Copy;
      const servers = homes.filter((other) => digestOf(merge(answers[other] as Copy, more)) !== digestOf(answers[other] as Copy));
      if (servers.length > 0) this.tell(server, { type: 'repair', key, servers }, 0, out);
    }
  }

  /**
   * Without any request: compares what has changed with the other servers that should have it, until they have the same. A
   * server that stands in for another hands the key over in this way, and drops it.
   */
  private meet(out: QuorumOut): void {
    const { state } = this;
    const keys = state.open.splice(0, BATCH).filter((key) => this.isOpen(key));
    state.open.push(...keys);
    for (const peer of this.peers) {
      if (peer === this.id) continue;
      const due = keys.filter((key) => state.kept[key]?.same[peer] === undefined && this.audience(key).includes(peer));
      const digests = Object.fromEntries(due.map((key) => [key, digestOf(this.copy(key))]));
      if (due.length > 0) this.tell(peer, { type: 'compare', digests }, 0, out);
    }
  }

  /** The servers that have to have this key. Tombstones stay until the first one has collected them. */
  private audience(key: string): readonly NodeId[] {
    const homes = this.homes(key);
    return isDeleted(this.copy(key)) && homes[0] === this.id ? this.peers : homes;
  }

  private isOpen(key: string): boolean {
    const kept = this.state.kept[key];
    if (kept === undefined) return false;
    kept.listed = !this.isEverywhere(this.audience(key), kept.same);
    return kept.listed;
  }

  /** Another server has this copy. */
  private learn(from: NodeId, key: string, digest: string, stamp: number, out: QuorumOut): void {
    const { state } = this;
    const kept = state.kept[key];
    if (kept === undefined || digest !== digestOf(kept.copy)) return;
    const first = this.homes(key)[0] as NodeId;
    const deleted = isDeleted(kept.copy);
    // The first server may have collected it already, and has to be asked again.
    if (deleted && from === first && from !== this.id) return;
    kept.same[from] = stamp;
    if (!this.isEverywhere(this.audience(key), kept.same)) return;
    if (deleted) this.collect(key, { ...kept.same, [this.id]: state.stamp }, out);
    else if (!this.isHome(key)) drop(state, key, {}, out);
  }

  protected isEverywhere(audience: readonly NodeId[], same: Stamps): boolean {
    return audience.every((peer) => peer === this.id || same[peer] !== undefined);
  }

  private collect(key: string, stamps: Stamps, out: QuorumOut): void {
    const digest = digestOf(this.copy(key));
    for (const peer of this.peers) this.tell(peer, { type: 'collect', key, digest, stamps }, this.state.token, out);
  }
}
