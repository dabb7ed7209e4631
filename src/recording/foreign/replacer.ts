/** Replaces many texts in each of their encodings. The cost grows with the length of the input, and not with the number of texts. */

/** A shorter text would be part of too many harmless texts. */
export const SHORTEST_PART = 6;
/** A shorter text is not replaced within a longer word or number. */
const SHORTEST_WITHIN_WORD = 8;

type Encode = (text: string) => string;

const url: Encode = (text) => encodeURIComponent(Buffer.from(text).toString());
const json: Encode = (text) => JSON.stringify(text).slice(1, -1);
export const escapeHtml: Encode = (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');

const OF_ANY_TEXT: readonly Encode[] = [
  (text) => text,
  ...(['base64', 'base64url', 'hex'] as const).map(
    (name): Encode =>
      (text) =>
        Buffer.from(text).toString(name),
  ),
];
const ENCODINGS: readonly Encode[] = [
  ...OF_ANY_TEXT,
  url,
  json,
  escapeHtml,
  (text) => url(url(text)),
  (text) => url(text).replace(/%../g, (each) => each.toLowerCase()),
  (text) => url(json(text)),
  (text) => String(new URLSearchParams({ a: text })).slice(2),
  (text) => json(json(text)),
  (text) => json(text).replaceAll('/', '\\/'),
  (text) => json(text).replace(/[^ -~]/g, (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, '0')}`),
  (text) => Buffer.from(text).toString('latin1'),
];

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
