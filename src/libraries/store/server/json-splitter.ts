/** Finds the JSON objects in a body. A watch or keep-alive may send several, each of which is answered before the body ends. */

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN = 0x7b;
const CLOSE = 0x7d;
const SPACE = 0x20;

export class JsonSplitter {
  /** The size of an object that has begun and not ended. */
  heldBytes = 0;
  #held: Buffer[] = [];
  #depth = 0;
  #inString = false;
  #isEscaped = false;

  /** Calls `onText` for each object that `chunk` completes. It does not check that the text is JSON. */
  push(chunk: Buffer, onText: (text: string) => void): void {
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at] as number;
      if (this.#inString) {
        this.#inString = this.#isEscaped || byte !== QUOTE;
        this.#isEscaped = !this.#isEscaped && byte === BACKSLASH;
      } else if (at === start && this.heldBytes === 0 && byte <= SPACE) start++;
      else if (byte === QUOTE) this.#inString = true;
      else if (byte === OPEN) this.#depth++;
      else if (byte === CLOSE && --this.#depth <= 0) {
        const last = chunk.subarray(start, at + 1);
        const text = (this.heldBytes > 0 ? Buffer.concat([...this.#held, last]) : last).toString();
        this.#held = [];
        this.heldBytes = 0;
        this.#depth = 0;
        start = at + 1;
        onText(text);
      }
    }
    if (start === chunk.length) return;
    this.#held.push(chunk.subarray(start));
    this.heldBytes += chunk.length - start;
  }
}
