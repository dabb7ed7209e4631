/** Reads the memory of a running 64-bit process without stopping it. The kernel permits this for the process's ancestors. */
import { closeSync, openSync, readSync } from 'node:fs';
import { attempt } from '../../../base/node/attempt.ts';

export const WORD = 8;

export class ProcessMemory {
  readonly #file: number;

  /** `folder` is the process's folder in /proc. Throws if the process has ended or may not be read. */
  constructor(folder: string) {
    this.#file = openSync(`${folder}/mem`, 'r');
  }

  /** Memory that is not mapped reads as zeros. */
  bytesAt(address: number, length: number): Buffer {
    const bytes = Buffer.alloc(length);
    attempt(() => readSync(this.#file, bytes, 0, length, address));
    return bytes;
  }

  wordsAt(address: number, count: number): readonly number[] {
    const bytes = this.bytesAt(address, count * WORD);
    return Array.from({ length: count }, (_, i) => Number(bytes.readBigUInt64LE(i * WORD)));
  }

  close(): void {
    closeSync(this.#file);
  }
}
