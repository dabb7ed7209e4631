/** Reads the log in which the preloads of an instance note their writes, and finds the write that has sent a request. */
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { parseJson } from '../../../base/core/index.ts';
import type { Position } from '../../experiments/index.ts';
import type { NativeStack } from './native-stacks.ts';

export const TRACED_BYTES = 400;
const MOST_WRITES = 200;

/** One line of the log. A script gives `frames`, the innermost first. */
export type TracedWrite = (NativeStack | { readonly frames: readonly Position[] }) & {
  /** The first bytes, decoded as Latin-1. */
  readonly text: string;
  /** The local port of the socket. */
  readonly port?: number;
};

export class WriteLog {
  readonly #file: number;
  #writes: readonly TracedWrite[] = [];
  #unfinishedLine = '';

  constructor(path: string) {
    writeFileSync(path, '');
    this.#file = openSync(path, 'r');
  }

  close(): void {
    closeSync(this.#file);
  }

  find(bytes: Buffer, clientPort?: number): TracedWrite | undefined {
    const lines = (this.#unfinishedLine + readFileSync(this.#file, 'utf8')).split('\n');
    this.#unfinishedLine = lines.pop() ?? '';
    this.#writes = [...this.#writes, ...lines.flatMap((line) => (parseJson(line) as TracedWrite | undefined) ?? [])].slice(-MOST_WRITES);
    // With TLS, only the port identifies the write.
    const onConnection = clientPort === undefined ? undefined : this.#writes.findLast(({ port }) => port === clientPort);
    if (onConnection !== undefined) return onConnection;
    // A driver may write a request in pieces, or several requests at once. The longest piece says most.
    const sent = bytes.toString('latin1');
    const overlapOf = ({ text }: TracedWrite): number =>
      sent.includes(text) ? text.length : text.includes(sent.slice(0, TRACED_BYTES)) ? sent.length : 0;
    const longest = Math.max(1, ...this.#writes.map(overlapOf));
    return this.#writes.findLast((write) => overlapOf(write) === longest);
  }
}
