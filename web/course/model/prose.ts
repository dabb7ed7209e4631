/** The markup of the course's texts: `**strong**`, `==a computed figure==`, `` `code` `` and `{hue-2 a node's name}`. It does not nest. */

export interface Span {
  readonly kind: 'text' | 'strong' | 'figure' | 'code' | `hue-${string}`;
  readonly text: string;
}

const MARKUP = /\*\*(.+?)\*\*|==(.+?)==|`(.+?)`|\{hue-(\d) (.+?)\}/g;

export function spansOf(text: string): readonly Span[] {
  const spans: Span[] = [];
  let end = 0;
  for (const { 0: whole, 1: strong, 2: figure, 3: code, 4: hue, 5: name = '', index } of text.matchAll(MARKUP)) {
    spans.push({ kind: 'text', text: text.slice(end, index) });
    const kind = strong ? 'strong' : figure ? 'figure' : code ? 'code' : (`hue-${hue}` as const);
    spans.push({ kind, text: strong ?? figure ?? code ?? name });
    end = index + whole.length;
  }
  return [...spans, { kind: 'text', text: text.slice(end) } as const].filter((span) => span.text !== '');
}

/** `a`, `a and b`, `a, b and c` */
export const listed = (words: readonly string[]): string => new Intl.ListFormat('en-GB').format(words);
