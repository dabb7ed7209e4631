/**
 * Frees space on a member's disk, also when it is full. Only a snapshot lets the log go, and both the snapshot and the deletes and
 * the compaction before it need room. So a file holds some room back, like CockroachDB's ballast. It is given up for a compaction
 * or a defragmentation on a full disk, and the member then refuses writes that add data until that room is free again.
 */
import { randomBytes } from 'node:crypto';
import { appendFile, rm, stat, statfs, truncate } from 'node:fs/promises';
import { setTimeout } from '../../../base/node/real-time.ts';
import { reservePath } from '../member/index.ts';
import type { ServerConfig } from './config.ts';
import type { ReplicatedStore } from './replicated-store.ts';

const MIB = 1024 ** 2;
/** For the next segment of the log and a small snapshot. Half the size of the state is added. */
const BASE_RESERVE_BYTES = 24 * MIB;
const MAX_SHARE_OF_DISK = 1 / 4;
const GROWTH_PER_TICK_BYTES = 8 * MIB;
/** The log tries a full disk again four times a second. */
const ROOM_POLLS = 20;
const ROOM_POLL_MS = 100;

export class DiskSpace {
  reserveBytes = 0;
  readonly #store: ReplicatedStore;
  readonly #keepsReserve: boolean;
  readonly #dir: string;
  readonly #path: string;
  readonly #log: (line: string) => void;
  #releasedBytes = 0;
  #compacted: number;
  /** Changes of the reserve run one after the other. */
  #changing: Promise<void> = Promise.resolve();
  #isTicking = false;

  constructor(store: ReplicatedStore, { dir, keepsDiskReserve = false }: ServerConfig, log: (line: string) => void) {
    this.#store = store;
    this.#keepsReserve = keepsDiskReserve;
    this.#dir = dir;
    this.#path = reservePath(dir);
    this.#log = log;
    this.#compacted = store.state.keys.compacted;
  }

  async tick(): Promise<void> {
    if (this.#isTicking) return;
    this.#isTicking = true;
    const { member, state, isShortOfSpace } = this.#store;
    const wasCompacted = state.keys.compacted > this.#compacted;
    this.#compacted = state.keys.compacted;
    if (wasCompacted && (isShortOfSpace || member.stats.diskFull)) await this.defragment();
    if (this.#keepsReserve) await this.#change(() => this.#adjust());
    this.#isTicking = false;
  }

  /** On a full disk, gives up the reserve and waits until the log has noticed the room. */
  async makeRoom(): Promise<void> {
    const { member } = this.#store;
    if (!member.stats.diskFull) return;
    await this.#change(() => this.#release());
    for (let polls = 0; polls < ROOM_POLLS && this.#store.isShortOfSpace && member.stats.diskFull; polls++)
      await new Promise((resolve) => setTimeout(resolve, ROOM_POLL_MS));
  }

  /** Replaces the log and the old snapshot by a snapshot of what is left. False if there is no room for it. */
  async defragment(): Promise<boolean> {
    const { member, machine } = this.#store;
    await this.makeRoom();
    await new Promise<void>((resolve) => machine.sweep(resolve));
    if (await member.writeSnapshot()) return true;
    await this.#change(() => this.#release());
    return await member.writeSnapshot();
  }

  /** A failure leaves the reserve as it is. The member itself reports a disk that is full or broken. */
  #change(change: () => Promise<void>): Promise<void> {
    this.#changing = this.#changing.then(change).catch(() => {});
    return this.#changing;
  }

  async #release(): Promise<void> {
    const { size } = await stat(this.#path);
    this.#store.isShortOfSpace = true;
    this.#releasedBytes = size;
    await rm(this.#path);
    this.reserveBytes = 0;
    this.#log(`uses its reserve of ${Math.round(size / MIB)} MiB: it takes deletes and compactions, but no new data until space is freed`);
  }

  async #adjust(): Promise<void> {
    const store = this.#store;
    const held = await stat(this.#path).then(
      ({ size }) => size,
      () => 0,
    );
    this.reserveBytes = held;
    if (store.member.stats.diskFull) return;
    const { bavail, blocks, bsize } = await statfs(this.#dir);
    const free = bavail * bsize;
    if (store.isShortOfSpace) {
      if (free < this.#releasedBytes) return;
      store.isShortOfSpace = false;
      this.#log('has space again, and takes all writes');
    }
    const wanted = Math.floor(Math.min(BASE_RESERVE_BYTES + store.state.sizeBytes / 2, blocks * bsize * MAX_SHARE_OF_DISK));
    if (held > 2 * wanted) return await truncate(this.#path, wanted);
    // The reserve never takes more than it leaves free.
    const growth = Math.floor(Math.min(wanted - held, (free - held) / 2, GROWTH_PER_TICK_BYTES) / MIB) * MIB;
    // Zeros would take no room on a file system that compresses.
    if (growth > 0) await appendFile(this.#path, randomBytes(growth), { mode: 0o600 });
  }
}
