/**
 * The lines of a journal file. A line holds the records that one fsync made durable: for each its journal and its bytes as
 * hexadecimal digits (after `=`, if it is a checkpoint), and a hash at the end. The first line is a header with the number
 * of bytes that are known to be durable, which tells a truncated file from a write that a crash cut short. Files of earlier
 * releases have no header, and those releases read it as one more journal.
 */
import { hashBytes } from '../../base/core/index.ts';

const HASH_DIGITS = 16;
const HEADER = '#durable';

export const lineOf = (text: string): string => `${text} ${hashBytes(Buffer.from(text)).slice(0, HASH_DIGITS)}\n`;

/**
 * All headers have the same length, so one can replace another in place. `earlierBytes` is the length of some seconds ago. A program
 * that copies the file takes its size first and reads the header later, so a copy may end anywhere between the two lengths.
 */
export function headerOf(durableBytes: number, earlierBytes = durableBytes): string {
  if (earlierBytes === durableBytes) return lineOf(`${HEADER} ${String(durableBytes).padStart(16, '0')}`);
  return lineOf(`${HEADER} ${earlierBytes.toString(36).padStart(7, '0')}-${durableBytes.toString(36).padStart(8, '0')}`);
}

/** The earlier and the durable length. */
const lengthsIn = (word: string): readonly number[] =>
  word.includes('-') ? word.split('-').map((part) => Number.parseInt(part, 36)) : [Number(word), Number(word)];

/** During a long append, the size of a file grows by whole pages. */
const PAGE_BYTES = 4096;
/** The start of a first line without a header, and the zeros of blocks that did not reach the disk. */
const FIRST_LINE_START = /^[\w.-]+ =?[0-9a-f]{8}[\w =.-]*\0*$/;

export interface JournalContent {
  /** Journal names and records, oldest first. */
  readonly records: readonly (readonly [string, string])[];
  /** The length without a torn last line. */
  readonly bytes: number;
  readonly hasHeader: boolean;
  /** It is a copy that ends before the length in its header. */
  readonly isShortCopy: boolean;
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

/** `mayBeCopy` is false if this is known to be the very file in which the header was written. */
export function parseJournal(content: Buffer, mayBeCopy: boolean): JournalContent | JournalDamage {
  const records: (readonly [string, string])[] = [];
  let lengths: readonly number[] = [];
  let bytes = 0;
  let line = 1;
  for (; bytes < content.length; line++) {
    const end = content.indexOf('\n', bytes);
    const words = end < 0 ? null : wordsOf(content.toString('utf8', bytes, end));
    if (words === null) break;
    if (words[0] === HEADER) lengths = lengthsIn(words[1] ?? '');
    else for (let i = 1; i < words.length; i += 2) records.push([words[i - 1] as string, words[i] as string]);
    bytes = end + 1;
  }
  const [earlierBytes = 0, durableBytes = 0] = lengths;
  const endsLikeCopy = bytes === content.length || content.length % PAGE_BYTES === 0;
  const isShortCopy = mayBeCopy && endsLikeCopy && bytes >= earlierBytes && content.length < durableBytes;
  if (bytes < durableBytes && !isShortCopy) return { line, problem: content.length < durableBytes ? 'cut off' : 'damaged' };
  const tail = content.toString('latin1', bytes);
  // Without one whole line, this may be any file, and it must not be emptied.
  const isJournal = bytes > 0 || tail === '' || FIRST_LINE_START.test(tail);
  return isJournal && isTorn(tail) ? { records, bytes, hasHeader: lengths.length > 0, isShortCopy } : { line, problem: 'damaged' };
}
