/** Replaces many texts in each of their encodings. The cost grows with the length of the input, and not with the number of texts. */
import { type Encode, LOSSLESS_ENCODINGS, SHORTEST_WITHIN_WORD } from '../../redaction/index.ts';

/** A shorter text would be part of too many harmless texts. */
export const SHORTEST_PART = 6;

const ENCODINGS = [...LOSSLESS_ENCODINGS.values()];
/** The other encodings do not change a text of letters and digits. */
const OF_ANY_TEXT = [...LOSSLESS_ENCODINGS].flatMap(([name, encode]) => (/^(|hex|base64.*)$/.test(name) ? encode : []));

const isWithinWord = (text: string, start: number, end: number): boolean =>
  /[a-z\d]/i.test(text.charAt(end)) || /[a-z\d]$(?<!%..|\\.)/i.test(text.slice(Math.max(0, start - 3), start));

export class Replacer {
  readonly #replacementOf: (text: string) => string;
  readonly #forms = new Map<string, readonly [text: string, encode: Encode]>();
  /** The lengths of the forms by their first characters, the longest first. */
  readonly #lengths = new Map<string, number[]>();

  constructor(texts: Iterable<string>, replacementOf: (text: string) => string) {
    this.#replacementOf = replacementOf;
    for (const text of texts)
      if (text.length >= SHORTEST_PART) for (const encode of /^[\w.-]*$/.test(text) ? OF_ANY_TEXT : ENCODINGS) this.#add(text, encode);
  }

  #add(text: string, encode: Encode): void {
    const form = encode(text);
    if (this.#forms.has(form) && (form !== text || this.#forms.get(form)?.[0] === text)) return;
    this.#forms.set(form, [text, encode]);
    const prefix = form.slice(0, SHORTEST_PART);
    const lengths = this.#lengths.get(prefix) ?? [];
    if (!lengths.includes(form.length))
      this.#lengths.set(
        prefix,
        [...lengths, form.length].sort((a, b) => b - a),
      );
  }

  replaceIn(text: string): string {
    let [result, copied] = ['', 0];
    for (let at = 0; at + SHORTEST_PART <= text.length; at = Math.max(at + 1, copied))
      for (const length of this.#lengths.get(text.slice(at, at + SHORTEST_PART)) ?? []) {
        const found = at + length > text.length ? undefined : this.#forms.get(text.slice(at, at + length));
        if (found === undefined || (length < SHORTEST_WITHIN_WORD && isWithinWord(text, at, at + length))) continue;
        const [original, encode] = found;
        result += text.slice(copied, at) + encode(this.#replacementOf(original));
        copied = at + length;
        break;
      }
    return result + text.slice(copied);
  }
}
