/** Stands in for the native `FileHandle` and `StreamPipe` of `respondWithFile` and `respondWithFD`. It reads through `node:fs`. */
import fs from 'node:fs';
import { emitRead, errorNumber } from './socket-link.ts';
import type { StreamHandle } from './stream-handle.ts';

const CHUNK_SIZE = 65_536;

export class FileSource {
  /** Node.js sets it, and resets the stream if it gets an error. */
  declare onread: () => void;
  readonly #fd: number;
  /** Negative: the current position of the file. */
  #offset: number;
  #remaining: number;

  /** A negative `length` is the rest of the file. */
  constructor(fd: number, offset: number, length: number) {
    this.#fd = fd;
    this.#offset = offset;
    this.#remaining = length < 0 ? Number.POSITIVE_INFINITY : length;
  }

  /** Returns the next chunk, or an empty buffer at the end of the file. */
  async read(): Promise<Buffer> {
    const chunk = Buffer.alloc(Math.min(CHUNK_SIZE, this.#remaining));
    const length = await new Promise<number>((resolve, reject) =>
      fs.read(this.#fd, chunk, 0, chunk.length, Math.max(-1, this.#offset), (error, read) => (error ? reject(error) : resolve(read))),
    );
    this.#remaining -= length;
    if (this.#offset >= 0) this.#offset += length;
    return chunk.subarray(0, length);
  }

  close(): Promise<void> {
    return new Promise((resolve, reject) => fs.close(this.#fd, (error) => (error ? reject(error) : resolve())));
  }

  releaseFD(): void {}
}

export class FilePipe {
  readonly source: FileSource;
  readonly sink: StreamHandle;
  /** Node.js sets it, and closes the file. */
  declare onunpipe: () => void;

  constructor(source: FileSource, sink: StreamHandle) {
    this.source = source;
    this.sink = sink;
  }

  start(): void {
    void this.#copy()
      .catch((error: NodeJS.ErrnoException) => emitRead(this.source, error.errno ?? -1))
      .then(() => this.onunpipe());
  }

  async #copy(): Promise<void> {
    for (let chunk = await this.source.read(); chunk.length > 0; chunk = await this.source.read()) {
      const status = await new Promise<number>((oncomplete) => {
        if (this.sink.writeBuffer({ oncomplete }, chunk) !== 0) oncomplete(errorNumber('EOF'));
      });
      if (status !== 0) return;
    }
    this.sink.shutdown();
  }
}
