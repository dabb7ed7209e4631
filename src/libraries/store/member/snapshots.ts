/**
 * When snapshots are written, sent and received, and how much of the log stays in memory. Raft knows only a snapshot's index. A
 * leader keeps the entries that a follower will need after its transfer, up to a limit, so one transfer is enough under load.
 */
import type { RaftMessage, Snapshot } from '../../../protocols/raft/index.ts';
import { isDiskFull } from '../../real-time-host/index.ts';
import { type Applier, entryBytes } from './applier.ts';
import type { Connection, FrameHandler } from './connection.ts';
import type { Consensus } from './consensus.ts';
import type { MemberMachine } from './contract.ts';
import { raftSnapshot } from './log-records.ts';
import type { Peers } from './peers.ts';
import { slicesOf } from './snapshot-file.ts';
import { SnapshotReceiver, sendSnapshot } from './snapshot-transfer.ts';
import type { MemberStorage } from './storage.ts';

export interface SnapshotsOptions {
  readonly consensus: Consensus;
  readonly storage: MemberStorage;
  readonly peers: Peers;
  readonly applier: Applier<unknown>;
  readonly machine: MemberMachine<unknown>;
  readonly afterBytes: number;
  log(line: string): void;
  failed(error: Error): void;
}

const RETRY_WRITE_TICKS = 50;
const MAX_RETRY_SEND_TICKS = 100;
/** For a follower that catches up, the leader keeps this much of the log before its snapshot, or twice the state. */
const MIN_CATCH_UP_BYTES = 128 * 1024 * 1024;

interface Transfer {
  /** Set when it has failed: when Raft is told, and tries again. */
  retryAtTick: number | null;
  readonly failures: number;
}

export class Snapshots {
  written = 0;
  sent = 0;
  received = 0;
  readonly #options: SnapshotsOptions;
  readonly #transfers = new Map<number, Transfer>();
  readonly #work = new Set<Promise<unknown>>();
  #incoming: Connection | null = null;
  #writing: Promise<unknown> | null = null;
  #writeAtTick = 0;
  /** `applier.bytes` and the size of the state at the newest snapshot. */
  #appliedBytes = 0;
  #stateBytes: number | null = null;
  /** The index of the snapshot for which the log was last trimmed as far as it ever will be. */
  #trimmedFor = 0;
  #ticks = 0;
  #stopped = false;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
  }

  /** Resolves when no file is open. The peers must be closed. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.allSettled(this.#work);
  }

  installed(): void {
    this.#appliedBytes = this.#options.applier.bytes;
    this.#stateBytes = null;
  }

  /** Starts a snapshot if the log has outgrown the state. A state that grows as fast as the log counts with its earlier size. */
  writeIfDue(): void {
    const { applier, machine, afterBytes } = this.#options;
    if (this.#writing || applier.restoring !== null || this.#stopped) return;
    this.#stateBytes ??= machine.sizeBytes;
    const logBytes = applier.bytes - this.#appliedBytes;
    if (logBytes < afterBytes || logBytes < Math.min(this.#stateBytes, machine.sizeBytes) || this.#ticks < this.#writeAtTick) return;
    this.#writing = this.#track(this.#write(), (error) => {
      this.#writing = null;
      if (error === null || this.#stopped) return;
      if (!isDiskFull(error)) return this.#options.failed(error);
      if (this.#writeAtTick === 0) this.#options.log('the disk has no room for a snapshot: the log grows until there is room');
      this.#writeAtTick = this.#ticks + RETRY_WRITE_TICKS;
    });
  }

  /** Replaces the log by a snapshot now. False if none was written, as on a full disk. */
  async writeNow(): Promise<boolean> {
    const { applier, storage } = this.#options;
    const { index } = applier;
    await this.#writing;
    if (storage.snapshotIndex >= index) return true;
    this.#appliedBytes = Number.NEGATIVE_INFINITY;
    this.#writeAtTick = Math.min(this.#writeAtTick, this.#ticks);
    this.writeIfDue();
    await this.#writing;
    return storage.snapshotIndex >= index;
  }

  tick(): void {
    this.#ticks++;
    for (const [node, transfer] of this.#transfers) {
      if (transfer.retryAtTick !== this.#ticks) continue;
      this.#options.consensus.order({ type: 'report-snapshot', node, ok: false });
    }
    this.writeIfDue();
    if (this.#ticks % 10 === 0) this.#trimLog();
  }

  /** Carries out Raft's `snap` message. It replaces an earlier transfer to the same member. */
  send(to: number, message: RaftMessage): void {
    const { consensus, peers, storage, log } = this.#options;
    const transfer: Transfer = { retryAtTick: null, failures: (this.#transfers.get(to)?.failures ?? -1) + 1 };
    this.#transfers.set(to, transfer);
    const isCurrent = (): boolean => !this.#stopped && this.#transfers.get(to) === transfer;
    const wanted = (): boolean => isCurrent() && consensus.leads && consensus.raft.progress(to)?.state === 'snapshot';
    this.#track(sendSnapshot(peers, storage, to, message, wanted), (error) => {
      if (!isCurrent()) return;
      if (error === null) {
        this.sent++;
        this.#transfers.delete(to);
        log(`sent the snapshot at index ${message.snapshot?.index} to member ${to}`);
        consensus.order({ type: 'report-snapshot', node: to, ok: true });
        return;
      }
      transfer.retryAtTick = this.#ticks + Math.min(2 ** transfer.failures, MAX_RETRY_SEND_TICKS);
      if (transfer.failures % 10 === 0 && wanted()) log(`could not send a snapshot to member ${to}: ${error.message}`);
      // The file is damaged. The state in memory is not, so a new snapshot mends it.
      if ((error as NodeJS.ErrnoException).code === 'LC_FILE') this.#appliedBytes = Number.NEGATIVE_INFINITY;
    });
  }

  /** One transfer at a time: a new one comes from a newer leader, or replaces one that is stuck. */
  receive(from: number, connection: Connection): FrameHandler {
    const { consensus, storage, log } = this.#options;
    this.#incoming?.destroy();
    this.#incoming = connection;
    return new SnapshotReceiver(connection, async (message, slices) => {
      const { index } = message.snapshot as Snapshot;
      const stored = storage.writeSnapshot(index, slices);
      this.#track(stored, (error) => {
        if (isDiskFull(error)) log(`the disk has no room for the snapshot from member ${from}`);
        else if (error !== null && 'syscall' in error) this.#options.failed(error);
      });
      const { bytes } = await stored;
      this.received++;
      log(`received the snapshot at index ${index} (${bytes} bytes) from member ${from}`);
      consensus.receive(from, message);
    });
  }

  #track(work: Promise<unknown>, done: (error: Error | null) => void): Promise<unknown> {
    const tracked = work.then(() => done(null), done).finally(() => this.#work.delete(tracked));
    this.#work.add(tracked);
    return tracked;
  }

  async #write(): Promise<void> {
    const { applier, machine, storage, consensus } = this.#options;
    const { index, term, roster, bytes } = applier;
    const stateBytes = machine.sizeBytes;
    const isObsolete = (): boolean => this.#stopped || (consensus.raft.log.snapshot?.index ?? 0) > index;
    const pinned = machine.snapshot();
    const next = (): Uint8Array | null => {
      if (isObsolete()) throw new Error('the snapshot is obsolete');
      return pinned.next();
    };
    try {
      await storage.writeSnapshot(index, slicesOf({ next }));
    } catch (error) {
      if (!isObsolete()) throw error;
    } finally {
      pinned.close();
    }
    if (isObsolete()) return;
    storage.adoptSnapshot(index, term, roster);
    consensus.raft.offerSnapshot(raftSnapshot(index, term, roster));
    this.#appliedBytes = bytes;
    this.#stateBytes = stateBytes;
    this.#writeAtTick = 0;
    this.written++;
    this.#trimLog();
  }

  /** The lowest index, from `from` down to `floor`, after which the log up to `from` has about `bytes`. */
  #indexBefore(from: number, floor: number, bytes: number): number {
    const { log } = this.#options.consensus.raft;
    let index = from;
    for (let left = bytes; index > floor && left > 0; index--) left -= entryBytes(log.entry(index));
    return index;
  }

  #trimLog(): void {
    const { consensus, peers, machine, afterBytes } = this.#options;
    const { log, members } = consensus.raft;
    const snapshotIndex = log.snapshot?.index ?? 0;
    if (snapshotIndex === this.#trimmedFor) return;
    const usual = this.#indexBefore(snapshotIndex, log.base, afterBytes / 4);
    let base = usual;
    for (const { id, state, match, next } of consensus.leads ? members : []) {
      const needed = state === 'replicate' ? match : next - 1;
      if (needed >= base || needed < log.base || !peers.isConnected(id)) continue;
      if (this.#indexBefore(snapshotIndex, needed, Math.max(MIN_CATCH_UP_BYTES, 2 * machine.sizeBytes)) === needed) base = needed;
    }
    log.compactTo(base);
    if (base === usual) this.#trimmedFor = snapshotIndex;
  }
}
