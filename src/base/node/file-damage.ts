/** Finds the line at which a text file is damaged. Nothing here quotes the file, which may hold a secret. */
import { partitionPoint } from '../core/index.ts';

/** Git's markers have seven characters by default. A conflict that is half resolved may have any of them left. */
const CONFLICT_MARKER = /(?<=^|[\r\n])(<{7,}|\|{7,}|={7,}|>{7,})(?=[ \r\n]|$)/;
const LINE_BREAK = /\r\n?|\n/g;
/** The messages of V8 that end like this have no position. */
const UNEXPECTED_TOKEN = /is not valid JSON$/;

/** Counted from 1. */
export const lineAt = (text: string, offset: number): number => text.slice(0, offset).split(LINE_BREAK).length;

/** Returns the line of the first marker of a merge conflict, or null. */
export function findMergeConflict(text: string): number | null {
  const offset = text.search(CONFLICT_MARKER);
  return offset < 0 ? null : lineAt(text, offset);
}

function parserMessageOf(text: string): string {
  try {
    JSON.parse(text);
    return '';
  } catch (error) {
    return (error as Error).message;
  }
}

/** A binary search for the fewest lines that contain the token. */
function findLineOfUnexpectedToken(text: string): number {
  const ends = Array.from(text.matchAll(LINE_BREAK), ({ index }) => index + 1);
  return partitionPoint(ends.length, (line) => !UNEXPECTED_TOKEN.test(parserMessageOf(text.slice(0, ends[line])))) + 1;
}

/** For a text that is not JSON. `isCutOff`: the text is valid as far as it goes. */
export function findJsonError(text: string): { readonly line: number; readonly isCutOff: boolean } {
  const content = text.trimEnd();
  const message = parserMessageOf(content);
  if (UNEXPECTED_TOKEN.test(message)) return { line: findLineOfUnexpectedToken(content), isCutOff: false };
  const offset = Number(/at position (\d+)/.exec(message)?.[1] ?? content.length);
  return { line: lineAt(content, offset), isCutOff: offset >= content.length };
}
