/**
 * Compares what the user's `read` returns with what was written. A value that nobody wrote is the cluster's violation once
 * `read` has shown that it works. Until then it may be a mistake in `read`, such as a word for a missing key.
 */
import type { TargetRun } from './target.ts';

/** Undefined for something that is no stored value at all, such as a response object. */
export function textOf(found: unknown): string | undefined {
  if (found === null || found === undefined) return '';
  if (found instanceof Uint8Array || found instanceof ArrayBuffer) return new TextDecoder().decode(found).trim();
  return ['string', 'number', 'bigint'].includes(typeof found) ? String(found).trim() : undefined;
}

export class ReadValues {
  readonly #functionName: string;
  readonly #shown: (value: unknown) => string;
  readonly #written = new Map<string, Set<number>>();
  #returnsValues = false;
  #returnsNull = false;
  #answersMissingKeys = false;
  /** The first value of this run that nobody wrote, and the first result that is no value. */
  #unwritten: string | null = null;
  #unusable: string | null = null;

  constructor(functionName: string, shown: (value: unknown) => string) {
    this.#functionName = functionName;
    this.#shown = shown;
  }

  written(key: string, value: number): void {
    this.#written.set(key, (this.#written.get(key) ?? new Set<number>()).add(value));
  }

  /** The number that a read returned, null for no value, and undefined for anything else. */
  read(node: string, key: string, found: unknown): number | null | undefined {
    const text = textOf(found);
    if (text === '' || text === 'null') {
      this.#returnsNull = true;
      return null;
    }
    const digits = /^("?)(\d{1,15})\1$/.exec(text ?? '')?.[2];
    const number = digits === undefined ? undefined : Number(digits);
    const sentence = (): string => `\`${this.#functionName}\` returned ${this.#shown(found)} at ${node}, which nobody wrote`;
    if (number !== undefined && this.#written.get(key)?.has(number) === true) this.#returnsValues = true;
    else if (text === undefined) this.#unusable ??= sentence();
    else {
      this.#unwritten ??= sentence();
      this.#answersMissingKeys ||= !this.#written.has(key);
    }
    return number;
  }

  findings(): Pick<TargetRun, 'violation' | 'undecided'> {
    const works = this.#returnsValues && (this.#returnsNull || !this.#answersMissingKeys);
    return works
      ? { violation: this.#unwritten, undecided: this.#unusable }
      : { violation: null, undecided: this.#unusable ?? this.#unwritten };
  }

  /** The written values are kept, because later runs read some of them again. */
  forgetFindings(): void {
    [this.#unwritten, this.#unusable] = [null, null];
  }
}
