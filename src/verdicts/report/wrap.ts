/** Breaks `text` at spaces. The first line begins with `first`, and the others with `indent`. */
export function wrap(first: string, text: string, indent: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push((last === undefined ? first : indent) + word);
  }
  return lines;
}

export const cutTo = (line: string, width: number): string =>
  line.length <= width ? line : `${line.slice(0, width - 3).replace(/[\ud800-\udbff]$|\.{3}$/, '')}...`;

/** At most `most` lines. The last ends with an ellipsis if any are left out. */
export function firstLines(lines: readonly string[], most: number, width: number): readonly string[] {
  if (lines.length <= most) return lines;
  return lines.slice(0, Math.max(0, most)).map((line, i) => (i < most - 1 ? line : cutTo(`${line}...`, width)));
}
