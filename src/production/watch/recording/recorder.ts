/**
 * Keeps what was observed on the disk, for a day and within a bound. Writing never delays a look: if the disk is full or
 * too slow, looks are left out, and the next segment says so. Each line is handed to the system at once, so that the end
 * of the process loses nothing but the line that was being written.
 */
import { type FileHandle, open, readdir, readFile, rename, stat, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import type { Observation } from '../polling/observation.ts';
import { FolderLock } from './folder-lock.ts';
import {
  COMPRESSED,
  type Reason,
  reasons,
  type SegmentHeader,
  SegmentWriter,
  SHORTEST_GAP_MS,
  segmentName,
  segmentNumber,
} from './segment.ts';

export interface RecorderOptions {
  readonly folder: string;
  /** Default: 24 hours. */
  readonly keepMs?: number;
  /** Default: 256 MB. */
  readonly mostBytes?: number;
  /** The interval between observations. */
  readonly everyMs: number;
  /** Called once when writing fails. Also called with the gap when writing resumes, or after a restart. */
  readonly tell: (sentence: string) => void;
}

const RECORDER_FIELDS: OptionFields<RecorderOptions> = {
  folder: 'refuse',
  keepMs: { otherNames: ['retentionMs'] },
  mostBytes: { otherNames: ['maxBytes'] },
  everyMs: 'refuse',
  tell: 'refuse',
};

const DAY_MS = 86_400_000;
const MOST_BYTES = 256_000_000;
/** So many segments make up the bound, and the time that is kept. */
const PARTS = 24;
/** A segment is compressed in memory. */
const MOST_SEGMENT_BYTES = 16_000_000;
const RETRY_MS = 10_000;
const PARTIAL = '.partial';
/** Looks that may wait for the disk. */
const MOST_WAITING = 100;

const failures: { readonly [code: string]: string } = {
  ENOSPC: 'no space is left',
  EDQUOT: 'no space is left',
  EACCES: 'permission is denied',
  EEXIST: 'a file is in the way',
  LC_FILE: 'another watch records there',
};

interface Kept {
  readonly number: number;
  name: string;
  bytes: number;
  lastMs: number;
}

interface Open {
  readonly file: FileHandle;
  readonly writer: SegmentWriter;
  readonly firstMs: number;
  readonly kept: Kept;
}

export class Recorder {
  readonly #options: Required<RecorderOptions>;
  readonly #lock: FolderLock;
  #segments: Kept[] = [];
  #open: Open | null = null;
  #reason: Reason = 'start';
  #failedMs: number | null = null;
  /** When the last look was written, by this process or the one before. */
  #lastMs: number | null = null;
  #waiting = 0;
  #work: Promise<void> = Promise.resolve();

  /** Throws LC_FILE if another watch records in the folder. */
  constructor(options: RecorderOptions) {
    checkFields('Recorder', options, RECORDER_FIELDS);
    this.#options = { keepMs: DAY_MS, mostBytes: MOST_BYTES, ...options };
    this.#lock = new FolderLock(options.folder);
    if (!FolderLock.isEnforced) options.tell(`${options.folder} is not locked against a second watch: that needs Node.js 22.13 or newer.`);
    try {
      this.#lock.take(true);
    } catch (error) {
      // A disk that fails does not stop the watch: the first look tries again, and reports it.
      if (error instanceof LightconeError) throw error;
    }
  }

  /** Resolves when all observations so far are written or dropped. */
  get settled(): Promise<void> {
    return this.#work;
  }

  take(observation: Observation): void {
    if (this.#waiting >= MOST_WAITING) return;
    this.#waiting++;
    this.#work = this.#work.then(() => this.#try(observation)).finally(() => void this.#waiting--);
  }

  async #try(observation: Observation): Promise<void> {
    const { atMs } = observation;
    if (this.#failedMs !== null && atMs - this.#failedMs < RETRY_MS) return;
    try {
      await this.#write(observation);
      this.#failedMs = null;
    } catch (error) {
      await this.#failed(error as NodeJS.ErrnoException, atMs);
    }
  }

  async close(): Promise<void> {
    await this.#work;
    await this.#open?.file.close();
    this.#open = null;
    this.#lock.release();
    if (this.#failedMs === null) return;
    const since = this.#lastMs === null ? '' : ` after ${new Date(this.#lastMs).toISOString()}`;
    this.#options.tell(`Nothing was recorded${since}: ${reasons.failure}.`);
  }

  async #find(): Promise<void> {
    const { folder } = this.#options;
    this.#lock.take(false);
    this.#segments = [];
    for (const name of (await readdir(folder)).sort()) {
      // A process was killed while it compressed a segment, which is still there.
      if (name.endsWith(PARTIAL) && segmentNumber(name.slice(0, -PARTIAL.length)) !== null) await unlink(join(folder, name));
      const number = segmentNumber(name);
      if (number === null) continue;
      const { size, mtimeMs } = await stat(join(folder, name));
      this.#segments.push({ number, name, bytes: size, lastMs: mtimeMs });
    }
  }

  async #write(observation: Observation): Promise<void> {
    const { mostBytes, keepMs, everyMs } = this.#options;
    const { atMs } = observation;
    const fullBytes = Math.min(MOST_SEGMENT_BYTES, mostBytes / PARTS);
    if (this.#open !== null && (this.#open.kept.bytes >= fullBytes || atMs - this.#open.firstMs >= keepMs / PARTS))
      await this.#finish(this.#open);
    this.#open ??= await this.#begin(atMs);
    const { file, writer, kept } = this.#open;
    const isFirst = kept.bytes === 0;
    const header: SegmentHeader = { recording: 1, reason: this.#reason, everyMs };
    const lines = Buffer.from(`${isFirst ? `${JSON.stringify(header)}\n` : ''}${writer.line(observation)}`);
    await this.#makeRoom(lines.length, atMs);
    await file.appendFile(lines);
    if (isFirst) this.#tellGap(atMs);
    kept.bytes += lines.length;
    kept.lastMs = atMs;
    this.#lastMs = atMs;
  }

  /** Killed in between, it leaves both forms, and the compressed one is whole. */
  async #finish({ file, kept }: Open): Promise<void> {
    await file.close();
    this.#open = null;
    this.#reason = 'next';
    const path = join(this.#options.folder, kept.name);
    const compressed = await promisify(gzip)(await readFile(path));
    await writeFile(`${path}${PARTIAL}`, compressed);
    await rename(`${path}${PARTIAL}`, `${path}${COMPRESSED}`);
    await unlink(path);
    kept.name += COMPRESSED;
    kept.bytes = compressed.length;
  }

  async #begin(atMs: number): Promise<Open> {
    if (this.#reason !== 'next') await this.#find();
    const before = this.#segments.at(-1);
    this.#lastMs ??= before?.lastMs ?? null;
    const number = (before?.number ?? 0) + 1;
    // Never into what another process writes.
    const name = segmentName(number);
    const file = await open(join(this.#options.folder, name), 'wx');
    const kept = { number, name, bytes: 0, lastMs: atMs };
    this.#segments.push(kept);
    return { file, writer: new SegmentWriter(), firstMs: atMs, kept };
  }

  #tellGap(atMs: number): void {
    if (this.#reason === 'next' || this.#lastMs === null || atMs - this.#lastMs <= SHORTEST_GAP_MS) return;
    const [from, to] = [this.#lastMs, atMs].map((ms) => new Date(ms).toISOString());
    this.#options.tell(`The recording has a gap, from ${from} to ${to}: ${reasons[this.#reason]}.`);
  }

  async #makeRoom(bytes: number, atMs: number): Promise<void> {
    const { folder, keepMs, mostBytes } = this.#options;
    const used = (): number => this.#segments.reduce((sum, segment) => sum + segment.bytes, bytes);
    for (let [oldest] = this.#segments; oldest !== undefined && this.#segments.length > 1; [oldest] = this.#segments) {
      if (used() <= mostBytes && oldest.lastMs >= atMs - keepMs) return;
      await unlink(join(folder, oldest.name));
      this.#segments.shift();
    }
  }

  /** The segment may end in the middle of a line: the next look begins another one. */
  async #failed({ code, message }: NodeJS.ErrnoException, atMs: number): Promise<void> {
    if (this.#open !== null) {
      const { file, kept } = this.#open;
      await file.close().catch(() => {});
      if (kept.bytes === 0) await unlink(join(this.#options.folder, kept.name)).catch(() => {});
    }
    this.#open = null;
    this.#reason = 'failure';
    if (this.#failedMs === null) {
      const why = failures[code ?? ''] ?? code ?? message;
      this.#options.tell(`What the watch sees is not recorded in ${this.#options.folder}: ${why}. It goes on watching.`);
    }
    this.#failedMs = atMs;
  }
}
