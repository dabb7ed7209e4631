/**
 * The lines of a journal file. A line holds the records that one fsync made durable: for each its journal and its bytes as
 * hexadecimal digits (after `=`, if it is a checkpoint), and a hash at the end. The first line is a header with the number
 * of bytes that are known to be durable, which tells a truncated file from a write that a crash cut short. Files of earlier
 * releases have no header, and those releases read it as one more journal.
 */
import { hashBytes } from '../core/index.ts';

const HASH_DIGITS = 16;
const HEADER = '#durable';

export const lineOf = (text: string): string => `${text} ${hashBytes(Buffer.from(text)).slice(0, HASH_DIGITS)}\n`;

/** All headers have the same length, so one can replace another in place. */
export const headerOf = (durableBytes: number): string => lineOf(`${HEADER} ${String(durableBytes).padStart(16, '0')}`);

export interface JournalContent {
  /** Journal names and records, oldest first. */
  readonly records: readonly (readonly [string, string])[];
  /** The length without a torn last line. */
  readonly bytes: number;
  readonly hasHeader: boolean;
}

export interface JournalDamage {
  readonly line: number;
  readonly problem: 'damaged' | 'cut off';
}

/** The words of a line without its line end, or null if its hash is wrong. */
function wordsOf(line: string): readonly string[] | null {
  const text = line.slice(0, -HASH_DIGITS - 1);
  return lineOf(text) === `${line}\n` ? text.split(' ') : null;
}

/** Whether a crash can explain this invalid end of a file. It leaves a part of one line, in which missing blocks read as zeros. */
function isTorn(tail: string): boolean {
  const end = tail.indexOf('\n');
  if (end < 0) return tail.endsWith('\0') || wordsOf(tail.slice(0, -1)) === null;
  // One flipped bit turns a blank into a zero.
  return end === tail.length - 1 && tail.includes('\0') && wordsOf(tail.slice(0, -1).replace('\0', ' ')) === null;
}

export function parseJournal(content: Buffer): JournalContent | JournalDamage {
  const records: (readonly [string, string])[] = [];
  let durableBytes: number | null = null;
  let bytes = 0;
  let line = 1;
  for (; bytes < content.length; line++) {
    const end = content.indexOf('\n', bytes);
    const words = end < 0 ? null : wordsOf(content.toString('utf8', bytes, end));
    if (words === null) break;
    if (words[0] === HEADER) durableBytes = Number(words[1]);
    else for (let i = 1; i < words.length; i += 2) records.push([words[i - 1] as string, words[i] as string]);
    bytes = end + 1;
  }
  if (durableBytes !== null && bytes < durableBytes) return { line, problem: content.length < durableBytes ? 'cut off' : 'damaged' };
  const tail = content.toString('latin1', bytes);
  // Without one whole line, this may be any file, and it must not be emptied.
  const isJournal = bytes > 0 || /^(?:$|\0|[^#\s]\S* =?[0-9a-f]*(?:$|[ \0]))/.test(tail);
  return isJournal && isTorn(tail) ? { records, bytes, hasHeader: durableBytes !== null } : { line, problem: 'damaged' };
}
