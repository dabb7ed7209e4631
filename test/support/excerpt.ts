import { expect } from 'vitest';

/** In `shown`, `...` stands for any text. Line breaks and indentation are not compared. */
export function expectExcerpt(output: string, shown: string): void {
  const normalise = (text: string): string => text.replace(/\s+/g, ' ').trim();
  let rest = normalise(output);
  for (const piece of shown.split('...').map(normalise)) {
    expect(rest).toContain(piece);
    rest = rest.slice(rest.indexOf(piece) + piece.length);
  }
}
