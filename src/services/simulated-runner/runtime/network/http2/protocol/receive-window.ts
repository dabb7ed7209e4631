/** Flow control of the receiver, for a stream or a connection. As in nghttp2, the window reopens when half of it has been consumed. */
export class ReceiveWindow {
  size: number;
  /** Bytes that have arrived since the last WINDOW_UPDATE. Negative while the peer's window is larger than `size`. */
  received = 0;
  #consumed = 0;
  /** By how much `resize` has shrunk it, which the peer cannot be told. */
  #reduction = 0;

  constructor(size: number) {
    this.size = size;
  }

  get available(): number {
    return this.size - this.received;
  }

  /** Returns false if the peer has sent more than it may. */
  receive(length: number): boolean {
    if (length > this.available) return false;
    this.received += length;
    return true;
  }

  /** Returns the increment of the WINDOW_UPDATE that is due, or 0. */
  consume(length: number): number {
    this.#consumed += length;
    const increment = Math.min(this.#consumed, this.received);
    if (increment <= 0 || increment < Math.floor(this.size / 2)) return 0;
    this.#consumed -= increment;
    this.received -= increment;
    return increment;
  }

  /** Returns the increment of the WINDOW_UPDATE that is due, or 0. */
  resize(size: number): number {
    const growth = size - this.size;
    const hidden = Math.min(this.#reduction, growth);
    this.size = size;
    this.#reduction -= hidden;
    this.received += hidden;
    return growth - hidden;
  }
}
