/**
 * Converts chunks of bytes or text to text. It reads UTF-8, and UTF-16 as Windows saves it, also across the borders of
 * chunks. It drops a byte-order mark and refuses invalid bytes with their line. Every line end (`\n`, `\r\n`, and the
 * `\r` of old Macintosh files) becomes `\n`. Otherwise a comment could hide the following line, and an operation would
 * be lost.
 */
import { LightconeError } from '../core/errors.ts';

// Present on every engine; declared here because pure modules compile without a platform's types.
declare const TextDecoder: new (
  label: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes?: Uint8Array, options?: { stream: boolean }): string };

/** Decodes a complete text. Throws LC_TRACE_SYNTAX if the bytes are not text. */
export function decodeText(bytes: Uint8Array, source: string): string {
  const decoder = new ChunkDecoder(source);
  return decoder.text(bytes) + decoder.end();
}

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be';

/**
 * Detects the encoding from the first two bytes: a byte-order mark, or the zero byte that UTF-16 puts beside a plain
 * character.
 */
function encodingOf(first: number, second: number): Encoding {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be';
  return 'utf-8';
}

export class ChunkDecoder {
  readonly #source: string;
  #encoding: Encoding = 'utf-8';
  /** The decoder. Null until two bytes have shown the encoding. */
  #decoder: { decode(bytes?: Uint8Array, options?: { stream: boolean }): string } | null = null;
  /** The first byte, until the second one arrives. */
  #first: Uint8Array | null = null;
  #newlines = 0;
  #started = false;
  /** True if the last chunk ended in `\r`, which was converted to `\n`. A following `\n` belongs to it. */
  #returned = false;

  constructor(source: string) {
    this.#source = source;
  }

  text(chunk: string | Uint8Array): string {
    let text = typeof chunk === 'string' ? chunk : this.#decoded(chunk);
    if (text === '') return text;
    if (!this.#started && text.charCodeAt(0) === 0xfeff) text = text.slice(1);
    this.#started = true;
    return this.#lines(text);
  }

  #decoded(given: Uint8Array): string {
    let chunk = given;
    if (this.#decoder === null) {
      if (this.#first !== null) chunk = Uint8Array.of(...this.#first, ...given);
      this.#first = chunk.length === 1 ? chunk.slice() : null;
      if (chunk.length < 2) return '';
      this.#start(chunk);
    }
    const text = this.#decode(chunk, true);
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) this.#newlines++;
    return text;
  }

  #start(chunk: Uint8Array): void {
    this.#encoding = encodingOf(chunk[0] as number, chunk[1] as number);
    this.#decoder = new TextDecoder(this.#encoding, { fatal: true, ignoreBOM: true });
  }

  #decode(chunk: Uint8Array, stream: boolean): string {
    try {
      return this.#decoder?.decode(chunk, { stream }) ?? '';
    } catch {
      this.#refuse(chunk);
    }
  }

  #lines(text: string): string {
    const rest = this.#returned && text.startsWith('\n') ? text.slice(1) : text;
    this.#returned = text.endsWith('\r');
    return rest.includes('\r') ? rest.replace(/\r\n?/g, '\n') : rest;
  }

  /** Returns the remaining text. Throws if the input ends inside a character. */
  end(): string {
    const first = this.#first ?? new Uint8Array(0);
    if (this.#first !== null) this.#decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
    return this.#lines(this.#decode(first, false));
  }

  #refuse(chunk: Uint8Array): never {
    const seen = new TextDecoder(this.#encoding, { fatal: false, ignoreBOM: true }).decode(chunk);
    const bad = seen.indexOf('\ufffd');
    const before = bad < 0 ? seen : seen.slice(0, bad);
    const line = this.#newlines + before.split('\n').length;
    const sentence = this.#encoding === 'utf-8' ? 'the bytes are not UTF-8: save the file as UTF-8' : 'the bytes are damaged UTF-16';
    throw new LightconeError('LC_TRACE_SYNTAX', `${this.#source}:${line}: ${sentence}`, { source: this.#source, line });
  }
}
