/** A text of lines that several people edit at the same time. The type itself comes from outside, as for Yjs. */
import type { Value } from '../../../base/core/index.ts';
import { type Change, changeBytes, changeFrom } from '../index.ts';
import { linesMeaning } from './history.ts';
import type { Asked, ReplicatedKind } from './kinds.ts';

/** Deletes `length` characters at `at`, and inserts `text` there. */
export interface Edit {
  readonly at: number;
  readonly length: number;
  readonly text: string;
}

export interface ReplicatedText {
  readonly value: string;
  /** Positions are those of the text before all edits, the last ones first. `name` is unique. */
  change(edits: readonly Edit[], name: string): Change;
  merge(change: Change): boolean;
  state(): Change;
}

interface Line {
  readonly at: number;
  readonly text: string;
}

function linesOf(text: string): readonly Line[] {
  let at = 0;
  return text.split(/(?<=\n)/).map((line) => {
    at += line.length;
    return { at: at - line.length, text: line };
  });
}

/** An addition inserts a line somewhere. A removal deletes all lines of its key. */
export function editsFor({ key, action, amount }: Asked, name: string, text: string): readonly Edit[] {
  const lines = linesOf(text);
  if (action === 'add') return [{ at: lines[amount % lines.length]?.at ?? 0, length: 0, text: `${key} ${name}\n` }];
  const own = lines.filter((line) => line.text.startsWith(`${key} `));
  return own.map((line) => ({ at: line.at, length: line.text.length, text: '' })).reverse();
}

/** The lines in the order of the alphabet: their places are up to the type. */
export const sortedLines = (text: string): Value =>
  linesOf(text)
    .flatMap((line) => (line.text === '' ? [] : line.text.trimEnd()))
    .sort();

export const textKind = (open: () => ReplicatedText): ReplicatedKind => ({
  name: 'text',
  meaning: linesMeaning,
  about: ({ key, action }, name) => (action === 'add' ? `line ${key} ${name}` : `delete ${key}`),
  create() {
    const text = open();
    return {
      data: text,
      apply: (asked, name) => changeBytes(text.change(editsFor(asked, name, text.value), name)),
      merge(change) {
        text.merge(changeFrom(change as Uint8Array));
      },
      state: () => changeBytes(text.state()),
      get value() {
        return sortedLines(text.value);
      },
      get text() {
        return text.value;
      },
    };
  },
});
