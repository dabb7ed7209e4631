/**
 * The journals of one or more nodes in a file. A line holds the records that one fsync made durable: for each its journal
 * and its bytes as hexadecimal digits (after `=`, if it is a checkpoint), and a hash at the end. A last line that a crash
 * cut short was never told to anybody and is dropped. Any other damage is refused: the disk cannot be trusted. The records
 * that count are kept in memory, too.
 */
import { closeSync, fstatSync, fsync, fsyncSync, ftruncateSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type HostJournal, hashBytes, LightconeError, Reader, type Schema, Writer } from '../core/index.ts';

/** Digits of the hash that ends each line. */
const CHECK = 16;
/** A file is not shortened before it has so many bytes. */
const SMALL_BYTES = 1 << 20;

const lineOf = (text: string): string => `${text} ${checkOf(text)}\n`;
const checkOf = (text: string): string => hashBytes(Buffer.from(text)).slice(0, CHECK);

interface Written {
  readonly text: string;
  readonly done: () => void;
}

export class JournalFile {
  readonly #path: string;
  readonly #failed: (error: LightconeError) => void;
  #file = -1;
  #bytes = 0;
  /** The file is written anew when a checkpoint makes it longer than this. */
  #limitBytes = SMALL_BYTES;
  /** The records that count, by journal, as they stand in the file. */
  readonly #live = new Map<string, string[]>();
  /** Records that were not written, and those that were written but not synced. */
  #next: Written[] = [];
  #unsynced: Written[] = [];
  #syncing = false;
  #closed = false;

  /** `failed` is called if the disk cannot be written. No record becomes durable after that. @throws LC_FILE */
  constructor(path: string, failed: (error: LightconeError) => void) {
    this.#path = path;
    this.#failed = failed;
    try {
      this.#file = openSync(path, 'a+', 0o600);
      if (!fstatSync(this.#file).isFile()) throw Object.assign(new Error(), { code: 'it is no file' });
      this.#restore(readFileSync(this.#file));
      // What a process wrote before it was killed may not have reached the disk.
      fsyncSync(this.#file);
      syncFolder(path);
    } catch (error) {
      this.#closeFile();
      throw this.#unusable(error);
    }
  }

  #unusable(error: unknown): LightconeError {
    if (error instanceof LightconeError) return error;
    const { code = 'unknown' } = error as { readonly code?: string };
    return new LightconeError('LC_FILE', `the journal ${this.#path} cannot be used (${code})`, { path: this.#path }, error);
  }

  #isShared(): LightconeError {
    const message = `the journal ${this.#path} was changed by another process: run one node with it, not two`;
    return new LightconeError('LC_FILE', message, { path: this.#path });
  }

  #restore(content: Buffer): void {
    for (let line = 1; this.#bytes < content.length; line++) {
      const end = content.indexOf('\n', this.#bytes);
      const text = content.toString('latin1', this.#bytes, end < 0 ? content.length : end);
      if (end < 0 || !this.#take(text)) {
        // Blocks that did not reach the disk read as zeros.
        const torn = end < 0 || (end === content.length - 1 && text.includes('\0'));
        if (!torn) throw this.#damaged(line);
        ftruncateSync(this.#file, this.#bytes);
        return;
      }
      this.#bytes = end + 1;
    }
  }

  #damaged(line: number): LightconeError {
    const advice = 'a node that lost its records may contradict itself, so replace it by a new one';
    return new LightconeError('LC_FILE', `line ${line} of the journal ${this.#path} is damaged: ${advice}`, { path: this.#path, line });
  }

  /** Returns whether the line is whole. */
  #take(line: string): boolean {
    const text = line.slice(0, -CHECK - 1);
    if (lineOf(text) !== `${line}\n`) return false;
    const words = text.split(' ');
    for (let i = 1; i < words.length; i += 2) this.#keep(words[i - 1] as string, words[i] as string);
    return true;
  }

  #keep(name: string, record: string): void {
    const live = this.#live.get(name);
    if (live === undefined || record.startsWith('=')) this.#live.set(name, [record]);
    else live.push(record);
  }

  /** The journal with this name, a word without blanks. */
  journal<R>(name: string, schema: Schema<R>): HostJournal<R> {
    return {
      records: () => {
        this.#syncNow();
        return (this.#live.get(name) ?? []).map((text) => schema.read(new Reader(Buffer.from(text.replace('=', ''), 'hex'))));
      },
      write: (record, checkpoint, done) => {
        const w = new Writer();
        schema.write(w, record);
        const text = `${checkpoint ? '=' : ''}${Buffer.from(w.take()).toString('hex')}`;
        this.#keep(name, text);
        this.#next.push({ text: `${name} ${text}`, done });
        if (this.#next.length === 1) queueMicrotask(() => this.#sync());
      },
    };
  }

  /** A node takes what it reads for durable. */
  #syncNow(): void {
    try {
      this.#append();
      if (this.#syncing || this.#unsynced.length > 0) fsyncSync(this.#file);
    } catch (error) {
      throw this.#unusable(error);
    }
  }

  #append(): void {
    if (this.#next.length === 0 || this.#closed) return;
    if (fstatSync(this.#file).size !== this.#bytes) throw this.#isShared();
    const line = lineOf(this.#next.map(({ text }) => text).join(' '));
    this.#unsynced.push(...this.#next);
    this.#next = [];
    this.#bytes += line.length;
    writeFileSync(this.#file, line);
  }

  /** Makes everything durable that was handed over. What comes in the meantime is the next group. */
  #sync(): void {
    if (this.#syncing || this.#closed) return;
    try {
      this.#append();
      if (this.#bytes > this.#limitBytes && this.#unsynced.some(({ text }) => text.includes('='))) this.#shorten();
    } catch (error) {
      return this.#fail(error);
    }
    const group = this.#unsynced;
    if (group.length === 0) return;
    this.#unsynced = [];
    this.#syncing = true;
    fsync(this.#file, (error) => this.#synced(group, error));
  }

  #synced(group: readonly Written[], error: Error | null): void {
    this.#syncing = false;
    if (this.#closed) return this.#closeFile();
    if (error !== null) return this.#fail(error);
    for (const { done } of group) done();
    this.#sync();
  }

  #fail(error: unknown): void {
    this.close();
    this.#failed(this.#unusable(error));
  }

  /** Replaces the file by one that has only what counts. */
  #shorten(): void {
    const path = `${this.#path}.new`;
    const lines = [...this.#live].map(([name, records]) => records.map((record) => lineOf(`${name} ${record}`)).join(''));
    const file = openSync(path, 'w', 0o600);
    for (const line of lines) writeFileSync(file, line);
    fsyncSync(file);
    closeSync(file);
    this.#closeFile();
    renameSync(path, this.#path);
    this.#file = openSync(this.#path, 'a+');
    syncFolder(this.#path);
    this.#bytes = lines.reduce((sum, { length }) => sum + length, 0);
    this.#limitBytes = Math.max(SMALL_BYTES, 2 * this.#bytes);
  }

  /** Closes the file. Records that are not durable yet may be lost, as in a crash. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    if (!this.#syncing) this.#closeFile();
  }

  #closeFile(): void {
    if (this.#file >= 0) closeSync(this.#file);
    this.#file = -1;
  }
}

/** Makes the name of a file survive a crash. Windows has no such call. */
function syncFolder(path: string): void {
  if (process.platform === 'win32') return;
  const folder = openSync(dirname(path), 'r');
  fsyncSync(folder);
  closeSync(folder);
}
