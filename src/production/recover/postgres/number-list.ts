/** A list of millions of numbers. It lies outside the heap, which the collector lets grow to a multiple of what is alive. */

type Numbers = Float64Array | Int32Array | Uint8Array;

export class NumberList<T extends Numbers> {
  readonly #create: (length: number) => T;
  #values: T;
  #length = 0;

  constructor(kind: new (length: number) => T) {
    this.#create = (length) => new kind(length);
    this.#values = this.#create(1024);
  }

  get length(): number {
    return this.#length;
  }

  /** A later `push` may leave this view behind. */
  get view(): T {
    return this.#values.subarray(0, this.#length) as T;
  }

  at(index: number): number {
    return this.#values[index] as number;
  }

  set(index: number, value: number): void {
    this.#values[index] = value;
  }

  push(value: number): void {
    if (this.#length === this.#values.length) {
      const larger = this.#create(2 * this.#length);
      larger.set(this.#values);
      this.#values = larger;
    }
    this.#values[this.#length++] = value;
  }
}
