/**
 * The writes that wait on this member. Commands that arrive together share one log entry. A batch is sent for one term, and the
 * leader takes it only in that term. So when an entry of a later term is applied, an unanswered batch is certainly lost, and is
 * sent again: a change of leader delays writes, but neither fails nor repeats them.
 */

import { Writer } from '../../../base/core/index.ts';
import { setImmediate } from '../../../base/node/real-time.ts';
import { callSafely } from './callbacks.ts';
import { MemberError, type MemberErrorReason } from './contract.ts';

export type ProposalCallback<Result> = (error: MemberError | null, result?: Result) => void;

export const MAX_COMMAND_BYTES = 16 * 1024 * 1024;
const MAX_WAITING_BYTES = 64 * 1024 * 1024;
const MAX_WAITING_COMMANDS = 50_000;
const BATCH_BYTES = 256 * 1024;
const BATCH_COMMANDS = 512;
/** While this many batches are under way, further commands gather in the next one. Full batches do not wait so soon. */
const BATCHES_UNDER_WAY = 2;
const FULL_BATCHES_UNDER_WAY = 8;

export interface ProposalRoute {
  /** Returns the term for which the batch was sent, or 0 if it was certainly not sent. It may call `refused`. */
  send(id: number, batch: Uint8Array): number;
  /** Why a batch that was never sent has timed out. */
  whyUnsent(): MemberErrorReason;
}

class Batch<Result> {
  readonly commands: Uint8Array[] = [];
  readonly callbacks: ProposalCallback<Result>[] = [];
  readonly deadlineTick: number;
  bytes = 0;
  term = 0;
  sentAtTick = 0;
  /** A snapshot was installed since it was sent, and may contain it. */
  untraceable = false;

  constructor(deadlineTick: number) {
    this.deadlineTick = deadlineTick;
  }

  get full(): boolean {
    return this.bytes >= BATCH_BYTES || this.commands.length >= BATCH_COMMANDS;
  }
}

export class Proposals<Result> {
  /** The number of commands without an answer. */
  count = 0;
  readonly #route: ProposalRoute;
  readonly #timeoutTicks: number;
  readonly #sent = new Map<number, Batch<Result>>();
  #unsent: Batch<Result>[] = [];
  #open: Batch<Result> | null = null;
  #writer = new Writer(16 * 1024);
  #bytes = 0;
  #lastId = 0;
  #ticks = 0;
  #appliedTerm = 0;
  #scheduled = false;
  /** The leader has refused a batch. The next tick or leader ends the pause. */
  #paused = false;

  constructor(route: ProposalRoute, timeoutTicks: number) {
    this.#route = route;
    this.#timeoutTicks = timeoutTicks;
  }

  /** Returns false if too much is waiting. */
  add(command: Uint8Array, done: ProposalCallback<Result>): boolean {
    if (this.count >= MAX_WAITING_COMMANDS || this.#bytes + command.length > MAX_WAITING_BYTES) return false;
    if (this.#open === null || this.#open.full) {
      this.#open = new Batch(this.#ticks + this.#timeoutTicks);
      this.#unsent.push(this.#open);
    }
    this.#open.commands.push(command);
    this.#open.callbacks.push(done);
    this.#open.bytes += command.length;
    this.#bytes += command.length;
    this.count++;
    this.#schedule();
    return true;
  }

  /** There may be a leader now. */
  resume(): void {
    this.#paused = false;
    this.#schedule();
  }

  applied(id: number, results: readonly Result[]): void {
    const batch = this.#sent.get(id);
    if (batch === undefined) return;
    this.#sent.delete(id);
    this.#forget(batch);
    for (let i = 0; i < batch.callbacks.length; i++) callSafely(batch.callbacks[i] as ProposalCallback<Result>, null, results[i]);
    this.#schedule();
  }

  /** An entry of `term` was applied. */
  reachedTerm(term: number): void {
    if (term === this.#appliedTerm) return;
    this.#appliedTerm = term;
    for (const [id, batch] of [...this.#sent].reverse()) {
      if (batch.term >= term || !this.#sent.delete(id)) continue;
      if (batch.untraceable) this.#fail(batch, 'leader-changed');
      else this.#unsent.unshift(batch);
    }
    this.resume();
  }

  snapshotInstalled(): void {
    for (const batch of this.#sent.values()) batch.untraceable = true;
  }

  /** The batch was not appended. Without a reason, it is sent again. */
  refused(id: number, reason: MemberErrorReason | null): void {
    const batch = this.#sent.get(id);
    if (batch === undefined) return;
    this.#sent.delete(id);
    if (reason === null) {
      batch.untraceable = false;
      this.#unsent.unshift(batch);
      this.#paused = true;
    } else this.#fail(batch, reason);
    this.#schedule();
  }

  tick(): void {
    this.#ticks++;
    // The commands of a batch share their deadline.
    this.#open = null;
    for (const [id, batch] of this.#sent) if (batch.deadlineTick < this.#ticks && this.#sent.delete(id)) this.#fail(batch, 'timeout');
    const expired = this.#unsent.filter((batch) => batch.deadlineTick < this.#ticks);
    if (expired.length > 0) this.#unsent = this.#unsent.filter((batch) => batch.deadlineTick >= this.#ticks);
    for (const batch of expired) this.#fail(batch, this.#route.whyUnsent());
    this.resume();
  }

  stop(): void {
    const sent = [...this.#sent.values()];
    const unsent = this.#unsent;
    this.#sent.clear();
    this.#unsent = [];
    this.#open = null;
    for (const batch of sent) this.#fail(batch, 'leader-changed');
    for (const batch of unsent) this.#fail(batch, 'stopped');
  }

  #forget(batch: Batch<Result>): void {
    this.count -= batch.commands.length;
    this.#bytes -= batch.bytes;
  }

  #fail(batch: Batch<Result>, reason: MemberErrorReason): void {
    this.#forget(batch);
    const error = new MemberError(reason);
    for (const done of batch.callbacks) callSafely(done, error);
  }

  #schedule(): void {
    if (this.#scheduled || this.#paused || this.#unsent.length === 0) return;
    this.#scheduled = true;
    setImmediate(this.#sendWaiting);
  }

  /** A batch that was lost on its way must not hold up the others until its time-out. */
  #underWay(): number {
    let count = 0;
    for (const { sentAtTick } of this.#sent.values()) if (this.#ticks - sentAtTick <= 2) count++;
    return count;
  }

  readonly #sendWaiting = (): void => {
    this.#scheduled = false;
    for (let batch = this.#unsent[0]; batch !== undefined && !this.#paused; batch = this.#unsent[0]) {
      if (this.#underWay() >= (this.#unsent.length > 1 ? FULL_BATCHES_UNDER_WAY : BATCHES_UNDER_WAY)) return;
      this.#unsent.shift();
      if (batch === this.#open) this.#open = null;
      const w = this.#writer;
      w.reset();
      for (const command of batch.commands) {
        w.uint(command.length);
        w.raw(command);
      }
      const id = ++this.#lastId;
      batch.sentAtTick = this.#ticks;
      this.#sent.set(id, batch);
      batch.term = this.#route.send(id, w.bytes.subarray(0, w.length));
      if (batch.term === 0) this.refused(id, null);
      if (w.bytes.length > 4 * BATCH_BYTES) this.#writer = new Writer(BATCH_BYTES);
    }
  };
}
