/**
 * A program as a node of the simulated world. The step contract is synchronous, and so is this: whatever an input sets
 * off in JavaScript runs out within `step`.
 */

import {
  type Effects,
  type Input,
  InvariantViolation,
  type Node,
  type NodeId,
  type Reply,
  type Request,
  type Token,
} from '../../../base/core/index.ts';
import type { Printed } from '../../../simulator/index.ts';
import type { Middlebox, Wiring } from '../faults/middlebox.ts';
import { setWorkingDirectory, workingDirectoryOf } from '../runtime/container/working-directory.ts';
import { diskOf } from '../runtime/disk/disks.ts';
import { mount, mountForChild } from '../runtime/disk/file-system.ts';
import { Host, type HostOptions } from '../runtime/network/host.ts';
import { type Addressed, answerToStranger } from '../runtime/network/kernel.ts';
import type { Segment } from '../runtime/network/segment.ts';
import { placeOn } from '../runtime/network/tcp-handle.ts';
import { type Diagnostics, Life, type Listener, outside, refusal } from '../runtime/process/life.ts';
import { type ProcessTable, processTableOf } from '../runtime/process/process-table.ts';
import type { Wiretap } from '../runtime/process/wiretap.ts';
import { USUAL_CLOCK, type WallClocks } from '../runtime/time/wall-clock.ts';
import { Complaints } from './complaints.ts';
import { programEnded } from './violations.ts';

type Out = Effects<Segment, null, Printed>;

export interface Program extends HostOptions {
  readonly id: NodeId;
  readonly name: string;
  readonly service?: string;
  readonly env: { readonly [name: string]: string };
  /** Nodes by their names. */
  readonly names: ReadonlyMap<string, NodeId>;
  readonly listener?: Listener;
  readonly diagnostics?: Diagnostics;
  readonly wiretap?: Wiretap | null;
  /** Absent: it has the usual date. */
  readonly clocks?: WallClocks;
  /** Gives it other random numbers than a node with its id has in this seed. */
  readonly salt?: number;
  /** What the process does first. */
  start(life: Life): void;
  /** Returns what stands between the process and the network, if anything does. */
  attach?(wiring: Wiring): Middlebox | undefined;
  /** The process has ended by itself. Returns false if it is not restarted. Absent: its end is a violation. */
  ended?: (() => boolean) | undefined;
  /** Of a client: what an operation does. Always answered, once. */
  ask?(life: Life, request: Request, answer: (reply: Omit<Reply, 'id' | 'session'>) => void): void;
}

const WAKE = 0;

function settleChild(child: Life, parent: Life): void {
  mountForChild(child, parent);
  setWorkingDirectory(child, workingDirectoryOf(parent));
}

export class NodeOfProgram implements Node<Segment, null, Printed> {
  readonly #program: Program;
  #life: Life | null = null;
  #table: ProcessTable | null = null;
  #host: Host | null = null;
  #middlebox: Middlebox | undefined;
  /** Valid while a step runs, and only then does any code of the program run. */
  #out: Out | null = null;
  /** What waits for an fsync: the simulator's own disk tells how long that takes. */
  readonly #syncing = new Map<Token, () => void>();
  #syncs: Token = 0;
  #hasEnded = false;

  constructor(program: Program) {
    this.#program = program;
  }

  step(input: Input<Segment, null>, out: Out): void {
    this.#out = out;
    const life = this.#life ?? this.#begin(input.now, out);
    if (this.#hasEnded) {
      const answer = input.kind === 'message' ? answerToStranger(input.message) : null;
      if (input.kind === 'message' && answer !== null) out.send(input.from, answer, 0);
      return;
    }
    const table = this.#table as ProcessTable;
    life.nowUs = Math.max(life.nowUs, input.now);
    table.advance();
    if (input.kind === 'message') this.#receive(life, input.from, input.message);
    else if (input.kind === 'request') this.#ask(life, input.request);
    else if (input.kind === 'persisted') this.#synced(life, input.token);
    let dueUs = table.hasChildren ? table.runDue() : life.runDue();
    this.#noticeIdle(life);
    const { hasChildren } = table;
    if (hasChildren) dueUs = table.runDue();
    diskOf(this.#program.id).settle();
    const why = refusal();
    if (why !== null) throw why;
    if (life.ended === null) return out.timer(WAKE, life.isSupervised && !hasChildren ? life.nextUs : dueUs);
    const { ended, service = 'default' } = this.#program;
    if (ended === undefined) throw programEnded(life.name, service, life.ended);
    this.#hasEnded = true;
    if (!ended()) for (const { to, message } of this.killed()) out.send(to, message, 0);
  }

  #begin(now: number, out: Out): Life {
    const { id, name, env, names, listener, diagnostics = new Complaints(), wiretap = null, salt = 0 } = this.#program;
    const life = new Life(name, env, (out.choose(2 ** 32) + salt) % 2 ** 32, now, listener);
    this.#life = life;
    this.#table = processTableOf(life);
    this.#table.listeners.push({ started: settleChild });
    life.clock = this.#program.clocks?.of(name) ?? USUAL_CLOCK;
    life.timeOriginMs += life.clock.offsetMs;
    life.diagnostics = diagnostics;
    life.wiretap = wiretap;
    // `process.exit` only throws here, so code may run on after it.
    life.isSupervised = this.#program.ended !== undefined;
    life.onEnded = () => outside(() => diskOf(id).close());
    life.onLine = (text) => void (life.hasExited || this.#out?.indicate({ kind: 'x-printed', text }));
    const send = (to: NodeId, segment: Segment): void => void (life.hasExited || this.#out?.send(to, segment, 0));
    const middlebox = this.#program.attach?.({ life, host: () => host, send, deliver: (from, segment) => host.receive(from, segment) });
    const host: Host = new Host(id, names, life, middlebox?.send.bind(middlebox) ?? send, this.#program);
    [this.#host, this.#middlebox] = [host, middlebox];
    placeOn(life, host);
    mount(life, diskOf(id), (done) => this.#sync(done));
    life.run(() => this.#program.start(life));
    return life;
  }

  #noticeIdle(life: Life): void {
    const isIdle = (): boolean => this.#host?.isIdle === true && this.#syncing.size === 0 && !life.hasWork;
    const { onIdle } = life;
    if (onIdle === null || !isIdle() || life.hasExited) return;
    if (life.isSupervised) life.run(() => process.emit('beforeExit', Number(process.exitCode ?? 0)));
    if (!isIdle()) return;
    life.onIdle = null;
    life.run(onIdle);
  }

  #receive(life: Life, from: NodeId, segment: Segment): void {
    // About half of all segments. No code of the program sees one, so its globals need not be put in place.
    const receiver = this.#middlebox ?? this.#host;
    if (segment.kind === 'ack') receiver?.receive(from, segment);
    else life.run(() => receiver?.receive(from, segment));
  }

  #sync(done: () => void): void {
    this.#syncing.set(++this.#syncs, done);
    this.#out?.checkpoint(this.#syncs, null);
  }

  #synced(life: Life, token: Token): void {
    const done = this.#syncing.get(token);
    this.#syncing.delete(token);
    if (done !== undefined) life.run(done);
  }

  #ask(life: Life, request: Request): void {
    const { id, session } = request;
    life.run(() => this.#program.ask?.(life, request, (reply) => this.#out?.reply(0, { id, session, ...reply })));
  }

  /** Returns the resets of the killed process's connections. */
  killed(): readonly Addressed[] {
    return this.#host?.killed(this.#hasEnded) ?? [];
  }

  clone(): never {
    throw new InvariantViolation('host-contract', 'a running program cannot be copied');
  }

  /** Its memory is its own: no state to compare. */
  encode(): void {}
}
