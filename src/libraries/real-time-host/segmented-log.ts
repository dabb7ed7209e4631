/**
 * An append-only log of binary records in preallocated segment files. Records that arrive during a write share the next
 * fdatasync (group commit). The next segment is prepared ahead of time, so a full disk shows while there is still room to write.
 * A full disk makes records wait. Any other error ends the log: after a failed fdatasync nobody knows what the file holds.
 */

import { join } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { clearTimeout, performance, setTimeout } from '../../base/node/real-time.ts';
import { writeAtomically } from '../../base/node/write-atomically.ts';
import { type Files, isDiskFull, type OpenFile, systemFiles } from './files.ts';
import { END_FILE, type RecordPlace, type RecoveredLog, recoverLog } from './log-recovery.ts';
import {
  encodeFrame,
  encodeSegmentHeader,
  FRAME_HEADER_BYTES,
  frameBytes,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
  segmentName,
} from './log-segment.ts';

export interface SegmentedLogOptions {
  readonly dir: string;
  readonly files?: Files;
  /** The size of a segment. The first ones are smaller, so that a new log opens fast. Default: 8 MB. */
  readonly segmentBytes?: number | undefined;
  /** How often a full disk is tried again. Default: 250. */
  readonly retryMs?: number;
  /** Called during `open` with each stored record, oldest first. */
  onRecord(record: Buffer, place: RecordPlace): void;
  /** No record becomes durable any more. */
  onFailure(error: Error): void;
}

const FIRST_SEGMENT_BYTES = 256 * 1024;
const ZERO_FILL_BYTES = 1024 * 1024;
/** After this idle time, an empty frame records that the frame before it was complete. */
const SEAL_AFTER_MS = 1000;
const NO_RECORDS: readonly Uint8Array[] = [];

const largestSegment = (options: SegmentedLogOptions): number => options.segmentBytes ?? 8 * 1024 * 1024;

function createSegment(files: Files, dir: string, header: SegmentHeader): Promise<void> {
  return writeAtomically(files, join(dir, segmentName(header.number)), async (file) => {
    const zeros = Buffer.alloc(Math.min(header.size, ZERO_FILL_BYTES));
    for (let at = 0; at < header.size; at += zeros.length) await file.write(zeros.subarray(0, header.size - at), at);
    await file.write(encodeSegmentHeader(header), 0);
  });
}

export class SegmentedLog {
  /** The size of the torn frame that `open` erased. */
  readonly repairedBytes: number;
  readonly syncs = { count: 0, totalMs: 0, lastMs: 0 };
  readonly #options: SegmentedLogOptions;
  readonly #files: Files;
  readonly #segments: SegmentHeader[];
  readonly #scratch = Buffer.allocUnsafeSlow(512 * 1024);
  #file: OpenFile;
  #end: number;
  #spare: SegmentHeader | null;
  /** The oldest segment that the owner needs, and the one that the newest durable frame names. */
  #oldest: number;
  #durableOldest: number;
  #records: Uint8Array[] = [];
  #callbacks: ((segment: number) => void)[] = [];
  #writing: Promise<void> | null = null;
  #writingSinceMs = 0;
  #preparing: Promise<void> = Promise.resolve();
  #removing: Promise<void> = Promise.resolve();
  /** The bytes that the spare segment must have room for. */
  #neededBytes = 0;
  #noRoomForSpare = false;
  #noRoomForFrame = false;
  #sealed = true;
  #sealDue = false;
  readonly #sealTimer: NodeJS.Timeout;
  #closing: Promise<void> | null = null;
  #failed = false;

  private constructor(options: SegmentedLogOptions, files: Files, recovered: RecoveredLog, file: OpenFile) {
    this.#options = options;
    this.#files = files;
    this.#segments = recovered.segments;
    this.#spare = recovered.spare;
    this.#end = recovered.end;
    this.#oldest = recovered.oldest;
    this.#durableOldest = recovered.oldest;
    this.repairedBytes = recovered.repairedBytes;
    this.#file = file;
    this.#sealTimer = setTimeout(() => this.#seal(), SEAL_AFTER_MS).unref();
    if (this.#spare === null) this.#prepareSpare();
    this.#removeReleased();
  }

  /** Creates the log if `dir` has none. @throws LC_FILE with the file and the offset if it is damaged */
  static async open(options: SegmentedLogOptions): Promise<SegmentedLog> {
    const { dir, files = systemFiles } = options;
    await files.makeDirectory(dir);
    let recovered = await recoverLog(files, dir, options.onRecord);
    if (recovered === null) {
      const header = {
        number: 1,
        size: Math.min(FIRST_SEGMENT_BYTES, largestSegment(options)),
        logId: Math.floor(Math.random() * 2 ** 32),
      };
      await createSegment(files, dir, header);
      recovered = { segments: [header], spare: null, end: SEGMENT_HEADER_BYTES, oldest: 1, repairedBytes: 0 };
    }
    const file = await files.open(join(dir, segmentName((recovered.segments.at(-1) as SegmentHeader).number)), 'update');
    return new SegmentedLog(options, files, recovered, file);
  }

  /** The disk has no room for the next segment. Records are still written while they fit into the present one. */
  get full(): boolean {
    return this.#noRoomForSpare || this.#noRoomForFrame;
  }

  /** Records wait for room on the disk. */
  get blocked(): boolean {
    return this.#noRoomForFrame || (this.#noRoomForSpare && this.#neededBytes > 0);
  }

  /** How long the present write has taken so far. */
  get pendingMs(): number {
    return this.#writing === null ? 0 : performance.now() - this.#writingSinceMs;
  }

  get diskBytes(): number {
    return this.#segments.reduce((sum, { size }) => sum + size, this.#spare?.size ?? 0);
  }

  get #active(): SegmentHeader {
    return this.#segments[this.#segments.length - 1] as SegmentHeader;
  }

  /** Calls `done` with the record's segment once it is durable. `record` must not change until then. */
  append(record: Uint8Array, done: (segment: number) => void): void {
    if (this.#closing !== null) throw new LightconeError('LC_CLOSED', `the log in ${this.#options.dir} is closed`);
    if (this.#failed) return;
    this.#records.push(record);
    this.#callbacks.push(done);
    this.#writing ??= this.#writeAll();
  }

  /** Deletes the segments before `segment`, in the background. After a crash, their records may be read once more. */
  release(segment: number): void {
    const oldest = Math.min(segment, this.#active.number);
    if (oldest <= this.#oldest || this.#closing !== null) return;
    this.#oldest = oldest;
    this.#sealed = false;
    this.#seal();
  }

  /** Finishes the appended records, unless the disk is full. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.#writing;
    this.#seal();
    await this.#writing;
    clearTimeout(this.#sealTimer);
    await this.#preparing;
    await this.#removing;
    await this.#file.close().catch(() => {});
    if (this.#failed) return;
    const end = Buffer.from(`${this.#active.number} ${this.#end}\n`);
    // On a full disk the older mark stays, which is still a lower bound.
    await writeAtomically(this.#files, join(this.#options.dir, END_FILE), (file) => file.write(end, 0)).catch(() => {});
  }

  #seal(): void {
    if (this.#sealed || this.#failed) return;
    this.#sealDue = true;
    this.#writing ??= this.#writeAll();
  }

  async #writeAll(): Promise<void> {
    this.#writingSinceMs = performance.now();
    // Records of the same turn share a frame.
    await null;
    try {
      while (!this.#failed && (this.#records.length > 0 || this.#sealDue)) {
        const records = this.#records;
        const callbacks = this.#callbacks;
        this.#records = [];
        this.#callbacks = [];
        this.#sealDue = false;
        this.#writingSinceMs = performance.now();
        // Each frame leaves room for the one that ends the segment.
        const bytes = frameBytes(records) + FRAME_HEADER_BYTES;
        if (this.#end + bytes > this.#active.size) await this.#startSegment(bytes);
        await this.#writeFrame(records, false);
        this.#sealed = records.length === 0;
        if (!this.#sealed) this.#sealTimer.refresh();
        for (const done of callbacks) done(this.#active.number);
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#writing = null;
  }

  async #writeFrame(records: readonly Uint8Array[], continues: boolean): Promise<void> {
    const oldest = this.#oldest;
    const frame = encodeFrame(this.#scratch, this.#active, this.#end, records, oldest, continues);
    for (;;) {
      const startMs = performance.now();
      try {
        await this.#file.write(frame, this.#end);
        await this.#file.sync();
      } catch (error) {
        // A copy-on-write file system needs room even to overwrite. Writing again also renews pages that a failed sync dropped.
        if (!isDiskFull(error)) throw error;
        this.#noRoomForFrame = true;
        await this.#waitForRoom(error);
        continue;
      }
      this.syncs.count++;
      this.syncs.lastMs = performance.now() - startMs;
      this.syncs.totalMs += this.syncs.lastMs;
      break;
    }
    this.#noRoomForFrame = false;
    this.#end += frame.length;
    if (oldest === this.#durableOldest) return;
    this.#durableOldest = oldest;
    this.#removeReleased();
  }

  async #startSegment(bytes: number): Promise<void> {
    this.#neededBytes = SEGMENT_HEADER_BYTES + bytes;
    await this.#preparing;
    if (!this.#failed && (this.#spare === null || this.#spare.size < this.#neededBytes)) await this.#prepareSpare();
    const spare = this.#spare;
    if (spare === null || this.#failed)
      throw new LightconeError('LC_DISK_FULL', `${this.#options.dir} has no room for the next log segment`);
    this.#neededBytes = 0;
    await this.#writeFrame(NO_RECORDS, true);
    const finished = this.#file;
    this.#file = await this.#files.open(join(this.#options.dir, segmentName(spare.number)), 'update');
    this.#segments.push(spare);
    this.#spare = null;
    this.#end = SEGMENT_HEADER_BYTES;
    await finished.close();
    if (this.#closing === null) this.#prepareSpare();
  }

  #prepareSpare(): Promise<void> {
    this.#spare = null;
    this.#preparing = this.#createSpare().catch((error) => {
      if (!isDiskFull(error)) this.#fail(error);
    });
    return this.#preparing;
  }

  async #createSpare(): Promise<void> {
    const { number, size, logId } = this.#active;
    while (this.#spare === null) {
      const usual = Math.min(size * 2, largestSegment(this.#options));
      const header = { number: number + 1, size: Math.max(usual, this.#neededBytes), logId };
      try {
        await createSegment(this.#files, this.#options.dir, header);
        this.#spare = header;
        this.#noRoomForSpare = false;
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        this.#noRoomForSpare = true;
        await this.#waitForRoom(error);
      }
    }
  }

  /** Throws `error` if the log ends meanwhile. */
  async #waitForRoom(error: unknown): Promise<void> {
    if (this.#closing === null) await new Promise((resolve) => setTimeout(resolve, this.#options.retryMs ?? 250));
    if (this.#closing !== null || this.#failed) throw error;
  }

  /** Oldest first and one at a time, so that a crash leaves no gap. */
  #removeReleased(): void {
    const { dir } = this.#options;
    const remove = async (): Promise<void> => {
      while (!this.#failed && (this.#segments[0] as SegmentHeader).number < this.#durableOldest) {
        await this.#files.remove(join(dir, segmentName((this.#segments[0] as SegmentHeader).number)));
        await this.#files.syncDirectory(dir);
        this.#segments.shift();
      }
    };
    this.#removing = this.#removing.then(remove).catch((error) => this.#fail(error));
  }

  #fail(error: unknown): void {
    if (this.#failed) return;
    this.#failed = true;
    if (this.#closing === null) this.#options.onFailure(error as Error);
  }
}
