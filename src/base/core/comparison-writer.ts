/** The writer that a node's `encode` gets. Its bytes only tell states apart and are never read back, so it takes what a codec refuses. */
import { Writer } from './codec.ts';
import { isBytes, isWellFormed } from './copy-value.ts';
import type { Value } from './value.ts';

/** Starts a number that `uint` or `int` cannot write. No valid one starts like this, so different states get different bytes. */
const ESCAPE = Uint8Array.of(128, 0);

const comparableText = (text: string): string => (isWellFormed(text) ? text : JSON.stringify(text));

/** A value that shows the content of `item`. */
function comparable(item: unknown): Value {
  if (typeof item === 'string') return comparableText(item);
  if (item === null || typeof item === 'number' || typeof item === 'boolean') return item;
  if (typeof item !== 'object') return [typeof item, comparableText(String(item))];
  if (isBytes(item)) return item;
  if (item instanceof Date) return ['Date', item.getTime()];
  if (Symbol.iterator in item) return Array.from(item as Iterable<unknown>, comparable);
  return Object.fromEntries(Object.entries(item).map(([key, inner]) => [comparableText(key), comparable(inner)]));
}

export class ComparisonWriter extends Writer {
  override u8(value: number): void {
    super.u8(value & 255);
  }

  override uint(value: number): void {
    if (Number.isSafeInteger(value) && value >= 0) super.uint(value);
    else this.#escaped(value);
  }

  override int(value: number): void {
    if (Number.isSafeInteger(value)) super.int(value);
    else this.#escaped(value);
  }

  override f64(value: number): void {
    super.f64(Number(value));
  }

  override blob(bytes: Uint8Array): void {
    super.blob(isBytes(bytes) ? bytes : Uint8Array.from(bytes));
  }

  override text(value: string): void {
    super.text(comparableText(String(value)));
  }

  override value(value: Value): void {
    try {
      super.value(value);
    } catch {
      super.value(comparable(value));
    }
  }

  #escaped(value: unknown): void {
    this.raw(ESCAPE);
    super.value(comparable(value));
  }
}
