/**
 * What lets a copy of a journal in use be told from a journal that was cut off. Both are shorter than their header says. The header
 * therefore names the length of some seconds ago too, and the marker next to the journal names the file in which it was written.
 */
import { closeSync, constants, fstatSync, openSync, readFileSync, writeSync } from 'node:fs';
import { headerOf } from './journal-format.ts';

/** The time that a copying program has between taking the size of the file and reading its first bytes. */
const COPY_START_MS = 5000;

/** The length that a growing file had at least `COPY_START_MS` ago. */
export class EarlierLength {
  #earlier: number;
  #next: number;
  #nextSinceMs = performance.now();

  constructor(bytes: number) {
    this.#earlier = bytes;
    this.#next = bytes;
  }

  /** `bytes` is the length now. */
  update(bytes: number): number {
    if (performance.now() - this.#nextSinceMs >= COPY_START_MS) {
      this.#earlier = this.#next;
      this.#next = bytes;
      this.#nextSinceMs = performance.now();
    }
    return this.#earlier;
  }
}

const noteOf = (file: number, header: string): string => `${fstatSync(file, { bigint: true }).ino} ${header}`;

/** Notes in the marker that `header` was written to the open journal `file`. */
export function noteHeader(marker: string, file: number, header: string): void {
  try {
    // Not truncated, which would make some file systems flush it.
    const note = openSync(marker, constants.O_WRONLY | constants.O_CREAT, 0o600);
    try {
      writeSync(note, noteOf(file, header), 0);
    } finally {
      closeSync(note);
    }
  } catch {
    // The records are durable all the same, also in a folder that cannot be written.
  }
}

/** Whether the marker says that the header of `content` was the last one written to this very file. */
export const isNoted = (marker: string, file: number, content: Buffer): boolean =>
  readFileSync(marker, 'latin1').startsWith(noteOf(file, content.toString('latin1', 0, headerOf(0).length)));
