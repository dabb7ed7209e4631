/**
 * Hosts one node. The duties of a host (README) stand here once, so that a driver only has to provide a clock, a journal,
 * links and keys. A driver answers (`done`, `ring`) at once or at any later time, and in any order. Its answers for a node
 * that has crashed since are ignored.
 */

import type { BeliefKind } from './beliefs.ts';
import { checkFields } from './check-fields.ts';
import { copyRequest } from './check-request.ts';
import { InvariantViolation } from './errors.ts';
import type { OptionFields } from './field-table.ts';
import { Fifo } from './fifo.ts';
import { Random } from './random.ts';
import type { Effects, Input, Node, NodeId, Proof, Reply, Request, Token } from './step.ts';
import { synchronous } from './user-results.ts';
import type { Value } from './value.ts';

export interface HostClock {
  /** The local time of the node, integer microseconds. */
  now(): number;
  /** Calls `ring` once the local time is `atUs`. Replaces the alarm of this timer; Infinity ends it. An early call does no harm. */
  alarm(timer: number, atUs: number, ring: (timer: number) => void): void;
  /** Whether the clock was set since the last call. A clock without this function is never set. */
  wasSet?(): boolean;
}

export interface HostJournal<R> {
  /** The records that survived, oldest first. The newest checkpoint replaces all records before it. */
  records(): readonly R[];
  /**
   * Adds a record. Calls `done` once the record would survive a crash. `more`: the same sync covered further records, whose
   * calls follow at once. The node then hears of them all after the last call.
   */
  write(record: R, checkpoint: boolean, done: (more?: boolean) => void): void;
}

export interface HostKeys {
  sign(content: Value, proof: Proof, done: (signature: Value) => void): void;
  verify(signer: NodeId, content: Value, signature: Value, proof: Proof, done: (valid: boolean) => void): void;
}

/** The clock, journal, links and keys of a host. A node that uses a part that its driver lacks breaks the invariant `host-contract`. */
export interface HostDriver<M, R, I, N extends Node<M, R, I> = Node<M, R, I>> {
  /** Creates the node anew, for each start. */
  create(): N;
  /** The clock. Hosts must not share one. */
  readonly clock: HostClock;
  /** The journal. The default keeps no records, so the node starts empty each time. */
  readonly journal?: HostJournal<R>;
  readonly keys?: HostKeys;
  /** Messages may be lost, delayed and repeated, but not changed. */
  send(to: NodeId, message: M): void;
  request?(to: NodeId, request: Request): void;
  /** `to` is the `from` of the request. */
  reply?(to: NodeId, reply: Reply): void;
  load?(query: Value, done: (value: unknown) => void): void;
  indicate?(indication: I): void;
  belief?(kind: BeliefKind, value: Value, epoch: number): void;
  /** The seed of the random choices of all nodes. */
  readonly seed?: number;
  /** Replaces the random choices. */
  choose?(n: number): number;
  /** Called before each input, and `stepped` after it. A `clock` input belongs to the input that it precedes. */
  stepping?(input: Input<M, R>): void;
  stepped?(node: N): void;
}

const DRIVER_FIELDS: OptionFields<HostDriver<unknown, unknown, unknown>> = {
  create: 'refuse',
  clock: 'refuse',
  journal: 'refuse',
  keys: 'warn',
  send: 'refuse',
  request: 'warn',
  reply: 'warn',
  load: 'warn',
  indicate: 'warn',
  belief: 'warn',
  seed: 'warn',
  choose: 'warn',
  stepping: 'warn',
  stepped: 'warn',
};

const NEVER = Number.POSITIVE_INFINITY;
const MOST_TIMERS = 65_536;

/**
 * All inputs have one shape, with the fields of every kind. A node then reads `kind` and `now` of one hidden class, not of
 * ten. That saves a tenth of a simulation's time.
 */
class AnyInput {
  kind: Input<unknown, unknown>['kind'];
  now = 0;
  from: NodeId = 0;
  timer = 0;
  token: Token = 0;
  port = '';
  message: unknown = null;
  request: unknown = null;
  reply: unknown = null;
  records: unknown = null;
  value: unknown = null;
  signature: unknown = null;
  valid: unknown = false;

  constructor(kind: AnyInput['kind']) {
    this.kind = kind;
  }
}

export class NodeHost<M, R, I, N extends Node<M, R, I> = Node<M, R, I>> {
  readonly id: NodeId;
  readonly #driver: HostDriver<M, R, I, N>;
  #life: Life<M, R, I, N> | null = null;
  #lives = 0;
  readonly #reused = { message: new AnyInput('message'), request: new AnyInput('request'), reply: new AnyInput('reply') };

  constructor(id: NodeId, driver: HostDriver<M, R, I, N>) {
    checkFields('NodeHost', driver, DRIVER_FIELDS, { unknown: 'ignore' });
    this.id = id;
    this.#driver = driver;
  }

  /** The node, or null while it is down. */
  get node(): N | null {
    return this.#life?.live ? this.#life.node : null;
  }

  /** The effects of the running node and what waits for its journal, or null while it is down. @internal */
  get running(): RunningNode<M, R, I> | null {
    return this.#life;
  }

  /** Starts a new node with the surviving records. A node that is still running crashes first. If it throws, the node is down. */
  start(): void {
    this.crash();
    this.#lives += 1;
    const life = new Life(this.id, this.#driver, this.#lives);
    this.#life = life;
    try {
      life.begin();
    } catch (error) {
      // A node without its records has forgotten its promises.
      life.end();
      throw error;
    }
  }

  /** From now on the node gets no input, and nothing leaves it. */
  crash(): void {
    this.#life?.end();
    this.#life = null;
  }

  message(from: NodeId, message: M): void {
    const life = this.#life;
    if (life === null) return;
    const input = life.input(this.#reused.message);
    input.from = from;
    input.message = message;
    life.give(input);
  }

  /**
   * `from`: the client, or 0 for the process that the host runs in. The node gets a copy. An operation that `copyValue` refuses
   * never reaches the node: it fails with LC_VALUE, and the value of the reply names the field.
   */
  request(from: NodeId, request: Request): void {
    const life = this.#life;
    if (life === null) return;
    const copy = copyRequest(from, request, life);
    if (copy === null) return;
    const input = life.input(this.#reused.request);
    input.from = from;
    input.request = copy;
    life.give(input);
  }

  reply(from: NodeId, reply: Reply): void {
    const life = this.#life;
    if (life === null) return;
    const input = life.input(this.#reused.reply);
    input.from = from;
    input.reply = reply;
    life.give(input);
  }

  /** Tells the node now if its clock was set, and not only before its next input. */
  checkClock(): void {
    this.#life?.give(new AnyInput('clock'));
  }

  /** Sets all alarms anew, for a clock whose time or rate has changed. */
  rearm(): void {
    this.#life?.rearm();
  }

  /** The local times of the armed timers. */
  get timers(): ReadonlyMap<number, number> {
    return new Map([...(this.#life?.dueUs ?? []).entries()].filter(([, atUs]) => atUs !== NEVER));
  }

  /** Fires this timer if it is due, and sets its alarm again if it is not. For a driver that does not keep `ring`. */
  fire(timer: number): void {
    this.#life?.fire(timer);
  }
}

interface Written {
  readonly token: Token;
  durable: boolean;
}

interface Held<M> {
  readonly to: NodeId;
  readonly message: M;
  readonly after: Token;
}

/** What the simulator needs of a host for the deprecated members of `World` and `Disk`. */
export interface RunningNode<M, R, I> extends Effects<M, R, I> {
  /** The token of the newest durable record. */
  durable: Token;
  /** The tokens of the records that are not durable, oldest first. */
  readonly unsyncedTokens: readonly Token[];
  /** The messages that wait for a record. */
  readonly held: Fifo<Held<M>>;
}

/** A node from its start to its crash. Answers that come later find a life that has ended. */
class Life<M, R, I, N extends Node<M, R, I>> implements RunningNode<M, R, I> {
  readonly node: N;
  /** The local time of each timer. */
  readonly dueUs: number[] = [];
  live = true;
  readonly #id: NodeId;
  readonly #number: number;
  readonly #driver: HostDriver<M, R, I, N>;
  readonly #clock: HostClock;
  #random: Random | null = null;
  #stepping = false;
  readonly #timerInput = new AnyInput('timer');
  readonly #persistedInput = new AnyInput('persisted');
  /** Inputs that wait for the end of a step or of a sync. */
  readonly #inputs = new Fifo<AnyInput>();
  /** Records that are not durable, or follow one that is not. Oldest first. */
  readonly #written = new Fifo<Written>();
  durable: Token = 0;
  /** Messages that wait for a record. */
  readonly held = new Fifo<Held<M>>();
  /** The local time at which the clock calls for each timer. */
  readonly #alarmUs: number[] = [];

  constructor(id: NodeId, driver: HostDriver<M, R, I, N>, number: number) {
    this.#id = id;
    this.#number = number;
    this.#driver = driver;
    this.#clock = driver.clock;
    this.node = driver.create();
  }

  get unsyncedTokens(): readonly Token[] {
    return this.#written.toArray().map(({ token }) => token);
  }

  begin(): void {
    // Only changes of the clock while the node runs matter to it.
    this.#clock.wasSet?.();
    const input = new AnyInput('start');
    input.records = this.#driver.journal?.records() ?? [];
    this.give(input);
  }

  end(): void {
    for (let timer = 0; timer < this.dueUs.length; timer++) this.timer(timer, NEVER);
    this.live = false;
  }

  /** The most frequent inputs are filled anew for each step, unless they have to wait. */
  input(reused: AnyInput): AnyInput {
    return this.#stepping ? new AnyInput(reused.kind) : reused;
  }

  /** Steps the node with `input`, or keeps it until the current step ends. */
  give(input: AnyInput): void {
    if (this.#stepping) this.#inputs.push(input);
    else this.#run(input);
  }

  /** Steps the node with `first`, and then with all inputs that wait. */
  #run(first: AnyInput | undefined): void {
    this.#stepping = true;
    try {
      for (let input = first; input !== undefined && this.live; input = this.#inputs.shift()) this.#step(input);
    } catch (error) {
      // The state of a node that failed within a step is unknown.
      this.end();
      throw error;
    } finally {
      this.#stepping = false;
    }
  }

  #step(input: AnyInput): void {
    input.now = this.#clock.now();
    if (input.kind === 'timer' && !this.#expires(input.timer, input.now)) return;
    const wasSet = input.kind !== 'start' && this.#clock.wasSet?.() === true;
    if (input.kind === 'clock' && !wasSet) return;
    this.#driver.stepping?.(input as Input<M, R>);
    if (!wasSet || this.#tellClock(input)) synchronous(this.node.step(input as Input<M, R>, this), 'the `step` of a node');
    this.#driver.stepped?.(this.node);
  }

  /** Returns whether `next` is still to be given: a node that hears of its clock may set the timer that was due anew. */
  #tellClock(next: AnyInput): boolean {
    const dueUs = next.now;
    // Read again: the clock may have been set just after it was read.
    next.now = this.#clock.now();
    this.rearm();
    if (next.kind === 'clock') return true;
    if (next.kind === 'timer') this.dueUs[next.timer] = dueUs;
    const input = new AnyInput('clock');
    input.now = next.now;
    synchronous(this.node.step(input as Input<M, R>, this), 'the `step` of a node');
    return this.live && (next.kind !== 'timer' || this.#expires(next.timer, next.now));
  }

  // Timers. An alarm stays where it is when its timer is set to a later time: most timers are set many times before they fire.

  timer(timer: number, atUs: number): void {
    if (!this.live) return;
    if (this.dueUs[timer] === undefined) this.#addTimers(timer);
    this.dueUs[timer] = atUs;
    const alarmUs = this.#alarmUs[timer] as number;
    if (atUs < alarmUs || (atUs === NEVER && alarmUs !== NEVER)) this.#setAlarm(timer);
  }

  #addTimers(last: number): void {
    if (!Number.isInteger(last) || last < 0 || last >= MOST_TIMERS)
      throw new InvariantViolation('host-contract', `node ${this.#id} sets timer ${last}: number the timers from 0 to ${MOST_TIMERS - 1}`);
    while (this.dueUs.length <= last) {
      this.dueUs.push(NEVER);
      this.#alarmUs.push(NEVER);
    }
  }

  #setAlarm(timer: number): void {
    const atUs = this.dueUs[timer] as number;
    this.#alarmUs[timer] = atUs;
    this.#clock.alarm(timer, atUs, this.#ring);
  }

  rearm(): void {
    for (let timer = 0; timer < this.dueUs.length; timer++) if (this.dueUs[timer] !== NEVER) this.#setAlarm(timer);
  }

  /** An alarm is also early if the clock was set back. */
  readonly #ring = (timer: number): void => {
    this.give(new AnyInput('clock'));
    this.fire(timer);
  };

  fire(timer: number): void {
    const input = this.input(this.#timerInput);
    input.timer = timer;
    this.give(input);
  }

  /** The alarm of this timer has rung. Returns whether the timer is due, and disarms it if so. */
  #expires(timer: number, now: number): boolean {
    const dueUs = this.dueUs[timer] ?? NEVER;
    if (dueUs <= now) this.dueUs[timer] = NEVER;
    if (dueUs !== NEVER) this.#setAlarm(timer);
    return dueUs <= now;
  }

  // The journal, and the messages that wait for it.

  persist(token: Token, record: R): void {
    this.#write(token, record, false);
  }

  checkpoint(token: Token, record: R): void {
    this.#write(token, record, true);
  }

  #write(token: Token, record: R, checkpoint: boolean): void {
    if (!this.live) return;
    const written: Written = { token, durable: false };
    this.#written.push(written);
    const { journal } = this.#driver;
    if (journal === undefined) this.#persisted(written, false);
    else journal.write(record, checkpoint, (more) => this.#persisted(written, more === true));
  }

  /** Tells the node of all records that are durable together with everything before them. */
  #persisted(written: Written, more: boolean): void {
    written.durable = true;
    while (this.live && this.#written.first?.durable === true) {
      const input = this.#inputs.length > 0 ? new AnyInput('persisted') : this.input(this.#persistedInput);
      input.token = (this.#written.shift() as Written).token;
      this.durable = input.token;
      this.#inputs.push(input);
      if (this.held.length > 0) this.#release();
    }
    if (!more && !this.#stepping) this.#run(this.#inputs.shift());
  }

  #release(): void {
    for (let left = this.held.length; left > 0; left--) {
      const held = this.held.shift();
      if (held !== undefined) this.send(held.to, held.message, held.after);
    }
  }

  send(to: NodeId, message: M, after: Token): void {
    if (after > this.durable) this.held.push({ to, message, after });
    else if (this.live) this.#driver.send(to, message);
  }

  // Slow work. Only the first answer counts.

  #once(kind: AnyInput['kind'], token: Token, field: 'value' | 'signature' | 'valid'): (answer: unknown) => void {
    let answered = false;
    return (answer) => {
      if (answered) return;
      answered = true;
      const input = new AnyInput(kind);
      input.token = token;
      input[field] = answer;
      this.give(input);
    };
  }

  load(token: Token, query: Value): void {
    if (!this.live) return;
    if (this.#driver.load === undefined) this.#lacks('data to load');
    this.#driver.load(query, this.#once('loaded', token, 'value'));
  }

  sign(token: Token, content: Value, proof: Proof): void {
    if (!this.live) return;
    if (this.#driver.keys === undefined) this.#lacks('keys');
    this.#driver.keys.sign(content, proof, this.#once('signed', token, 'signature'));
  }

  verify(token: Token, signer: NodeId, content: Value, signature: Value, proof: Proof): void {
    if (!this.live) return;
    if (this.#driver.keys === undefined) this.#lacks('keys');
    this.#driver.keys.verify(signer, content, signature, proof, this.#once('verified', token, 'valid'));
  }

  // What the node tells others.

  request(to: NodeId | string, request: Request): void {
    if (!this.live) return;
    if (typeof to === 'string') this.#lacks(`a module at port ${to}`);
    if (this.#driver.request === undefined) this.#lacks('links for requests');
    this.#driver.request(to, request);
  }

  reply(to: NodeId, reply: Reply): void {
    if (this.live) this.#driver.reply?.(to, reply);
  }

  indicate(indication: I): void {
    if (this.live) this.#driver.indicate?.(indication);
  }

  belief(kind: BeliefKind, value: Value, epoch: number): void {
    if (this.live) this.#driver.belief?.(kind, value, epoch);
  }

  choose(n: number): number {
    if (this.#driver.choose !== undefined) return this.#driver.choose(n);
    this.#random ??= new Random(this.#driver.seed ?? 0, 'choose', this.#id, this.#number);
    return this.#random.below(n);
  }

  #lacks(what: string): never {
    throw new InvariantViolation('host-contract', `node ${this.#id} asks for ${what}, and its host has none`);
  }
}
