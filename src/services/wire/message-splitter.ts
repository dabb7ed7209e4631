/** Splits one direction of a connection into messages whose heads give their lengths. A message in many pieces is joined only once. */
export class MessageSplitter {
  readonly #headBytes: number;
  readonly #lengthOf: (head: Buffer) => number;
  #pieces: Uint8Array[] = [];
  #length = 0;
  #needed: number;

  /** `lengthOf` gets at least `headBytes` bytes, and returns the length of the whole message, which is no less. It may throw. */
  constructor(headBytes: number, lengthOf: (head: Buffer) => number) {
    this.#headBytes = headBytes;
    this.#lengthOf = lengthOf;
    this.#needed = headBytes;
  }

  /** Returns the messages that `data` completes, each with its head. */
  add(data: Uint8Array): readonly Buffer[] {
    this.#pieces.push(data);
    this.#length += data.length;
    if (this.#length < this.#needed) return [];
    const messages: Buffer[] = [];
    let rest = Buffer.concat(this.#pieces);
    for (;;) {
      this.#needed = rest.length < this.#headBytes ? this.#headBytes : this.#lengthOf(rest);
      if (rest.length < this.#needed) break;
      messages.push(rest.subarray(0, this.#needed));
      rest = rest.subarray(this.#needed);
    }
    [this.#pieces, this.#length] = [[rest], rest.length];
    return messages;
  }
}
