/** The file of a database's changes. They are found table by table, and read again transaction by transaction. */
import { closeSync, fsyncSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';
import { makeFolder, OWNER_ONLY, onDisk } from '../../saved-files.ts';
import { NumberList } from '../number-list.ts';
import type { Change } from './change.ts';

export type SpooledChange = Pick<
  Change,
  'table' | 'kind' | 'conflict' | 'row' | 'winnerRow' | 'collidesWith' | 'winnerPlace' | 'winnerVersion' | 'updates' | 'winnerUpdates'
>;

/** Changes that follow each other are mostly read in that order. */
const READ_AHEAD_BYTES = 4000;

export class Spool {
  readonly #path: string;
  readonly #fd: number;
  /** Where each change begins, and where the last one ends. */
  readonly #offsets = new NumberList(Float64Array);
  #window = { from: 0, bytes: Buffer.alloc(0) };

  /** Throws LC_DISK_FULL and LC_FILE, as its methods do. With `offsets`, it opens a file that was saved. */
  constructor(path: string, offsets?: Float64Array) {
    this.#path = path;
    for (const offset of offsets ?? [0]) this.#offsets.push(offset);
    this.#fd = onDisk(path, () => {
      makeFolder(dirname(path));
      return openSync(path, offsets === undefined ? 'w+' : 'r', OWNER_ONLY);
    });
  }

  append(changes: readonly SpooledChange[]): void {
    const texts = changes.map(
      ({ table, kind, conflict, row, winnerRow, collidesWith, winnerPlace, winnerVersion, updates, winnerUpdates }) =>
        JSON.stringify([table, kind, conflict, row, winnerRow, collidesWith, winnerPlace, winnerVersion, updates, winnerUpdates]),
    );
    onDisk(this.#path, () => writeFileSync(this.#fd, texts.join('')));
    for (const text of texts) this.#offsets.push(this.#offsets.at(this.#offsets.length - 1) + Buffer.byteLength(text));
  }

  /** Changes are numbered from 0. */
  read(number: number): SpooledChange {
    const [from, to] = [this.#offsets.at(number), this.#offsets.at(number + 1)];
    if (from < this.#window.from || to > this.#window.from + this.#window.bytes.length) {
      const bytes = Buffer.allocUnsafe(Math.max(READ_AHEAD_BYTES, to - from));
      const length = onDisk(this.#path, () => readSync(this.#fd, bytes, 0, bytes.length, from));
      if (length < to - from) throw new LightconeError('LC_FILE', `${this.#path} was cut short: run the same command again`);
      this.#window = { from, bytes: bytes.subarray(0, length) };
    }
    const text = this.#window.bytes.toString('utf8', from - this.#window.from, to - this.#window.from);
    const [table, kind, conflict, row, winnerRow, collidesWith, winnerPlace, winnerVersion, updates, winnerUpdates] = JSON.parse(text);
    return { table, kind, conflict, row, winnerRow, collidesWith, winnerPlace, winnerVersion, updates, winnerUpdates };
  }

  /** Writes the file to the disk. Returns what is needed to open it again. */
  keep(): Float64Array {
    onDisk(this.#path, () => fsyncSync(this.#fd));
    return this.#offsets.view;
  }

  close(): void {
    closeSync(this.#fd);
  }

  remove(): void {
    this.close();
    rmSync(this.#path, { force: true });
  }
}
