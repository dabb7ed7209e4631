/**
 * The conformance suite of hosts: nodes that use everything that a host offers and check the duties of the README with
 * every input. It works on any host: the host runs `HostWitness.create(id)` for some nodes, crashes them and sets their
 * clocks, and a broken duty is an InvariantViolation `host-duty-N`.
 */
import { InvariantViolation } from './errors.ts';
import { Random } from './random.ts';
import * as schema from './schema.ts';
import type { Effects, Input, Node, NodeId, Token } from './step.ts';
import type { Value } from './value.ts';

/** `record`: the record of its sender that the message names, or 0. */
export interface DutyMessage {
  readonly number: number;
  readonly to: NodeId;
  readonly record: number;
}

const messageSchema = schema.struct<DutyMessage>({ number: schema.uint, to: schema.uint, record: schema.uint });

/** What must survive of a node's journal. Records are numbers that ascend over all lives. */
interface Journaled {
  log: { readonly record: number; readonly checkpoint: boolean }[];
  /** The newest record that somebody was told to be durable. */
  sure: number;
  readonly lost: Set<number>;
}

type Out = Effects<DutyMessage, number, never>;

const broken = (duty: number, what: string): never => {
  throw new InvariantViolation(`host-duty-${duty}`, what);
};

/** Knows what all nodes did, over all their lives. */
export class HostWitness {
  static readonly message = messageSchema;
  static readonly record = schema.uint;
  static readonly timers: readonly string[] = ['tick', 'other'];
  readonly peers: readonly NodeId[];
  /** The number of inputs by kind. */
  readonly inputs = new Map<string, number>();
  steps = 0;
  readonly random: Random;
  /** The newest node of each id. */
  readonly #nodes = new Map<NodeId, DutyNode>();
  readonly #journals = new Map<NodeId, Journaled>();
  readonly #sent: DutyMessage[] = [];
  readonly #clocksSet = new Set<NodeId>();
  #records = 0;

  constructor(seed: number, peers: readonly NodeId[]) {
    this.random = new Random(seed, 'duties');
    this.peers = peers;
  }

  create(id: NodeId): DutyNode {
    this.#clocksSet.delete(id);
    const node = new DutyNode(id, this);
    this.#nodes.set(id, node);
    return node;
  }

  /** The host sets the clock of a running node. */
  clockSet(id: NodeId): void {
    this.#clocksSet.add(id);
  }

  heard(node: DutyNode, { kind }: Input<DutyMessage, number>): void {
    const { id } = node;
    if (this.#nodes.get(id) !== node) broken(1, `node ${id} got "${kind}" after a crash and the start of a new node`);
    this.steps += 1;
    this.inputs.set(kind, (this.inputs.get(kind) ?? 0) + 1);
    if (kind === 'clock') this.#clocksSet.delete(id);
    else if (this.#clocksSet.has(id)) broken(12, `node ${id} got "${kind}" before it knew that its clock was set`);
  }

  #journal(id: NodeId): Journaled {
    const journal = this.#journals.get(id) ?? { log: [], sure: 0, lost: new Set<number>() };
    this.#journals.set(id, journal);
    return journal;
  }

  /** Returns the number of the record. */
  wrote(id: NodeId, checkpoint: boolean): number {
    this.#records += 1;
    this.#journal(id).log.push({ record: this.#records, checkpoint });
    return this.#records;
  }

  durable(id: NodeId, record: number): void {
    const journal = this.#journal(id);
    journal.sure = Math.max(journal.sure, record);
  }

  restarted(id: NodeId, records: readonly number[]): void {
    const journal = this.#journal(id);
    const length = journal.log.findIndex(({ record }) => record === records.at(-1)) + 1;
    const first = journal.log.slice(0, length).findLastIndex(({ checkpoint }) => checkpoint);
    const survived = journal.log.slice(Math.max(0, first), length);
    const told = `node ${id} started with the records [${records.join(' ')}]`;
    if (survived.map(({ record }) => record).join() !== records.join())
      broken(first > 0 && records.length > survived.length ? 7 : 6, `${told}, which is no prefix of its journal`);
    if ((survived.at(-1)?.record ?? 0) < journal.sure) broken(6, `${told}, and ${journal.sure} was durable`);
    for (const { record } of journal.log.slice(length)) journal.lost.add(record);
    journal.log = survived;
  }

  sends(to: NodeId, record: number): DutyMessage {
    const message = { number: this.#sent.length, to, record };
    this.#sent.push(message);
    return message;
  }

  received(id: NodeId, from: NodeId, { number, to, record }: DutyMessage): void {
    const sent = this.#sent[number];
    if (to !== id || sent?.to !== to || sent.record !== record) broken(3, `node ${id} got a message that nobody sent to it`);
    if (record === 0) return;
    if (this.#journal(from).lost.has(record)) broken(4, `a message of node ${from} names record ${record}, which was lost in a crash`);
    this.durable(from, record);
  }
}

/** A node that does what any node may do. */
export class DutyNode implements Node<DutyMessage, number, never> {
  readonly id: NodeId;
  readonly #witness: HostWitness;
  #started = false;
  #stepping = false;
  #token: Token = 0;
  readonly #records: { readonly token: Token; readonly record: number }[] = [];
  readonly #timers = new Map<number, number>();
  readonly #loads = new Set<Token>();
  readonly #signs = new Map<Token, Value>();
  readonly #checks = new Map<Token, boolean>();

  constructor(id: NodeId, witness: HostWitness) {
    this.id = id;
    this.#witness = witness;
  }

  step(input: Input<DutyMessage, number>, out: Out): void {
    if (this.#stepping) broken(2, `node ${this.id} got "${input.kind}" within a step`);
    if (!this.#started && input.kind !== 'start') broken(1, `the first input of node ${this.id} was "${input.kind}"`);
    if (!Number.isSafeInteger(input.now)) broken(8, `the clock of node ${this.id} shows ${input.now}`);
    this.#stepping = true;
    this.#witness.heard(this, input);
    this.#take(input, out);
    const { random } = this.#witness;
    const busy = input.kind === 'timer' || input.kind === 'start';
    for (let left = busy ? 3 : random.below(2); left > 0; left--) this.#act(input.now, out);
    if (!this.#timers.has(0)) this.#arm(0, input.now + random.below(2000), out);
    this.#stepping = false;
  }

  #take(input: Input<DutyMessage, number>, out: Out): void {
    if (input.kind === 'start') {
      if (this.#started) broken(1, `node ${this.id} was started twice`);
      this.#started = true;
      this.#witness.restarted(this.id, input.records);
    } else if (input.kind === 'message') this.#witness.received(this.id, input.from, input.message);
    else if (input.kind === 'timer') {
      const atUs = this.#timers.get(input.timer);
      if (atUs === undefined) broken(8, `node ${this.id} got timer ${input.timer}, which was not armed`);
      else if (atUs > input.now)
        broken(8, `timer ${input.timer} of node ${this.id} fired at ${input.now}, ${atUs - input.now} us too early`);
      this.#timers.delete(input.timer);
    } else if (input.kind === 'persisted') {
      const written = this.#records.shift();
      if (written?.token !== input.token)
        broken(5, `node ${this.id} got persisted ${input.token} instead of ${written?.token ?? 'nothing'}`);
      else this.#witness.durable(this.id, written.record);
    } else if (input.kind === 'loaded') {
      if (!this.#loads.delete(input.token)) broken(11, `node ${this.id} got loaded ${input.token}, which it does not wait for`);
    } else if (input.kind === 'signed') this.#signed(input.token, input.signature, out);
    else if (input.kind === 'verified') {
      const valid = this.#checks.get(input.token);
      if (valid !== input.valid) broken(11, `node ${this.id} got verified ${input.token} ${input.valid} instead of ${valid}`);
      this.#checks.delete(input.token);
    }
  }

  /** The signature is valid for its content, and for no other. */
  #signed(token: Token, signature: Value, out: Out): void {
    const content = this.#signs.get(token);
    if (content === undefined) return broken(11, `node ${this.id} got signed ${token}, which it does not wait for`);
    this.#signs.delete(token);
    for (const valid of [true, false]) {
      this.#checks.set(++this.#token, valid);
      out.verify(this.#token, this.id, valid ? content : [content], signature, 'signature');
    }
  }

  #arm(timer: number, atUs: number, out: Out): void {
    if (atUs === Number.POSITIVE_INFINITY) this.#timers.delete(timer);
    else this.#timers.set(timer, atUs);
    out.timer(timer, atUs);
  }

  #act(now: number, out: Out): void {
    const { random } = this.#witness;
    const last = this.#records.at(-1);
    const to = random.pick(this.#witness.peers);
    switch (random.below(8)) {
      case 0:
        return this.#write(random.below(4) === 0, out);
      case 1:
        return out.send(to, this.#witness.sends(to, 0), 0);
      case 2:
      case 3:
        if (last === undefined) this.#write(false, out);
        return out.send(to, this.#witness.sends(to, last?.record ?? 0), last?.token ?? 0);
      case 4:
        this.#loads.add(++this.#token);
        return out.load(this.#token, 'anything');
      case 5:
        this.#signs.set(++this.#token, [this.id, this.#token]);
        return out.sign(this.#token, [this.id, this.#token], 'signature');
      case 6:
        return this.#arm(1, random.pick([now - 5, now + random.below(5000), Number.POSITIVE_INFINITY]), out);
      default: {
        const drawn = out.choose(5);
        if (!Number.isInteger(drawn) || drawn < 0 || drawn >= 5) broken(9, `node ${this.id} drew ${drawn} of 5`);
      }
    }
  }

  #write(checkpoint: boolean, out: Out): void {
    const record = this.#witness.wrote(this.id, checkpoint);
    this.#records.push({ token: ++this.#token, record });
    if (checkpoint) out.checkpoint(this.#token, record);
    else out.persist(this.#token, record);
  }

  clone(): never {
    return broken(1, 'a host runs the node that it created');
  }

  encode(): void {}
}
