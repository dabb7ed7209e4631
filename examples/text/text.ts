/**
 * A text file that several people edit at the same time, each with an editor of their own.
 *
 *   node tools/run.js examples/text/text.ts anna.txt --listen 7002
 *   node tools/run.js examples/text/text.ts ben.txt --connect 7002
 *
 * What is written to one file appears in the other. Both may be edited offline, also while this program does not run.
 */
import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { changeBytes, changeFrom, Replication } from 'lightcone/crdt';
import { SharedText } from 'lightcone/yjs';
import { atEnd, fail, start } from '../peers.ts';
import { differences } from './difference.ts';

const LOOK_MS = 200;

const { own: file, share } = start('text.ts FILE');
/** What the file has. Edits of the file are changes of this text. */
const mine = new SharedText();
/** The same with what others have changed since. */
const shared = new SharedText();
const replication = new Replication(shared, { name: crypto.randomUUID(), onChange: exchange });

function read(): string | null {
  if (!existsSync(file)) return null;
  const bytes = readFileSync(file);
  // Decoding would replace the other bytes, here and for everybody.
  return isUtf8(bytes) ? bytes.toString() : fail(`${file} is not UTF-8: convert it, and start again`);
}

/** All or nothing. Returns false, and writes nothing, if somebody has saved the file meanwhile. */
function write(path: string, text: string, isFree = (): boolean => true): boolean {
  writeFileSync(`${path}.new`, text, { flush: true });
  const isWritten = isFree();
  if (isWritten) renameSync(`${path}.new`, path);
  return isWritten;
}

/** `before`: what the file has until `text` is written to it. null: the file has it, or what somebody made of it. */
function save(text: SharedText, before: string | null): void {
  write(`${file}.known`, JSON.stringify({ before, state: Buffer.from(changeBytes(text.state())).toString('base64') }));
}

/** Merges what `save` wrote, and returns its `before`. */
function mergeKnown(path: string): string | null {
  try {
    const { before, state } = JSON.parse(readFileSync(path, 'utf8')) as { readonly before: string | null; readonly state: string };
    mine.merge(changeFrom(Buffer.from(state, 'base64')));
    return before;
  } catch (error) {
    return fail(`${path} cannot be read (${(error as Error).message}): restore it together with ${file}`);
  }
}

function load(): void {
  if (!existsSync(`${file}.known`)) return;
  const before = mergeKnown(`${file}.known`);
  shared.merge(mine.state());
  // The last run ended before it wrote the file. Nobody has deleted what is missing there.
  if (before !== null && read() === before) write(file, mine.value);
}

/** Takes what was edited in the file. Others hear of it once it is saved. */
function take(now: string): void {
  const edits = differences(mine.value, now);
  const change = mine.edit(() => {
    for (const { at, length, text } of edits) {
      mine.text.delete(at, length);
      mine.text.insert(at, text);
    }
  });
  save(mine, null);
  shared.merge(change);
  replication.publish(change);
}

/** Writes what others changed. */
function give(now: string | null): void {
  const next = new SharedText();
  for (const text of [mine, shared]) next.merge(text.state());
  save(next, now);
  if (write(file, next.value, () => read() === now)) mine.merge(next.state());
  save(mine, null);
  console.log(`${file}: ${mine.value.split('\n').length - 1} lines`);
}

function exchange(): void {
  const now = read();
  if (now !== null && now !== mine.value) take(now);
  if (now === null || mine.value !== shared.value) give(now);
}

load();
exchange();
share({ text: replication });
setInterval(exchange, LOOK_MS);
atEnd(async () => exchange());
