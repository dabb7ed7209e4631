/** Takes a stream of bytes apart into commands: lists of texts, each with its length. */
import { Failure } from './reply.ts';

export class Requests {
  #rest = '';

  /** The commands that are complete now. Throws a Failure after which nothing more can be read. */
  *read(bytes: string): Generator<readonly string[]> {
    this.#rest += bytes;
    for (;;) {
      const found = this.#next();
      if (found === null) return;
      this.#rest = this.#rest.slice(found.used);
      if (found.words.length > 0) yield found.words;
    }
  }

  #next(): { readonly words: readonly string[]; readonly used: number } | null {
    const count = this.#number(0, '*');
    if (count === null) return null;
    let { next } = count;
    const words: string[] = [];
    while (words.length < count.value) {
      const size = this.#number(next, '$');
      if (size === null || this.#rest.length < size.next + size.value + 2) return null;
      words.push(this.#rest.slice(size.next, size.next + size.value));
      next = size.next + size.value + 2;
    }
    return { words, used: next };
  }

  #number(at: number, mark: string): { readonly value: number; readonly next: number } | null {
    const end = this.#rest.indexOf('\r\n', at);
    if (end < 0) return null;
    const line = this.#rest.slice(at, end);
    if (!line.startsWith(mark) || !/^.\d+$/.test(line))
      throw new Failure(`ERR Protocol error: expected '${mark}', got '${line.slice(0, 1)}'`);
    return { value: Number(line.slice(1)), next: end + 2 };
  }
}
