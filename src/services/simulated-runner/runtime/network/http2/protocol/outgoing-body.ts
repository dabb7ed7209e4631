/** What the program has written to a stream, until flow control lets it go out. */

/** `status` is 0 or an error number of libuv. */
export type WriteCallback = (status: number) => void;

export class OutgoingBody {
  /** The program has ended the stream. */
  isEnded = false;
  /** Called in place of END_STREAM, if the program wants to send trailers. */
  onWantTrailers: (() => void) | null = null;
  /** The bytes that wait. */
  length = 0;
  #writes: { data: Buffer; readonly done: WriteCallback }[] = [];

  get hasOutput(): boolean {
    return this.isEnded || this.#writes.length > 0;
  }

  get isFinished(): boolean {
    return this.isEnded && this.#writes.length === 0;
  }

  write(data: Buffer, done: WriteCallback): void {
    this.#writes.push({ data, done });
    this.length += data.length;
  }

  /** Removes up to `limit` bytes, and adds the callbacks of the writes that this completes to `completed`. */
  take(limit: number, completed: WriteCallback[]): Buffer {
    const parts: Buffer[] = [];
    let room = limit;
    for (let write = this.#writes[0]; write !== undefined; write = this.#writes[0]) {
      const part = write.data.subarray(0, room);
      parts.push(part);
      room -= part.length;
      write.data = write.data.subarray(part.length);
      if (write.data.length > 0) break;
      this.#writes.shift();
      completed.push(write.done);
    }
    this.length -= limit - room;
    return Buffer.concat(parts);
  }

  /** Drops the writes that wait, and returns their callbacks. */
  discard(): WriteCallback[] {
    this.length = 0;
    return this.#writes.splice(0).map(({ done }) => done);
  }
}
