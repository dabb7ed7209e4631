/** A queue in a growing ring buffer. It avoids `Array.shift`, which moves all items and frees the memory of an empty list. */
export class Fifo<T> {
  length = 0;
  #ring: (T | undefined)[] = [undefined, undefined, undefined, undefined];
  #head = 0;

  get first(): T | undefined {
    return this.#ring[this.#head];
  }

  push(item: T): void {
    if (this.length === this.#ring.length) this.#grow();
    this.#ring[(this.#head + this.length++) & (this.#ring.length - 1)] = item;
  }

  shift(): T | undefined {
    if (this.length === 0) return undefined;
    const item = this.#ring[this.#head];
    this.#ring[this.#head] = undefined;
    this.#head = (this.#head + 1) & (this.#ring.length - 1);
    this.length--;
    return item;
  }

  /** A copy of the items, oldest first. @internal */
  toArray(): T[] {
    return Array.from({ length: this.length }, (_, i) => this.#ring[(this.#head + i) & (this.#ring.length - 1)] as T);
  }

  /** Doubles the ring. The items before the head move behind the others. */
  #grow(): void {
    for (let i = 0; i < this.length; i++) this.#ring.push(i < this.#head ? this.#ring[i] : undefined);
    this.#ring.fill(undefined, 0, this.#head);
  }
}
